"""Correction of measures for the time in which planc was overloaded or the nodes lacked CPU time.

A measure is computed twice: as recorded, and on a clock that almost stops while planc is overloaded
(`engine.overload.detector`). On that clock, responses are not late because planc was slow to read
them, and operations do not time out because it was slow to send them. If the two verdicts differ,
the result is inconclusive.

A failure is computed a third time, without the time in which the nodes waited for a CPU
(`engine.overload.cpu_waits`). It stands only if it is still a failure.

No clock undoes an error, and a service may shed load when it lacks CPU time. A failure that rests
on such errors stands, but is marked, so that a run which had neighbours is repeated without them.

These clocks are generous, because queues multiply a delay. They must not excuse an outage of prompt
errors, or data that never arrived. Such a failure gets back only the time that was really lost.
"""

import itertools
import math
from bisect import bisect_right
from collections.abc import Callable, Container, Iterable, Iterator
from dataclasses import dataclass, replace

from planc_runtime.engine.judge.selection import MeasuredRuns, timeline_of
from planc_runtime.engine.overload.cpu_waits import PERIOD, STARVED_ERRORS, CpuWaits
from planc_runtime.engine.overload.detector import OVERLOAD_SHARE
from planc_runtime.engine.overload.patience import MAX_FACTOR
from planc_runtime.engine.record.entries import HostDelays
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.operation_kinds import REFUSED_BY_ALL
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Intervals, Timeline, Window
from planc_runtime.interfaces.reply_class import OUT_OF_TIME
from planc_vocabulary.measures import MEASURES_BY_LABEL
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.engine.overload.prompt_errors import prompt_errors

DISCOUNT = 0.999
"""The fraction of overloaded time that is discounted. It is below 1 so that rates stay finite."""
CATCH_UP = 0.01
"""Seconds after an overload in which planc is still catching up."""
AFTERMATH = 1.0
"""Seconds after a lack of CPU time in which a full queue or an election may still cause errors."""


class OverloadCorrection:
    """A view of a run with some time spans discounted. Without spans it is the run as recorded."""

    def __init__(self, discounted: Iterable[tuple[float, float]] = ()) -> None:
        self.discounted = Intervals.union(discounted)
        self._starts = [start for start, _ in self.discounted.spans]
        lengths = (end - start for start, end in self.discounted.spans)
        self._lost = list(itertools.accumulate(lengths, initial=0.0))

    def history(self, history: History) -> History:
        if not self._starts:
            return history
        return History(
            [self._correct(each) for each in history if not self.timed_out_in_overload(each)]
        )

    def timeline(self, timeline: Timeline) -> Timeline:
        if not self._starts:
            return timeline
        return replace(
            timeline,
            start=self._corrected(timeline.start),
            end=self._corrected(timeline.end),
            faults=[
                replace(each, start=self._corrected(each.start), end=self._end(each.end))
                for each in timeline.faults
            ],
            marks={name: self._corrected(at) for name, at in timeline.marks.items()},
            loads=None if timeline.loads is None else self._spans(timeline.loads),
            clock=self._corrected,
        )

    def _spans(self, intervals: Intervals) -> Intervals:
        return Intervals(
            tuple((self._corrected(a), self._corrected(b)) for a, b in intervals.spans)
        )

    def _corrected(self, at: float) -> float:
        """Convert a recorded time to the corrected clock."""
        index = bisect_right(self._starts, at) - 1
        if index < 0:
            return at
        start, end = self.discounted.spans[index]
        return at - DISCOUNT * (self._lost[index] + min(at, end) - start)

    def _end(self, at: float | None) -> float | None:
        return None if at is None else self._corrected(at)

    def _correct(self, operation: Operation) -> Operation:
        return replace(
            operation,
            intended=self._corrected(operation.intended),
            invoked=self._corrected(operation.invoked),
            completed=self._end(operation.completed),
        )

    def timed_out_in_overload(self, operation: Operation) -> bool:
        """Return whether an operation timed out while planc was overloaded."""
        if operation.completed is None or operation.reply_class not in OUT_OF_TIME:
            return False
        return self.discounted.touches(operation.completed - CATCH_UP, operation.completed)


