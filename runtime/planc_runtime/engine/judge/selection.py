"""Selection of the time range and the operations against which an expectation is evaluated."""

from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import dataclass, replace
from math import inf

from planc_runtime.engine.record.claims import WorkloadName
from planc_runtime.engine.record.facts import BlockFacts
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.history import History
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.operation_kinds import REQUEST, SUBSCRIBERS, is_stream_event, kind_of
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import NO_RESPONSE, Intervals, Load, Timeline, Window
from planc_runtime.plan.values.evaluation_errors import Missing


@dataclass(frozen=True, slots=True)
class MeasuredRuns:
    """The part of a run that a measure covers."""

    record: RunRecord
    since: float
    """The time before which faults do not count either."""
    judged_until: float = -inf
    """The time before which the loads are left out."""

    @classmethod
    def of(cls, record: RunRecord) -> MeasuredRuns:
        """Return all runs, or those of the current trial of `find largest`."""
        return cls(record, record.progress.trial_since)

    @property
    def start(self) -> float:
        return max(self.since, self.judged_until)

    @property
    def blocks(self) -> list[BlockFacts]:
        return [block for block in self.record.blocks if block.start >= self.start]

    @property
    def history(self) -> History:
        """The operations that measures are computed from, without steps and subscribers."""
        start = self.start
        if start == -inf and not self.record.progress.has_steps:
            return self.record.history
        return self.record.history.where(
            lambda o: (
                o.intended >= start
                and bool(o.workload or o.f == "final_read")
                and not is_stream_event(o)
            )
        )

    def span(self) -> Timeline:
        """Return the span of the load, or of the whole run without one, with all faults."""
        whole, blocks = self.record.whole_run(), self.blocks
        driven = [block for block in blocks if block.driven] or blocks
        start = min((block.start for block in driven), default=max(0.0, self.start))
        return replace(whole, start=start, end=max((e.end for e in driven), default=whole.end))

    def timeline(self) -> Timeline:
        """Return that span without the faults that ended before `since`."""
        span = self.span()
        faults = [each for each in span.faults if each.end is None or each.end > self.since]
        return replace(span, faults=faults)


def timeline_of(
    workload: str | None, runs: MeasuredRuns, *, of: str | None = None, until_heal: bool = False
) -> Timeline:
    """Return the timeline of one workload or of all, or of the whole run if there was no load.

    Consecutive loads have separate spans, and the pause between them is not measured. A load
    outlasts its block by the time that its clients took to start. With `until_heal` it ends when
    the block ended and healed its faults. With `of`, the workloads that have not sent that
    operation are left out, because their time would dilute its throughput.
    """
    names = [w.name for w in runs.record.workloads] if workload is None else [workload]
    if of is not None:
        senders = {each.workload for each in runs.history if each.f == of}
        names = [name for name in names if name in senders] or names
    spans = {name: list(_spans(name, runs, until_heal)) for name in dict.fromkeys(names)}
    loads = Intervals.union(span for each in spans.values() for span in each)
    whole = runs.timeline()
    if not loads.spans:
        return whole
    workloads = {
        each.name: Load(each.client.name, each.cluster, max(end for _, end in spans[each.name]))
        for each in runs.record.workloads
        if spans.get(each.name)
    }
    start, end = loads.spans[0][0], loads.spans[-1][1]
    return replace(whole, start=start, end=end, loads=loads, workloads=workloads)


def _spans(name: str, runs: MeasuredRuns, until_heal: bool) -> Iterator[tuple[float, float]]:
    """Yield the spans in which a workload ran, including a run in progress.

    A span begins when the first operation is due, which excludes the setup of the clients. The
    requests with which the last flows finish do not lengthen it.
    """
    own = (o for o in runs.history if o.workload == name)
    due = sorted(o.intended for o in own if kind_of(o) != REQUEST)
    last = 0.0
    for block in runs.blocks:
        for load in block.loads:
            first = bisect_left(due, block.start)
            if load.name == name and first < len(due):
                last = due[first] + load.seconds
                yield due[first], max(due[first], min(last, block.end)) if until_heal else last
    if (open_ := bisect_left(due, last)) < len(due):
        yield due[open_], runs.record.progress.now


def shared_history(workload: WorkloadName | None, record: RunRecord) -> History:
    """Return the history of a workload's keys, including other workloads that share them."""
    if workload is None:
        return record.history
    sharing = (each.name for each in record.workloads if each.key_name == workload.key_name)
    names = [workload.name, *sharing]
    return record.history.of_workload(*names, *(name + SUBSCRIBERS for name in names))


def no_mark(missing: KeyError | Missing) -> str:
    """Explain why a window or a value of an expectation could not be resolved."""
    if isinstance(missing, Missing):
        return missing.message
    return f"the mark {missing.args[0]!r} was never set"


def unless_silent(verdict: Verdict, history: History, window: Window, run: Timeline) -> Verdict:
    """Turn a pass into inconclusive if no request was both sent and served inside the window."""
    if verdict.result is not Result.PASSED:
        return verdict
    if not run.lacks_responses(with_absences(history.operations), window):
        return verdict
    return Verdict(Result.INCONCLUSIVE, NO_RESPONSE.format(window), verdict.wanted)
