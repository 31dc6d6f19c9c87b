"""The kinds of advisories of `planc hunt`: the failures that a team may accept with `allow NAME`.

Plans contain these names, so a name never changes, and no lint rule may have it.
"""

from enum import StrEnum


class AdvisoryKind(StrEnum):
    # --- faults that a plan need not tolerate ---
    FULL_DISK = "full-disk"
    FAILED_SYNC = "failed-sync"
    DAMAGED_FILES = "damaged-files"
    POWER_CUT = "power-cut"
    CLOCK_SKEW = "clock-skew"
    SILENT_CONNECTION = "silent-connection"
    MOVED_NAME = "moved-name"
    CHILD_DEATH = "child-death"
    CRASH = "crash"
    TOO_MANY_DOWN = "too-many-down"
    # --- trade-offs under the faults that it tolerates ---
    EXIT_WITHOUT_DEPENDENCY = "exit-without-dependency"
    STOP_NEEDS_SIGKILL = "stop-needs-sigkill"
    ERRORS_IN_STOP = "errors-in-stop"
    DESCRIPTOR_GROWTH = "descriptor-growth"

    @property
    def description(self) -> str:
        return _DESCRIPTIONS[self]


_DESCRIPTIONS = {
    AdvisoryKind.FULL_DISK: "a failure that needs a full disk",
    AdvisoryKind.FAILED_SYNC: "a failure that needs a failed sync",
    AdvisoryKind.DAMAGED_FILES: "a failure that needs damaged or lost files",
    AdvisoryKind.POWER_CUT: "a failure that needs a power cut",
    AdvisoryKind.CLOCK_SKEW: "a failure that needs clock skew",
    AdvisoryKind.SILENT_CONNECTION: "a failure that needs a connection that dies silently",
    AdvisoryKind.MOVED_NAME: "a failure that needs a name that moves to another node",
    AdvisoryKind.CHILD_DEATH: "a failure that needs the death of a child process",
    AdvisoryKind.CRASH: "a failure that needs a crash",
    AdvisoryKind.TOO_MANY_DOWN: "a failure that needs more nodes down than the plan allows",
    AdvisoryKind.EXIT_WITHOUT_DEPENDENCY: "a service that exits if it starts without a dependency",
    AdvisoryKind.STOP_NEEDS_SIGKILL: "a service that stops only with SIGKILL",
    AdvisoryKind.ERRORS_IN_STOP: "a service that answers 500 while it stops",
    AdvisoryKind.DESCRIPTOR_GROWTH: "a service whose open files do not level off",
}
ADVISORY_NAMES = frozenset(each.value for each in AdvisoryKind)
