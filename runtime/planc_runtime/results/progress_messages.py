"""JSON-lines message types with which a pytest session reports its progress to the `planc` process.

Each line is one object with a `kind` and the fields of one class below. Every pytest session in an
environment with planc imports this module, so it uses only the standard library.
"""

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, fields
from enum import StrEnum
from typing import Any

from planc_vocabulary.phrases import shorten
lazy from planc_runtime.results.part_verdicts import part_results
lazy from planc_runtime.results.summary import ScenarioSummary

OK_VERDICTS = frozenset({"passed", "skipped", "xfailed"})
"""The verdicts that do not fail a build."""
_REPETITION = re.compile(r"[-\[]planc_repeat\d+\]?$")
"""The suffix that numbers a repetition in a pytest node id."""
_CASE = re.compile(r"((?:^|::)\w+)\[.*\]$", re.DOTALL)
"""A test name with its case, which may itself contain `::`."""
_MAX_QUOTED = 300
"""The workers of pytest-xdist share one pipe, which keeps only short lines whole."""


class Phase(StrEnum):
    """What a run of a scenario spends its time on. The values are shown to users."""

    BUILD = "building"
    START = "starting"
    LOAD = "load"
    STEP = "steps"
    """The statements outside of a load that have no phase of their own."""
    WAIT = "waits of the plan"
    READ = "final reads"
    CHECK = "checks"
    TRIALS = "planning and comparing"
    """The time of an `explore together` that none of the following phases has."""
    CALLS = "calls"
    """A request is in flight, or held."""
    TABLES = "reading tables"
    RESTORE = "restoring tables"
    WORKERS = "waiting for workers to start"
    WATCH = "watching for jobs and timers"
    """planc does not know whether anything will come."""
    JOBS = "waiting for jobs"
    REPAIRS = "waiting for repairs"
    INCIDENTS = "incidents"
    STACKS = "waiting for other stacks"
    STOP = "stopping"
    CONVERT = "converting coverage"
    ENDED = "ended"
    """The run is over, but the scenario may have another."""


@dataclass(frozen=True, slots=True)
class SessionStarted:
    scenarios: int | None = None
    backend: str = ""
    seed: int | None = None
    reports: str = ""


@dataclass(frozen=True, slots=True)
class ScenarioStarted:
    id: str
    plan: str = ""
    title: str = ""
    line: str = ""


@dataclass(frozen=True, slots=True)
class ScenarioAdvanced:
    """A running scenario has entered a phase or started a step."""

    id: str
    phase: str = ""
    """A `Phase`. It is empty for a step, which continues the current phase."""
    text: str = ""
    t: float = 0.0
    run: str = ""
    """The kind of the run that enters the phase, such as "stress"."""
    spent: Mapping[str, float] | None = None
    """The seconds of each phase of a real run that has ended. Brief phases are not announced."""
    is_ahead: bool = False
    """True for a declared run that has its own process, beside the scenario's stress run."""


@dataclass(frozen=True, slots=True)
class Notice:
    """A line for the user, as when a build advances, a fault starts or a scenario runs alone."""

    id: str
    text: str = ""
    milestone: bool = False
    """True if it is printed, and not only displayed."""


@dataclass(frozen=True, slots=True)
class FolderOpened:
    """A run of a scenario has got its private folder, in which its logs can be followed."""

    id: str
    path: str = ""


@dataclass(frozen=True, slots=True)
class CheckFailed:
    """A check of a running scenario has failed. Its `ScenarioResult` says whether that stands."""

    id: str
    line: str = ""
    text: str = ""
    measured: str = ""


@dataclass(frozen=True, slots=True)
class RoundPassed:
    """All checks of a round have held for good. That is known even if the run is then killed."""

    id: str
    index: int = 0
    recovery: float = 0.0
    end: float = 0.0
    faults: Sequence[tuple[str, str, int | None]] = ()
    """The distinct values of `kind`, `hold` and `met` in the records of its faults."""


