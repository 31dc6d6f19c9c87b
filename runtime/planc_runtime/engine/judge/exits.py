"""The rules on the exits of nodes: which need no further cause, and which make a crash loop.

A restart policy exists so that a program can exit while something that it needs is unavailable.
Such exits are expected during start-up and around faults. Repeated exits at any other time are not.
"""

from collections.abc import Iterable, Iterator

from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.record.entries import (
    ExitCircumstances,
    NearbyFault,
    ObservedExit,
    Restarts,
    SidecarRestarts,
)
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.results.summary import NO_UNEXPECTED_EXIT
from planc_vocabulary.excuses import FATAL_FAULT
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.result_kinds import NODE, Excused, ResultKind

GRACE_PERIOD = 2.0
"""Seconds after a fault is healed in which it may still explain an exit."""
PROBE_GRACE_PERIOD = 45.0
"""The same for a liveness probe: its default period, and the default time to shut down."""
LOOP = 3
"""The number of exits that make a crash loop."""
RECOVERY, MAX_RECOVERY = 10.0, 60.0
"""Seconds after a fault in which other nodes may still be unavailable."""

# --- single exits ---


def cause_of(exited: ExitCircumstances) -> str:
    """Return the part of the plan that explains or allows an exit, or an empty string."""
    if exited.lost_child:
        return f"in response to `{exited.lost_child}`"
    return exited.setting or _fatal_fault(exited)


def excused_exits(exits: Iterable[ObservedExit]) -> Iterator[Excused]:
    for each in exits:
        if cause := _fatal_fault(each.circumstances):
            yield FATAL_FAULT.used(1, node=each.node, cause=cause)


def _fatal_fault(exited: ExitCircumstances) -> str:
    for fault in exited.faults:
        if fault.is_on_node and _can_kill(fault, exited.at):
            return f"under `{fault.name}`"
    # A probe may depend on other nodes, so a fault on any node can make it fail.
    for fault in exited.faults if exited.is_by_probe else ():
        if fault.end is None or exited.at <= fault.end + PROBE_GRACE_PERIOD:
            return f"probably ended by its liveness probe under `{fault.name}`"
    return ""


def _can_kill(fault: NearbyFault, at: float) -> bool:
    definition = FAULTS[fault.kind]
    # An instantaneous fault, such as file damage, can kill the node whenever it next reads the
    # file.
    is_recent = not definition.lasts or fault.end is None or at <= fault.end + GRACE_PERIOD
    return definition.may_kill and is_recent


def unexpected_exit(exited: ObservedExit, number: int, line: str) -> Finding:
    """Return the failure of a node that has exited without a cause in the plan."""
    log = [f"the last lines of {exited.log}:", *exited.last_lines]
    verdict = Verdict(
        Result.FAILED,
        f"{exited.node} {exited.description}",
        "no node exits, unless the scenario or the service is `mortal`",
        log if exited.last_lines else [f"{exited.log} is empty"],
        {NODE: exited.node},
        ResultKind.UNEXPECTED_EXIT,
        exited.symptom,
    )
    heading = Heading(line, NO_UNEXPECTED_EXIT, leads=True)
    return Finding(number, heading, verdict, exited.circumstances.at)


# --- crash loops ---


def judge_restarts(restarts: Restarts) -> Verdict | None:
    """Return the failure of a node that is in a crash loop, or cannot be started again."""
    last = restarts.last
    if not (restarts.error or _is_looping(restarts)):
        return None
    loop = f"{last.node} exited {len(restarts.times)} times, and no fault explains it"
    return Verdict(
        Result.FAILED,
        f"{restarts.error or loop}; it last {last.description}",
        f"fewer than {LOOP} such exits, unless the scenario or service is `mortal`",
        [f"the last lines of {last.log}:", *last.last_lines],
        {NODE: last.node},
        ResultKind.CRASH_LOOP,
        last.symptom,
    )


def _is_looping(restarts: Restarts) -> bool:
    unexplained = [at for at in restarts.times if not _is_explained(at, restarts)]
    goes_on = restarts.streak >= LOOP and any(at >= restarts.body_end for at in unexplained)
    return not restarts.is_mortal and (goes_on or len(unexplained) >= LOOP)


def _is_explained(at: float, restarts: Restarts) -> bool:
    """The recovery from a fault covers the start of the other nodes."""
    return at <= restarts.started_up or any(
        start <= at and (end is None or at <= end + min(max(RECOVERY, start_up), MAX_RECOVERY))
        for start, end, start_up in restarts.disturbances
    )


def judge_sidecar(sidecar: SidecarRestarts) -> Verdict | None:
    """Return the failure of one that does not recover, or exits repeatedly without a fault."""
    unexplained = [
        at
        for at in sidecar.times
        if not any(start <= at <= (end or at) + PROBE_GRACE_PERIOD for start, end in sidecar.faults)
    ]
    if sidecar.is_mortal or not (sidecar.goes_on or len(unexplained) > 1):
        return None
    return Verdict(
        Result.FAILED,
        sidecar.account,
        "it stays up outside of faults, unless the scenario is `mortal`",
        ["the last lines of its log:", *sidecar.last_lines],
        kind=ResultKind.CRASH_LOOP,
    )
