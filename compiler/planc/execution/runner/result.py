"""Data types for the live progress and the final result of a test run."""

import signal
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field

from planc.errors import UsageError
from planc.execution.runner.time_account import TimeAccount
from planc_runtime.results.progress_messages import (
    CheckFailed,
    ErrorInTest,
    FolderOpened,
    Notice,
    Phase,
    PytestUnneeded,
    RoundPassed,
    ScenarioAdvanced,
    ScenarioResult,
    ScenarioStarted,
    SessionError,
    SessionFinished,
    SessionStarted,
    TerminalRequested,
    decode,
)
from planc_vocabulary.phrases import plural

INTERRUPTED = 2
"""The exit status of pytest after an interrupt."""
BAD_USAGE = 4
"""The exit status of pytest if it rejects an option, or cannot import a conftest.py."""
NO_TESTS = 5
"""The exit status of pytest if no test was selected."""


@dataclass(slots=True)
class RunningScenario:
    id: str
    title: str
    line: str
    since: float
    """The start time, on the runner's monotonic clock."""
    phase: str = ""
    text: str = ""
    run: str = ""
    has_had_stress_run: bool = False
    failures: list[tuple[float, CheckFailed]] = field(default_factory=list)
    """The checks that have failed, with their times. A display removes them as it prints them."""
    new_folder: str = ""
    """The private folder of its current run, until a display has named it."""
    ahead: ScenarioAdvanced | None = None
    """The phase of its declared run, while that is hidden behind the stress run."""

    def advance(self, message: ScenarioAdvanced) -> None:
        if message.is_ahead and self.run:
            self.ahead = message if message.phase else self.ahead
            return
        if message.phase == Phase.ENDED and self.ahead is not None:
            message, self.ahead = self.ahead, None
        self.text = message.text
        if message.phase:
            self.phase, self.run = message.phase, message.run
            self.has_had_stress_run |= bool(message.run)

    @property
    def activity(self) -> str:
        """What it is doing, such as "load: crash db"."""
        is_stress = self.run and self.phase == Phase.LOAD
        phase = "load in bursts" if is_stress else self.phase
        # This phase is only the rest of the time of an `explore together`. The text says more.
        is_implied = self.text and self.phase == Phase.TRIALS
        activity = self.text if is_implied else ": ".join(filter(None, (phase, self.text)))
        if self.has_had_stress_run and not self.run and self.phase != Phase.ENDED:
            return f"second run, {activity}"
        return activity


@dataclass(slots=True)
class RunProgress:
    """The state of a run, accumulated from its progress lines."""

    expected: int | None = None
    """The number of selected scenarios. It is None until the session has started."""
    backend: str = ""
    seed: int | None = None
    running: dict[str, RunningScenario] = field(default_factory=dict)
    outcomes: list[ScenarioResult] = field(default_factory=list)
    rounds: list[RoundPassed] = field(default_factory=list)
    test_errors: list[ErrorInTest] = field(default_factory=list)
    error: str = ""
    """The first error that kept the run from completing."""
    help: str = ""
    finished: bool = False
    wants_terminal: bool = False
    needs_pytest: bool = True
    notices: list[str] = field(default_factory=list)
    """Lines about builds, pulls and slow starts, which a display removes as it prints them."""
    time: TimeAccount = field(default_factory=TimeAccount)

    def apply(self, line: str, now: float) -> ScenarioResult | None:
        """Apply a progress line, and return the result if it ends a scenario."""
        match message := decode(line):
            case SessionStarted():
                self.expected, self.seed = message.scenarios, message.seed
                self.backend = message.backend
            case ScenarioStarted(id=id):
                self.running[id] = RunningScenario(id, message.title or id, message.line, now)
            case ScenarioAdvanced():
                self.time.advance(message, now)
                if scenario := self.running.get(message.id):
                    scenario.advance(message)
            case Notice():
                self.notices += [message.text] * message.milestone
                if message.id in self.running:
                    self.running[message.id].text = message.text.partition("\n")[0]
            case FolderOpened() if message.id in self.running:
                self.running[message.id].new_folder = message.path
            case CheckFailed() if message.id in self.running:
                self.running[message.id].failures.append((now, message))
            case RoundPassed():
                self.rounds.append(message)
            case ScenarioResult():
                self.running.pop(message.id, None)
                self.time.end(message.id, now)
                self.outcomes.append(message)
                return message
            case ErrorInTest():
                self.test_errors.append(message)
            case SessionError():
                self.record_error(message.text, message.help)
            case TerminalRequested():
                self.wants_terminal = True
            case PytestUnneeded():
                self.needs_pytest = False
            case SessionFinished():
                self.finished = True
        return None

    def record_error(self, message: str, help: str = "") -> None:
        if not self.error:
            self.error, self.help = message, help


@dataclass
class RunResult:
    status: int
    """The exit status of pytest, or the negated number of the signal that killed it."""
    progress: RunProgress
    wall: float
    """The duration in seconds of real time."""
    interrupted: bool
    """True if the runner was asked to stop the run."""

    @property
    def outcomes(self) -> list[ScenarioResult]:
        return self.progress.outcomes

    @property
    def started(self) -> bool:
        return self.progress.expected is not None or bool(self.outcomes)

    @property
    def ended_abruptly(self) -> bool:
        """True if pytest was killed or exited during its tests, with whatever status."""
        return self.progress.expected is not None and not self.progress.finished

    @property
    def completed(self) -> bool:
        """True if the run ended normally, so that its verdicts decide the exit status."""
        normal = self.status == 0 or (self.status == 1 and bool(self.outcomes))
        return normal and not (self.interrupted or self.ended_abruptly or self.progress.error)


@contextmanager
def record_errors(result: RunResult) -> Iterator[None]:
    """Record a UsageError in the result, so that the verdicts are still shown before it."""
    try:
        yield
    except UsageError as error:
        result.progress.record_error(error.message, error.help)


def combine(parts: Sequence[RunResult]) -> RunResult:
    """Combine the results of the phases or shards of one run."""
    ran = [each for each in parts if each.status != NO_TESTS] or list(parts)
    expected = [each.progress.expected for each in ran if each.progress.expected is not None]
    last = ran[-1].progress
    progress = RunProgress(
        expected=sum(expected) if expected else None,
        backend=last.backend,
        seed=last.seed,
        running=last.running,
        outcomes=[*each.outcomes for each in ran],
        test_errors=[*each.progress.test_errors for each in ran],
        error=last.error,
        help=last.help,
        finished=last.finished and not any(each.ended_abruptly for each in ran),
        time=TimeAccount.total([each.progress.time for each in ran]),
    )
    # A part that could not run takes precedence over a part that failed.
    status = max((each.status for each in ran), key=lambda each: (each not in (0, 1), each))
    wall = sum(each.wall for each in parts)
    return RunResult(status, progress, wall, any(each.interrupted for each in parts))


def signal_name(number: int) -> str:
    try:
        return signal.Signals(number).name
    except ValueError:
        return f"signal {number}"


def totals(outcomes: Sequence[ScenarioResult]) -> str:
    """Return the number of scenarios by verdict: "1 failed, 3 passed"."""
    counts = Counter(outcome.verdict for outcome in outcomes)
    unavailable = sum(outcome.unavailable for outcome in outcomes)
    notes = {"inconclusive": f" ({unavailable} could not run)"} if unavailable else {}
    if found := sum(each.failures for each in outcomes if each.verdict == "interrupted"):
        notes["interrupted"] = f" (after {plural(found, 'failure')})"
    return ", ".join(f"{n} {each}{notes.get(each, '')}" for each, n in sorted(counts.items()))