class _ContentionCorrection(OverloadCorrection):
    """The best case of a run if the nodes had never waited for a CPU."""

    def __init__(self, discounted: Iterable[tuple[float, float]], waits: CpuWaits) -> None:
        self._overloaded = OverloadCorrection(discounted)
        self._waits = waits
        lost = ((end - waited, end) for _, end, waited in waits.periods)
        super().__init__([*self._overloaded.discounted.spans, *lost])

    def timed_out_in_overload(self, operation: Operation) -> bool:
        return self._overloaded.timed_out_in_overload(operation)

    def _correct(self, operation: Operation) -> Operation:
        corrected = super()._correct(operation)
        if operation.completed is not None and corrected.completed is not None:
            # The timing of waits within a period is unknown, so all of them may have delayed this
            # request.
            waited = self._waits.around(operation.intended, operation.completed)
            best = corrected.intended + operation.completed - operation.intended - DISCOUNT * waited
            corrected.completed = min(corrected.completed, best)
            corrected.invoked = min(corrected.invoked, corrected.completed)
        return corrected


class _WithoutStarvedErrors(OverloadCorrection):
    """A run in which the service has served all requests that met a lack of CPU time."""

    def __init__(self, starved: Iterable[tuple[float, float]]) -> None:
        super().__init__()
        self._starved = Intervals.union((start, end + AFTERMATH) for start, end in starved)

    def history(self, history: History) -> History:
        return History([_served_at_once(o) if self._is_starved(o) else o for o in history])

    def _is_starved(self, operation: Operation) -> bool:
        is_served = operation.served and REFUSED_BY_ALL not in operation.extra
        if is_served or operation.completed is None:
            return False
        return self._starved.touches(operation.intended, operation.completed)


class _LostTimeCorrection(OverloadCorrection):
    """A run without the time that was really lost, up to the limit of an extended wait."""

    def __init__(self, record: RunRecord) -> None:
        waits = ((end - waited, end) for _, end, waited in record.cpu_waits.periods)
        lost = Intervals.union([*record.overloaded, *waits]).spans
        super().__init__(piece for span in lost for piece in _thinned(*span))

    def timed_out_in_overload(self, operation: Operation) -> bool:
        return False


class _WithoutSlowness(_LostTimeCorrection):
    """A run in which every operation ended at once, and all were served except some errors."""

    def __init__(self, record: RunRecord, errors: Container[int] = ()) -> None:
        super().__init__(record)
        self._errors = errors

    def _correct(self, operation: Operation) -> Operation:
        found = super()._correct(operation)
        found.invoked = found.completed = found.intended
        return found if operation.index in self._errors else _served(found)


def _served(operation: Operation) -> Operation:
    return replace(operation, outcome=Outcome.OK, error=None, error_class=None)


def _served_at_once(operation: Operation) -> Operation:
    extra = {key: value for key, value in operation.extra.items() if key != REFUSED_BY_ALL}
    return replace(_served(operation), extra=extra)


def _thinned(start: float, end: float) -> Iterator[tuple[float, float]]:
    """Yield pieces of a span that leave out one part in `MAX_FACTOR`, evenly."""
    count = math.ceil((end - start) / PERIOD)
    for number in range(count):
        length = (end - start) / count
        yield start + (number + 1 / MAX_FACTOR) * length, start + (number + 1) * length


AS_RECORDED = OverloadCorrection()
Check = Callable[[OverloadCorrection], Verdict]


