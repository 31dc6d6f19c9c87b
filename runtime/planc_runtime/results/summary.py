"""Schema of a scenario's `summary.json`, which holds its verdict and the results from which all
reports are built.

The engine writes it twice. Before anything starts, it has the verdict `interrupted`, so that a
killed run leaves a scenario that is neither missing nor passed. When the verdict is known, the file
is replaced. The pytest plug-in then adds what happened around the scenario.
"""

from collections.abc import Iterable, Iterator
from enum import StrEnum
from pathlib import Path
from typing import Any, Literal

from pydantic import Field

from planc_formats.migrations import SUMMARIES
from planc_runtime.history.verdict import Concern, Result
from planc_runtime.history.witness import Witness
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.results.fault_caveats import cut_replies, shortfalls, spared_code
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.json_record import Record, find_record, read_record, write_record
from planc_runtime.results.story import Story
from planc_runtime.results.time_use import TimeUse
from planc_vocabulary.additions import Added, describe_added
from planc_vocabulary.format_versions import SUMMARY
from planc_vocabulary.implied_checks import NO_EXIT
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import CAUSE, LOST, Excused, ResultKind, Routine
from planc_vocabulary.rolled_back import FLUSH
from planc_vocabulary.scenario_runs import Run

FILE_NAME = "summary.json"
WITHIN_BUDGET = "the run stays within its budget"
"""The text of the implicit expectation that a livelock or a message storm violates."""
NO_UNEXPECTED_EXIT = NO_EXIT.name
"""The implicit expectation of every scenario. Stored results identify it by this text."""


