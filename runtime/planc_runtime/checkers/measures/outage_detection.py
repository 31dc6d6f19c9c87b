"""Detection of outages: the gaps between served operations during which clients waited.

The load only samples the service, so each outage has three sizes. The service was certainly down
while requests kept failing. It was observed down until the next served request. It may have been
down since the previous one.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Container, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate, groupby, pairwise
from math import inf
from operator import itemgetter

from planc_runtime.checkers.measures.sample_filtering_and_reclassification import (
    GRACE,
    stall_threshold,
)
from planc_runtime.history import Operation, Outcome, Timeline
from planc_runtime.history.operation_kinds import REFUSED_BY_ALL
from planc_runtime.history.windows import Load
from planc_runtime.interfaces.reply_class import ReplyClass

Span = tuple[float, float]
_PAUSE = 1.0
"""Seconds between two failed requests within which the service is assumed to have stayed down."""
MIN_FAILURES = 5
"""Consecutive failures that prove one kind of operation down while other kinds are served."""
STARTUP = 2.0
"""Seconds after a heal in which one node may fail while the others serve."""


@dataclass(frozen=True, slots=True)
class Outage:
    start: float
    """The time at which the first client began to wait."""
    end: float
    """The time at which the next operation was served, or the load ended."""
    earliest: float
    """The earliest moment at which it may have begun."""
    certain: Sequence[Span]
    """The parts in which the service was certainly down."""
    is_open: bool
    """Whether it lasted until the load ended, so that its true end is unknown."""
    kind: str = ""
    """The operation that was not served while others were; empty if nothing was served."""
    has_errors: bool = False
    """Whether requests failed in it, and did not only wait."""
    doubt: str = ""
    """Why it is only suspected, with advice, unless a sparse load is the reason."""

    def counts(self, seconds: float) -> bool:
        """Return whether this much of it is downtime."""
        return seconds > (0.0 if self.has_errors else GRACE)

    @property
    def length(self) -> float:
        return self.end - self.start

    @property
    def least(self) -> float:
        return max((end - start for start, end in self.certain), default=0.0)


class Service:
    """An index of the times at which operations waited and were served."""

    def __init__(self, operations: Sequence[Operation], timeline: Timeline) -> None:
        self.operations = sorted(operations, key=lambda o: o.intended)
        self._end = timeline.end
        self._faults = sorted(fault.start for fault in timeline.faults)
        self._due = [o.intended for o in self.operations]
        self._max_completion = list(accumulate(map(self._done, self.operations), max))
        answers = [(o.completed, o.display_node) for o in operations if o.served and o.completed]
        answers.sort(key=itemgetter(0))
        self._served, self._serving = [at for at, _ in answers], [node for _, node in answers]
        self._stall_threshold = stall_threshold(operations)

    def outages(self, start: float, end: float, longer_than: float) -> Iterator[Outage]:
        """Yield the outages in the gaps that begin in [start, end] and exceed a length."""
        first, last = bisect_left(self._served, start), bisect_right(self._served, end)
        moments = [start, *self._served[first : last + 1]]
        gaps = [(a, b, False) for a, b in pairwise(moments) if b - a > longer_than]
        if last == len(self._served):
            gaps.append((moments[-1], max(moments[-1], self._end), True))
        for since, until, is_last in gaps:
            if (waiting := self._waiting(since, until)) and (
                outage := self._outage(waiting, since, until, is_last)
            ):
                yield outage

    def failures(self, start: float, end: float, errors: Container[int]) -> Iterator[Outage]:
        """Yield the outages in which an operation whose `id` is in `errors` was due in a span.

        The errors of some nodes are no outage if another node serves the next request, because
        that node may have worked all the time.
        """
        due = self.operations[bisect_left(self._due, start) : bisect_right(self._due, end)]
        failed = (each for each in due if id(each) in errors)
        for count, group in groupby(failed, lambda o: bisect_right(self._served, o.intended)):
            nodes = {None if REFUSED_BY_ALL in o.extra else o.display_node for o in group}
            # After the last answer, the node that gave it stands for the next one.
            serving = self._serving[min(count, len(self._serving) - 1)] if self._serving else None
            if serving is None or not nodes.isdisjoint((serving, None)):
                since = max(start, self._served[count - 1]) if count else start
                yield from (replace(e, has_errors=True) for e in self.outages(since, since, 0.0))

    def longest_gap(self, start: float, end: float) -> float:
        """Return the longest time between two operations that were served in [start, end]."""
        moments = self._served[bisect_left(self._served, start) : bisect_right(self._served, end)]
        return max((b - a for a, b in pairwise(moments)), default=0.0)

    def final_outage(self) -> Outage | None:
        """Return the outage that lasted until the load ended, if there is one."""
        since = self._served[-1] if self._served else min(self._due, default=self._end)
        return next((each for each in self.outages(since, inf, inf) if each.is_open), None)

    def outage_at(self, moment: float) -> Outage | None:
        """Return the outage that followed the last operation served before a moment."""
        count = bisect_right(self._served, moment)
        since = self._served[count - 1] if count else min(self._due, default=moment)
        return next(self.outages(since, since, 0.0), None)

    def first_served_since(self, moment: float) -> float:
        """Return when a request that was sent at or after a moment was first served."""
        first = inf
        for place in range(bisect_right(self._max_completion, moment), len(self.operations)):
            operation = self.operations[place]
            if operation.intended > first:
                break
            if operation.served and operation.invoked >= moment:
                first = min(first, self._done(operation))
        return first

    def was_served(self, start: float, end: float) -> bool:
        """Return whether an operation was served strictly between two moments."""
        return bisect_right(self._served, start) < bisect_left(self._served, end)

    def was_due(self, start: float, end: float) -> bool:
        """Return whether an operation was due in [start, end)."""
        return bisect_left(self._due, start) < bisect_left(self._due, end)

    def _done(self, operation: Operation) -> float:
        if operation.completed is None:
            return max(self._end, operation.intended)
        return operation.completed

    def _waiting(self, since: float, until: float) -> list[Operation]:
        candidates = self.operations[
            bisect_left(self._max_completion, since) : bisect_left(self._due, until)
        ]
        return [
            o for o in candidates if self._done(o) > since or (o.intended == since and not o.served)
        ]

    def _outage(
        self, waiting: Sequence[Operation], since: float, until: float, is_last: bool
    ) -> Outage | None:
        start = max(since, waiting[0].intended)
        certain: list[Span] = []
        for o in waiting:
            begin, done = max(since, o.intended), min(until, self._done(o))
            is_down = not o.served or done - begin > GRACE
            if certain and (
                begin <= certain[-1][1] or (is_down and self._stayed_down(certain[-1][1], begin))
            ):
                certain[-1] = (certain[-1][0], max(done, certain[-1][1]))
            else:
                certain.append((begin, done))
        earliest = start if all(o.served for o in waiting) else since
        is_open = is_last and self._is_lasting(since, start, until)
        return Outage(start, until, earliest, certain, is_open)

    def _stayed_down(self, failed: float, failed_again: float) -> bool:
        """Under a sparse load, two failures with a new fault between them are separate outages."""
        new_fault = bisect_right(self._faults, failed) < bisect_right(self._faults, failed_again)
        return failed_again - failed <= _PAUSE or not new_fault

    def _is_lasting(self, served: float, start: float, end: float) -> bool:
        """Distinguish an outage at the end of the load from a last request that happened to
        fail.
        """
        faults = self._faults[: bisect_right(self._faults, end)]
        return end - start > self._stall_threshold or bool(faults and served < faults[-1] + GRACE)


class KindService(Service):
    """One kind of operation, which is down if it keeps failing while other kinds are served.

    Only the times at which requests were due count. One slow request of a rare kind is no outage.
    """

    def __init__(
        self, kind: str, operations: Sequence[Operation], timeline: Timeline, whole: Service
    ) -> None:
        super().__init__(operations, timeline)
        self.kind = kind
        names = {o.workload for o in operations}
        self.load_end = max(timeline.workloads.get(name, Load()).end for name in names)
        """The end of the last workload that sends this kind."""
        self._whole = whole
        if self._faults:
            # If most requests stalled, the median of the whole run would call that usual.
            before = [o for o in operations if o.served and self._done(o) < self._faults[0]]
            self._stall_threshold = stall_threshold(before) if before else self._stall_threshold

    def _outage(
        self, waiting: Sequence[Operation], since: float, until: float, is_last: bool
    ) -> Outage | None:
        failed = [
            max(since, o.intended)
            for o in waiting
            if not o.served
            or min(until, self._done(o)) - max(since, o.intended) > self._stall_threshold
        ]
        if not failed:
            return None
        is_open = is_last and self._is_lasting(since, failed[0], failed[-1])
        if not is_open and not self._whole.was_served(failed[0], failed[-1]):
            return None
        runs = [[failed[0]]]
        for before, moment in pairwise(failed):
            if not self._stayed_down(before, moment):
                runs.append([])
            runs[-1].append(moment)
        certain = [(run[0], run[-1]) for run in runs if len(run) >= MIN_FAILURES]
        end = failed[-1] if is_last else until
        return Outage(failed[0], end, since, certain, is_open, self.kind)

    def _stayed_down(self, failed: float, failed_again: float) -> bool:
        return failed_again - failed <= _PAUSE


class ShardService(KindService):
    """The keys of one shard. Like a whole service, it stays down between two failures."""

    _stayed_down = Service._stayed_down


def services(
    operations: Sequence[Operation], timeline: Timeline
) -> tuple[Service, list[KindService]]:
    """Return the service as a whole and, if there are several, each kind of operation.

    Apply `before_final_heal` first.
    """
    whole, kinds = Service(operations, timeline), _kinds(operations, timeline)
    if len(kinds) < 2:
        return whole, []
    return whole, [KindService(name, kind, timeline, whole) for name, kind in kinds.items()]


def _kinds(operations: Sequence[Operation], timeline: Timeline) -> dict[str, list[Operation]]:
    """Group operations by name, client and cluster: each cluster has to recover by itself."""
    loads = timeline.workloads
    is_ambiguous = len({(load.client, load.cluster) for load in loads.values()}) > 1
    kinds: dict[str, list[Operation]] = defaultdict(list)
    for o in operations:
        load = loads.get(o.workload) if is_ambiguous else None
        kinds[o.f if load is None else f"{load.client}.{o.f} on {load.cluster}"].append(o)
    return kinds


def unrecovered_nodes(whole: Service, timeline: Timeline) -> list[tuple[str, bool]]:
    """Return the nodes that kept failing every request long after their faults were healed.

    Each comes with True if it did so after the faults that hit it, and with False if it did so
    after all faults, which may have hit its dependency. That is a defect only if all nodes served
    requests before, since a former leader may refuse permanently.
    """
    first = min(each.start for each in timeline.faults)
    sent: dict[str, list[Operation]] = defaultdict(list)
    for o in whole.operations:
        if o.display_node:
            sent[o.display_node].append(o)
    before = {node: [o for o in own if (o.completed or inf) < first] for node, own in sent.items()}
    serving = sorted(node for node, own in before.items() if any(o.served for o in own))
    if len(serving) < 2 or len(serving) < sum(map(bool, before.values())):
        return []
    own_heal: dict[str, float] = {}
    for fault in timeline.faults:
        for node in fault.targets:
            own_heal[node] = max(own_heal.get(node, -inf), inf if fault.end is None else fault.end)
    last_heal = timeline.healed
    return [
        (node, is_target)
        for node in serving
        for is_target, healed in ((True, own_heal.get(node, inf)), (False, last_heal))
        if _keeps_failing(sent[node], healed)
    ]


def _keeps_failing(sent: Sequence[Operation], healed: float) -> bool:
    requests = [o for o in sent if o.invoked > healed]
    is_lasting = len(requests) >= MIN_FAILURES and requests[-1].invoked > healed + STARTUP
    return is_lasting and not any(o.served for o in requests)


def before_final_heal(operations: Sequence[Operation], timeline: Timeline) -> Sequence[Operation]:
    """Cut off the requests that were in flight when a load ended under an active fault.

    The end of a block heals its faults, so their responses are no evidence of recovery.
    """
    loads = timeline.load_spans
    for (_, end), following in zip(loads, [*(start for start, _ in loads[1:]), inf], strict=True):
        if any(f.start < end and (f.end is None or f.end >= end) for f in timeline.faults):
            operations = [
                replace(
                    o,
                    completed=end,
                    outcome=Outcome.UNKNOWN,
                    error="cut off",
                    error_class=ReplyClass.TIMEOUT,
                )
                if o.intended < end < (o.completed or end)
                else o
                for o in operations
                if not end <= o.intended < following
            ]
    return operations