@dataclass(frozen=True, slots=True)
class ScenarioResult:
    """The verdict of one scenario. The details are in the `summary.json` of its folder."""

    id: str
    plan: str = ""
    title: str = ""
    line: str = ""
    verdict: str = "error"
    because: str = ""
    wall: float = 0.0
    folder: str = ""
    """The scenario's folder, relative to the report directory."""
    replay: str = ""
    seed: int = 0
    remarks: Sequence[str] = ()
    """Observations that no expectation of the plan checks."""
    skip: str | None = None
    """"declared" if the plan skips it, or "unavailable" if a program or capability is missing."""
    duration: float = 0.0
    reach: str = ""
    """How often the run produced the conditions that some bugs need."""
    added: str = ""
    """The requests that planc added, without the routine probes."""
    known_bug: str = ""
    fails_any_run: bool = False
    """True if no gate may excuse the verdict."""
    build_failed: bool = False
    discarded_runs: Sequence[str] = ()
    """The descriptions of the runs that this one has replaced."""
    routine_remarks: Sequence[str] = ()
    """The `remarks` that are printed only on request."""
    failed_lines: Sequence[str] = ()
    """The locations of the checks that have failed."""
    parts: Sequence[tuple[str, str, float, str]] = ()
    """The verdict, title and seconds of each titled part, and why it is inconclusive."""
    failures: int = 0
    """The number of distinct failures, which an interrupted run may have too."""
    backend: str = ""
    whole_lists: Sequence[str] = ()
    """The lists that its `remarks` cut short, with all their entries."""

    @classmethod
    def of(cls, node_id: str, summary: ScenarioSummary, folder: str) -> ScenarioResult:
        remarks = (*summary.caveats, *summary.remarks)
        failed = (each.line for each in summary.expectations if each.result == "failed")
        return cls(
            id=node_id,
            plan=summary.plan,
            title=summary.title,
            line=summary.line,
            verdict=summary.verdict.value,
            because=summary.because,
            wall=summary.wall,
            folder=folder,
            replay=summary.replay,
            seed=summary.seed,
            remarks=remarks,
            skip=summary.skip,
            duration=summary.duration,
            reach=summary.reach_line,
            added=summary.added_line(routine=False),
            known_bug=summary.known_bug,
            fails_any_run=summary.fails_any_run,
            build_failed=summary.build_failed,
            discarded_runs=tuple(map(str, summary.discarded_runs)),
            routine_remarks=tuple(filter(summary.is_routine, remarks)),
            failed_lines=tuple(dict.fromkeys(failed)),
            parts=tuple(
                (each.verdict, each.summary.title, each.summary.wall, each.doubt)
                for each in part_results(summary)
            ),
            failures=summary.failure_count,
            backend=summary.backend,
            whole_lists=tuple(
                whole
                for short, whole in summary.whole_lists
                if any(short in each for each in remarks)
            ),
        )

    @property
    def unavailable(self) -> bool:
        return self.skip == "unavailable"

    @property
    def has_run(self) -> bool:
        """False if it was skipped, or if its backend could not run it."""
        return self.verdict != "skipped" and not self.unavailable

    @property
    def ok(self) -> bool:
        return self.verdict in OK_VERDICTS

    @property
    def case(self) -> str:
        """The node id without the repetition number, which all runs of one table row share."""
        return _REPETITION.sub("", self.id)

    @property
    def function(self) -> str:
        """The name of the test function, which all cases of a scenario share."""
        return _CASE.sub(r"\1", self.id).rpartition("::")[2]


@dataclass(frozen=True, slots=True)
class ErrorInTest:
    """pytest failed a test that is not a scenario."""

    id: str
    phase: str = ""
    """"setup", "call" or "teardown"."""
    text: str = ""


@dataclass(frozen=True, slots=True)
class SessionError:
    """The session cannot continue, for example because it cannot write its reports."""

    text: str = ""
    help: str = ""


@dataclass(frozen=True, slots=True)
class TerminalRequested:
    """A debugger in the session needs the terminal."""


@dataclass(frozen=True, slots=True)
class PytestUnneeded:
    """Nothing in the project's pytest settings affects the scenario of this session."""


@dataclass(frozen=True, slots=True)
class SessionFinished:
    exit: int = 0


ProgressLine = (
    SessionStarted
    | ScenarioStarted
    | ScenarioAdvanced
    | Notice
    | FolderOpened
    | CheckFailed
    | RoundPassed
    | ScenarioResult
    | ErrorInTest
    | SessionError
    | TerminalRequested
    | PytestUnneeded
    | SessionFinished
)
_TYPES: dict[str, type[ProgressLine]] = {
    "session": SessionStarted,
    "begin": ScenarioStarted,
    "phase": ScenarioAdvanced,
    "image": Notice,
    "folder": FolderOpened,
    "failing": CheckFailed,
    "round-passed": RoundPassed,
    "end": ScenarioResult,
    "test-error": ErrorInTest,
    "trouble": SessionError,
    "terminal": TerminalRequested,
    "plain": PytestUnneeded,
    "finished": SessionFinished,
}
_KINDS = {message_type: kind for kind, message_type in _TYPES.items()}


def of_event(node_id: str, event: Mapping[str, Any]) -> ProgressLine | None:
    """Return the message for an event of a running scenario, if the `planc` process needs one."""
    match event["kind"]:
        case "image":
            return Notice(node_id, event["text"], event["milestone"])
        case "folder":
            return FolderOpened(node_id, event["path"])
        case "failing":
            text, measured = _beginning(event["text"]), _beginning(event["measured"])
            return CheckFailed(node_id, event["line"], text, measured)
        case "round-passed":
            fields = event["index"], event["recovery"], event["end"], event["faults"]
            return RoundPassed(node_id, *fields)
        case "phase":
            phase, text, spent = event["phase"], event["text"], event.get("spent")
            return ScenarioAdvanced(node_id, phase, text, run=event["run"], spent=spent)
        case "step":
            return ScenarioAdvanced(node_id, text=event["text"], t=event["t"])
        case "fault" if event["phase"] == "start":
            # A loop in a block is one step, which can last for minutes.
            return Notice(node_id, event["name"])
    return None


def _beginning(text: str) -> str:
    return shorten(text.partition("\n")[0], _MAX_QUOTED, " ...")


def encode(message: ProgressLine) -> str:
    """Return the line for a message, without a line break."""
    line = {"kind": _KINDS[type(message)], **asdict(message)}
    return json.dumps(line, ensure_ascii=False, default=str)


def decode(line: str) -> ProgressLine | None:
    """Parse a line. Return None if it is malformed or of an unknown kind."""
    try:
        values = json.loads(line)
        message_type = _TYPES[values["kind"]]
        known: dict[str, Any] = {
            field.name: tuple(value) if isinstance(value, list) else value
            for field in fields(message_type)
            if (value := values.get(field.name)) is not None
        }
        return message_type(**known)
    except ValueError, KeyError, TypeError:
        return None
