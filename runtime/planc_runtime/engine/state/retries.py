"""The loop that gives a service time to recover, and the schedules on which it runs."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from itertools import count

from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.overload.patience import PATIENCE, SIMULATED_PATIENCE, Patience
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.results.summary import Reason
from planc_vocabulary.result_kinds import ResultKind


@dataclass(frozen=True, slots=True)
class Schedule:
    seconds: float
    """The time that a service gets. A busy host extends it."""
    first_pause: float = 0.25
    longest_pause: float = 8.0
    attempts: int = 0
    """If attempts are slow: their least number. The last one then begins after the time is up."""
    steady_for: float = 0.0
    """The seconds for which the pauses do not grow."""


@dataclass(frozen=True, slots=True)
class Retries:
    now: Callable[[], float]
    overload: OverloadMonitor
    recorder: Recorder
    is_simulated: bool

    @property
    def default(self) -> Schedule:
        return Schedule(SIMULATED_PATIENCE if self.is_simulated else PATIENCE)

    async def lasting[Problem](
        self,
        attempt: Callable[[], Awaitable[Problem]],
        schedule: Schedule,
        since: float | None = None,
        is_final: Callable[[Problem], object] = lambda _: False,
    ) -> Problem:
        """Repeat an attempt until it finds no problem or the time is up. Return its last result.

        `is_final` says that no further attempt can change what a problem means for the verdict.
        """
        patience = Patience(self.overload, self.now() if since is None else since, schedule.seconds)
        pause, numbers, has_missed = schedule.first_pause, count(1), False
        while True:
            began, problem = self.now(), await attempt()
            if not problem and has_missed:
                self._doubt(patience)
            at, may_end = (
                began if schedule.attempts else self.now(),
                next(numbers) >= schedule.attempts,
            )
            if not problem or is_final(problem) or (may_end and patience.is_over(at)):
                return problem
            has_missed = may_end and at >= patience.since + schedule.seconds
            await asyncio.sleep(pause)
            if self.now() - patience.since >= schedule.steady_for:
                pause = min(2 * pause, schedule.longest_pause)

    def _doubt(self, patience: Patience) -> None:
        """The extra time on a busy host can confirm a failure, but it supports no pass."""
        text = (
            f"the service worked again only after {self.now() - patience.since:.1f} s instead of "
            f"{patience.seconds:.0f} s, but {self.overload.describe_delay(patience.since)}"
        )
        self.recorder.doubt(Reason(kind=ResultKind.OVERLOAD, text=text))