@dataclass(frozen=True, slots=True)
class OverloadCheck:
    """Checker of whether overload or CPU contention explains a verdict."""

    record: RunRecord

    @property
    def _runs(self) -> MeasuredRuns:
        return MeasuredRuns.of(self.record)

    def check_with_correction(self, check: Check, measure: str = "") -> Verdict:
        """Return the verdict on a measure, unless overload or CPU contention may explain it."""
        recorded = check(AS_RECORDED)
        verdict = self._unless_starved(self._unless_overloaded(recorded, check), check)
        is_excused = recorded.result is Result.FAILED and verdict.result is not Result.FAILED
        if is_excused and self._is_more_than_slow(recorded, check, measure):
            verdict = recorded
        if verdict.result is Result.FAILED and self._rests_on_starved_errors(check, measure):
            return replace(verdict, data=verdict.data | {STARVED_ERRORS: True})
        return verdict

    def _rests_on_starved_errors(self, check: Check, measure: str) -> bool:
        is_alone = measure in MEASURES_BY_LABEL and MEASURES_BY_LABEL[measure].is_of_speed
        if is_alone or not self.record.cpu_waits.periods or not (starved := self._starved()):
            return False
        return check(_WithoutStarvedErrors(starved)).result is not Result.FAILED

    def _starved(self) -> list[tuple[float, float]]:
        load = timeline_of(None, self._runs)
        ends = (o.completed for o in self._runs.history if o.workload and o.completed)
        return self.record.cpu_waits.starved(load.start, max(load.end, max(ends, default=0.0)))

    def _is_more_than_slow(self, failure: Verdict, check: Check, measure: str) -> bool:
        """Return whether missing data or prompt errors cause a failure by themselves."""
        if measure in MEASURES_BY_LABEL and MEASURES_BY_LABEL[measure].of_data:
            is_still_stale = failure.data.get("bounds", (0.0, 0.0))[1] is None
            corrected = _LostTimeCorrection(self.record)
            return is_still_stale and check(corrected).result is Result.FAILED
        errors = prompt_errors(self._runs.history.operations)
        return (
            bool(errors)
            and check(_WithoutSlowness(self.record, errors)).result is Result.FAILED
            and check(_WithoutSlowness(self.record)).result is not Result.FAILED
        )

    def _unless_starved(self, verdict: Verdict, check: Check) -> Verdict:
        """Return the verdict, unless the nodes' waits for a CPU may explain its failure."""
        waits = self.record.cpu_waits
        if verdict.result is not Result.FAILED or not waits.periods:
            return verdict
        correction = _ContentionCorrection([*self.record.overloaded, *self._starved()], waits)
        if check(correction).result is Result.FAILED:
            return verdict
        load = timeline_of(None, self._runs)
        measured = f"{verdict.measured}, but {waits.report(load.start, load.end)}"
        return replace(
            verdict, result=Result.INCONCLUSIVE, measured=measured, kind=ResultKind.OVERLOAD
        )

    def _unless_overloaded(self, first: Verdict, check: Check) -> Verdict:
        """Return the verdict, unless it changes without the time in which planc was overloaded."""
        if first.result is Result.INCONCLUSIVE or not self.record.overloaded:
            return first
        correction = OverloadCorrection(self.record.overloaded)
        is_rate = str(first.data.get("unit")).endswith("/s")
        if first.result is Result.PASSED and is_rate and self._were_on_schedule(correction):
            return first
        second = check(correction).result
        if second is first.result or (first.result, second) == (Result.PASSED, Result.INCONCLUSIVE):
            return first
        message = f"inconclusive: {first.measured}, but {self._describe_overload()}"
        return replace(
            first, result=Result.INCONCLUSIVE, measured=message, kind=ResultKind.OVERLOAD
        )

    def _were_on_schedule(self, correction: OverloadCorrection) -> bool:
        """Return whether all loads sent every operation on time despite the overload."""
        loads = [*block.loads for block in self._runs.blocks]
        return (
            all(load.open_loop and not load.given_up and not load.shortfall for load in loads)
            and self.overloaded_share(None) <= OVERLOAD_SHARE
            and not any(map(correction.timed_out_in_overload, self._runs.history))
        )

    def _describe_overload(self) -> str:
        """Describe for how much of the load planc was overloaded, and the rates that it reached."""
        share = self.overloaded_share(None)
        subject = self.record.all(HostDelays)[-1].subject
        message = f"{subject} was overloaded for {share:.0%} of that time"
        loads = [*block.loads for block in self._runs.blocks]
        return "; ".join(
            (message, *(f"{each.name} {rate}" for each in loads if (rate := each.shortfall)))
        )

    def overloaded_share(self, workload: str | None) -> float:
        """Return the fraction of a load's time, or of all loads', in which planc was overloaded."""
        loads = timeline_of(workload, self._runs).intervals(Window())
        return loads.shared(Intervals.union(self.record.overloaded)).duration / (
            loads.duration or 1.0
        )
