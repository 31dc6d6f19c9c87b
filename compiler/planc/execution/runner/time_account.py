"""The account of where the real time of a run went, kept from its progress messages."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.results.progress_messages import Phase, ScenarioAdvanced

_WITHOUT_STATEMENTS = (
    Phase.BUILD,
    Phase.START,
    Phase.LOAD,
    Phase.TRIALS,
    Phase.INCIDENTS,
    Phase.STOP,
    Phase.CONVERT,
)


class _Activity(NamedTuple):
    phase: str
    text: str
    since: float


def _seconds() -> defaultdict[str, float]:
    return defaultdict(float)


@dataclass(slots=True)
class TimeAccount:
    """Seconds are summed over all runs, so those of concurrent runs exceed the elapsed time."""

    phases: defaultdict[str, float] = field(default_factory=_seconds)
    statements: defaultdict[str, float] = field(default_factory=_seconds)
    """The seconds of each statement outside of a load or an `explore together`, by its text."""
    runs: int = 0
    peak: int = 0
    """The largest number of runs at once."""
    busy: float = 0.0
    """The seconds in which at least one run executed."""
    _current: dict[str, _Activity] = field(default_factory=dict)
    _booked: dict[str, defaultdict[str, float]] = field(default_factory=dict)
    """The seconds of the announced phases of each run that has not ended."""
    _busy_since: float = 0.0

    def advance(self, message: ScenarioAdvanced, now: float) -> None:
        run = f"{message.id} ahead" if message.is_ahead else message.id
        if message.phase == Phase.ENDED:
            self.end(run, now, message.spent)
            return
        if previous := self._current.get(run):
            self._book(run, previous, now)
            phase = message.phase or previous.phase
        elif phase := message.phase:
            self.runs += 1
            self._busy_since = self._busy_since if self._current else now
        else:
            return
        self._current[run] = _Activity(phase, message.text, now)
        self.peak = max(self.peak, len(self._current))

    def end(self, scenario: str, now: float, spent: Mapping[str, float] | None = None) -> None:
        """The run's own account, `spent`, is finer than that of its messages."""
        if (previous := self._current.pop(scenario, None)) is None:
            return
        self._book(scenario, previous, now)
        booked = self._booked.pop(scenario)
        for phase, seconds in (spent or booked).items():
            self.phases[phase] += seconds
        if not self._current:
            self.busy += now - self._busy_since

    def close(self, now: float) -> None:
        """End the runs that an interrupt has left open."""
        for scenario in list(self._current):
            self.end(scenario, now)

    def _book(self, scenario: str, activity: _Activity, now: float) -> None:
        self._booked.setdefault(scenario, _seconds())[activity.phase] += now - activity.since
        if activity.phase not in _WITHOUT_STATEMENTS and activity.text:
            self.statements[activity.text] += now - activity.since

    @classmethod
    def total(cls, parts: Sequence[TimeAccount]) -> TimeAccount:
        """Return the account of runs that followed each other."""
        total = cls()
        for part in parts:
            for sums, own in ((total.phases, part.phases), (total.statements, part.statements)):
                for name, seconds in own.items():
                    sums[name] += seconds
            total.runs += part.runs
            total.busy += part.busy
            total.peak = max(total.peak, part.peak)
        return total