class ScenarioVerdict(StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    INCONCLUSIVE = "inconclusive"
    """The run neither confirmed nor refuted the plan. This never counts as a pass."""
    SKIPPED = "skipped"
    """The backend lacks a capability, or the plan or pytest skips it."""
    ERROR = "error"
    """The scenario could not run, for example because a node crashed at startup."""
    INTERRUPTED = "interrupted"
    """The run ended before the scenario did."""
    XFAILED = "xfailed"
    """Only what is marked as a known bug failed. This neither fails a run nor counts as a pass."""


class ExpectationSummary(Record):
    line: str
    """The location of the statement: "first.plan:34"."""
    text: str
    """The source text of the statement."""
    result: Result
    concern: Concern = Concern.SAFETY
    """The kind of property. The mutation matrix uses it to show how a bug was caught."""
    kind: ResultKind = ResultKind.CHECK
    symptom: str = ""
    """How it failed: "lost", "duplicated", "late", or an anomaly, exception or signal."""
    measured: str = ""
    wanted: str = ""
    evidence: list[str] = Field(default_factory=list)
    """The minimal evidence as lines of text. It is empty if the expectation passed."""
    data: dict[str, Any] = Field(default_factory=dict)
    further: list[int] = Field(default_factory=list)
    """The positions of the lines of the evidence that are only further examples."""
    examples: list[Exchange] = Field(default_factory=list)
    """Requests whose responses contradict the expectation."""
    log_lines: list[str] = Field(default_factory=list)
    """A heading and the nodes' log lines that are nearest to the violation and mention it."""
    run: Run | None = None
    """The run that gave this result, if it is not that of the summary."""
    known_bug: str = ""
    """The reason of the statement's `xfail`, whatever the result is."""
    at: float | None = None
    """The time of a result that is no pass. It is None if that is the end of the run."""
    part: str | None = None
    """The title of the part that began the check."""
    witness: Witness | None = None
    """The operation that the checker has chosen for the story, if it has chosen one."""
    excuses: list[Excused] = Field(default_factory=list)
    """The excuses without which it would not have passed. Any other result has none."""
    story: Story | None = None
    """Only the first failure of a statement has one. Read it with `failure_text.stories_of`."""


def known_bugs_of(results: Iterable[ExpectationSummary]) -> str:
    """Return the reasons of the marks on some results, in one line."""
    return "; ".join(dict.fromkeys(each.known_bug for each in results if each.known_bug))


class Reason(Record):
    """Something other than an expectation that keeps a run from passing."""

    kind: ResultKind
    line: str = ""
    """The location of the statement that it concerns, if there is one."""
    text: str
    fault: str = ""
    """The kind of fault that the backend does not support."""

    def __str__(self) -> str:
        return f"{self.line}: {self.text}" if self.line else self.text


class Reached(Record):
    """How often the run produced a condition that some bugs need."""

    condition: str
    """An "overlap" on a key, an "interrupted" operation, a "divided" cluster, or an answer of a
    "restarted" node."""
    node: str = ""
    count: int
    text: str


class ExitSummary(Record):
    """An exit of a node that planc did not request."""

    node: str
    at: float
    """The time at which it was detected, in seconds on the controller's clock."""
    started: float | None = None
    """The time at which that incarnation was started, if it is known."""
    status: int | None = None
    """The exit status, or the negated number of a signal."""
    cause: str = ""
    """The part of the plan that caused or allows the exit. Empty if there is none."""
    reason: str = ""
    """The exception that ended the node, or else its last message that is no part of a backtrace.
    """
    last_lines: list[str] = Field(default_factory=list)
    """The end of its log, with backtraces shortened."""


class WorkloadSummary(Record):
    name: str
    offered: float | None = None
    """The target rate in operations per second, or None in a closed loop."""
    reached: float = 0.0
    """The achieved rate in operations per second."""
    operations: int = 0
    ok: int = 0
    fail: int = 0
    unknown: int = 0
    unsent: int = 0
    """Those of `fail` that were never sent, because no client was free."""
    send_lag_p99: float | None = None
    """The 99th percentile of the seconds between the intended and the actual start."""


class NodeSummary(Record):
    name: str
    service: str = ""
    address: str = ""
    log: str = ""
    """The path of the log, relative to the scenario's folder."""


class StatementSummary(Record):
    line: str
    text: str


class OmissionSummary(StatementSummary):
    reason: str = ""
    """The reason why the statement was not executed completely, and the fix."""


class PartSummary(Record):
    """A titled part of a scenario. `part_verdicts` derives its verdict."""

    title: str
    line: str = ""
    """Its location. It is empty if the part has not begun."""
    statements: list[str] = Field(default_factory=list)
    """The locations of its statements."""
    has_ended: bool = False
    is_judged: bool = False
    """Whether the run has reached the checks that decide if its results count."""
    doubts: list[str] = Field(default_factory=list)
    """What keeps it from passing, besides its results."""
    wall: float = 0.0
    """It is 0 in a simulation, whose clocks are virtual."""


class CleanUpSummary(StatementSummary):
    outcome: Literal["done", "failed", "left out"]
    because: str = ""

    def __str__(self) -> str:
        verb = "failed" if self.outcome == "failed" else f"was {self.outcome}"
        return f"{self.line}: the clean-up `{self.text}` {verb}: {self.because}"


class OtherRun(Record):
    """The second run of a scenario. Its files are in the subfolder that has its name."""

    run: Run
    workloads: list[WorkloadSummary] = Field(default_factory=list)


class DiscardedRun(Record):
    """A run beside other scenarios that a repetition has replaced."""

    folder: str
    """The subfolder with its files."""
    is_starved: bool = False
    """True if it lacked CPU time. Otherwise it was evicted, or followed a run that was."""
    reason: str
    """A clause that can follow "because"."""
    verdict: ScenarioVerdict | None = None
    """It is None if planc stopped the run before anything had failed."""
    because: str = ""

    def __str__(self) -> str:
        outcome = ": ".join(filter(None, (self.verdict or "stopped", self.because)))
        return f"repeated, because {self.reason}; {self.folder}/ has the earlier run ({outcome})"

    @property
    def remark(self) -> str:
        is_harmless = not self.is_starved and self.verdict in (None, ScenarioVerdict.PASSED)
        return Routine(self) if is_harmless else str(self)


class ScenarioSummary(Record):
    migrations = SUMMARIES

    version: int = SUMMARY
    plan: str
    """The key of the plan, which is its folder in the report directory: "consensus/first"."""
    plan_title: str = ""
    about: str = ""
    """The plan's own description."""
    source: str
    """The path of the plan: "plans/consensus/first.plan"."""
    title: str
    test: str
    """The pytest node's name: "test_x[case]"."""
    params: dict[str, Any] = Field(default_factory=dict)
    units: dict[str, str] = Field(default_factory=dict)
    """The units of the parameters that are quantities: "s", "ratio", "bytes", "/s", "bit/s"."""
    line: str = ""
    """The location of the scenario: "first.plan:22"."""
    backend: str = ""
    seed: int = 0
    simulator: int | None = None
    """The version of the simulator, or None on other backends."""
    planted: str | None = None
    """The planted bugs that were enabled."""
    control: str | None = None
    """The control that was applied, with its settings."""
    repeat: int = 0
    """The number of this repetition, from 0."""
    run: Run | None = None
    """The run whose files are in this folder. It is None without a load."""
    other_run: OtherRun | None = None
    verdict: ScenarioVerdict = ScenarioVerdict.INTERRUPTED
    because: str = ""
    """The reason for the verdict. It is empty if the scenario passed."""
    context: list[str] = Field(default_factory=list, exclude=True)
    """The lines that `add_context` has appended to `because`. They are stored only there."""
    reasons: list[Reason] = Field(default_factory=list)
    """Everything besides the expectations that keeps the run from passing."""
    errors: list[Exchange] = Field(default_factory=list)
    """One sample of each kind of error that the loads got, with the most telling first."""
    stacks: list[str] = Field(default_factory=list)
    """The lines that say where nodes hang, or why that is unknown."""
    logged: list[str] = Field(default_factory=list)
    """The errors that the nodes logged, grouped and counted. It is empty for a pass."""
    logged_with_error: list[str] = Field(default_factory=list)
    """What the nodes logged up to the first of `errors`, if no result has a story."""
    reach: list[Reached] = Field(default_factory=list)
    added: dict[Added, int] = Field(default_factory=dict)
    """The requests that planc sent besides the loads and steps of the plan."""
    skip: Literal["declared", "unavailable"] | None = None
    """Why it did not run: the project excludes it, or a program or capability is missing."""
    known_bug: str = ""
    """The reason why the scenario is expected to fail, whatever its verdict is."""
    earlier_attempts: list[str] = Field(default_factory=list)
    """The failures after which `--lf` or a pytest plug-in ran the test again."""
    carried: str = Field(default="", exclude=True)
    """The note with which JUnit shows the result of an earlier run. It is not stored."""
    discarded_runs: list[DiscardedRun] = Field(default_factory=list)
    duration: float = 0.0
    """Seconds on the controller's clock, which is simulated on sim."""
    wall: float = 0.0
    time_use: TimeUse | None = None
    """That of the run whose files are in this folder. A simulation has none."""
    owner: str = ""
    severity: str = "medium"
    tags: list[str] = Field(default_factory=list)
    covers: list[str] = Field(default_factory=list)
    catches: list[str] = Field(default_factory=list)
    replay: str = ""
    """The command that repeats exactly this run."""
    expectations: list[ExpectationSummary] = Field(default_factory=list)
    faults: list[FaultSummary] = Field(default_factory=list)
    exits: list[ExitSummary] = Field(default_factory=list)
    idle_faults: list[StatementSummary] = Field(default_factory=list)
    """The faults that had no effect, in a scenario with `allow idle-faults`."""
    workloads: list[WorkloadSummary] = Field(default_factory=list)
    nodes: list[NodeSummary] = Field(default_factory=list)
    other_logs: list[NodeSummary] = Field(default_factory=list)
    """The logs that belong to no node, such as those of sidecars and the Kubernetes events."""
    conditions: list[str] = Field(default_factory=list)
    """The network conditions that the plan sets before any fault."""
    killed_nodes: list[str] = Field(default_factory=list)
    """The nodes of which a stop needed SIGKILL."""
    remarks: list[str] = Field(default_factory=list)
    """Observations that no expectation of the plan checks."""
    excuses: list[Excused] = Field(default_factory=list)
    """The excuses of what has no result: of waits, and of the checks that planc adds."""
    routine_remarks: list[str] = Field(default_factory=list)
    """The remarks of the type `Routine`, which JSON cannot tell from other strings."""
    old_programs: list[str] = Field(default_factory=list)
    """The remarks on programs that are older than their source."""
    whole_lists: list[tuple[str, str]] = Field(default_factory=list)
    """Each list that a text of this summary cuts short, and the same list with all entries."""
    seed_search: str = ""
    """The seeds that were tried, if the plan's seed is from an earlier simulator."""
    statements: list[StatementSummary] = Field(default_factory=list)
    """All statements of the scenario's body, in the plan's order."""
    parts: list[PartSummary] = Field(default_factory=list)
    clean_up: list[CleanUpSummary] = Field(default_factory=list)
    """The statements of `after scenario`, once for each run."""
    came_due: list[str] = Field(default_factory=list)
    """The locations of the `at` lines whose time has come. Their actions may be on other lines."""
    not_reached: list[StatementSummary] = Field(default_factory=list)
    not_executed: list[OmissionSummary] = Field(default_factory=list)
    """Statements that were due but dropped. Any of them prevents a pass."""

    def add_excuse(self, excused: Excused) -> None:
        if excused not in self.excuses:
            self.excuses.append(excused)

    @property
    def has_excuses(self) -> bool:
        return bool(self.excuses) or any(each.excuses for each in self.expectations)

    def add_context(self, *lines: str) -> None:
        """Append lines that help to understand the verdict to its reason."""
        self.context = [*self.context, *lines]
        self.because = "\n".join([self.because, *lines])

    def is_routine(self, remark: str) -> bool:
        return isinstance(remark, Routine) or remark in self.routine_remarks

    def describe_rollbacks(self) -> list[str]:
        """Return all that the power cuts rolled back."""
        return [*fault.describe_rollback(is_whole=True) for fault in self.faults]

    def advise_on_first_start(self) -> list[str]:
        """Say how to get past the files of the first start, unless a loss is already visible."""
        clusters = [*fault.unflushed_clusters for fault in self.faults]
        shows_loss = any(each.symptom == LOST for each in self.expectations)
        if not clusters or shows_loss or self.verdict is not ScenarioVerdict.FAILED:
            return []
        return [
            "a power cut also undoes what the first start has not synced, which can hide the loss "
            f'of later writes: to test those alone, put `exec "{FLUSH}" on {clusters[0]}` before '
            "the load"
        ]

    def describe_clean_up(self) -> list[str]:
        """Return what the clean-up has not done, unless the reason for the verdict says it."""
        texts = dict.fromkeys(str(each) for each in self.clean_up if each.outcome != "done")
        return [text for text in texts if text not in self.because]

    def describe_cut_replies(self) -> list[str]:
        """Return what the reader of a failure must know before blaming a node for a value."""
        return [] if self.verdict is ScenarioVerdict.PASSED else list(cut_replies(self.faults))

    @property
    def runs_line(self) -> str:
        """The runs and the number of operations that the loads of each have sent."""
        return "; ".join(
            f"{each.run} run: {sum(load.operations for load in each.workloads):,} operations"
            for each in (self, self.other_run)
            if each is not None and each.run is not None
        )

    @property
    def caveats(self) -> list[str]:
        """What a reader must know besides the verdict and its reason."""
        is_unsaid = self.known_bug and self.known_bug not in self.because
        marked = dict.fromkeys(each.line for each in self.expectations if each.known_bug)
        only = f" (only at {', '.join(marked)})" if marked else ""
        killed = ", ".join(self.killed_nodes)
        # The faults of the other run are not stored.
        run = f" (in the {self.run} run)" if self.other_run else ""
        return [
            *([f"{killed} outlived the stop signal, and needed SIGKILL"] if killed else []),
            *([f"known bug{only}: {self.known_bug}"] if is_unsaid else []),
            *([self.seed_search] if self.seed_search else []),
            *([self.carried] if self.carried else []),
            *(f"attempt {n} failed: {text}" for n, text in enumerate(self.earlier_attempts, 1)),
            *(each.remark for each in self.discarded_runs),
            *(text + run for text in shortfalls(self.faults)),
            *spared_code(self.faults),
            *excuse_lines(self),
        ]

    @property
    def shown_bugs(self) -> dict[str, bool]:
        """Each mark whose check was evaluated, and whether that check ever failed."""
        shown: dict[str, bool] = {}
        for each in self.expectations:
            if each.known_bug:
                mark = f"{each.line}: `{each.text}`: {each.known_bug}"
                shown[mark] = shown.get(mark, False) or each.result is Result.XFAILED
        return shown

    @property
    def is_unavailable(self) -> bool:
        """Whether its backend could not run it, for lack of a program or a capability."""
        return self.skip == "unavailable"

    @property
    def fails_any_run(self) -> bool:
        """Whether the suite itself needs a fix, which no tolerated rate of failures excuses."""
        kinds = (
            ResultKind.PYTEST_ERROR,
            ResultKind.UNEXPECTED_PASS,
            ResultKind.BUILD_FAILED,
            ResultKind.CLEAN_UP_FAILED,
        )
        return any(each.kind in kinds for each in self.reasons)

    @property
    def failure_count(self) -> int:
        """A race counts once for each cause, and the rounds of any other line count once."""

        def subject(each: ExpectationSummary) -> object:
            if each.kind is not ResultKind.RACE:
                return each.line
            return each.data.get(CAUSE, (each.line, each.measured))

        return len({subject(each) for each in self.expectations if each.result is Result.FAILED})

    @property
    def build_failed(self) -> bool:
        return any(each.kind is ResultKind.BUILD_FAILED for each in self.reasons)

    @property
    def logs(self) -> list[NodeSummary]:
        return [*self.nodes, *self.other_logs]

    @property
    def reach_line(self) -> str:
        """The counts of `reach` in one short line."""
        nodes = [each for each in self.reach if each.node]
        parts = [each.text for each in self.reach if not each.node or len(nodes) < 3]
        if len(nodes) >= 3:
            low, high = min(each.count for each in nodes), max(each.count for each in nodes)
            answers = plural(high, "answer") if low == high else f"{low:,} to {high:,} answers"
            source = f"{answers} from each" if high else "no answer from any"
            parts.append(f"{source} of {len(nodes)} restarted nodes")
        return "; ".join(parts)

    def added_line(self, *, routine: bool = True) -> str:
        """Return the counts of `added` in one line, with or without the routine probes."""
        return describe_added(self.added, routine=routine)

    def write(self, folder: Path) -> Path:
        """Write `summary.json` into a folder atomically, and return its path."""
        path = folder / FILE_NAME
        self.routine_remarks = list(filter(self.is_routine, self.remarks))
        # Fields that were assigned after construction have not been validated yet.
        write_record(path, type(self).model_validate(self.model_dump() | {"version": SUMMARY}))
        return path

    @classmethod
    def read(cls, folder: Path) -> ScenarioSummary:
        """Read the summary in a folder. Raises OSError, or ValueError if it is malformed."""
        return read_record(folder / FILE_NAME, cls, SUMMARY)

    @classmethod
    def find(cls, folder: Path) -> ScenarioSummary | None:
        """Read the summary in a folder, or return None if there is no readable one."""
        return find_record(folder / FILE_NAME, cls, SUMMARY)


def excuse_lines(summary: ScenarioSummary) -> Iterator[str]:
    """Yield one line for each excuse of a check, however many rounds have used it."""
    uses: dict[tuple[str, str], list[Excused]] = {}
    for result in summary.expectations:
        for each in result.excuses:
            uses.setdefault((result.line, each.name), []).append(each)
    for (line, _), (first, *others) in uses.items():
        more = f" (and likewise in {len(others):,} more of its results)" if others else ""
        yield f"{line} passed, but {first.text}{more}"
    yield from (each.text for each in summary.excuses)
