"""Detection of the outages of a shard, during which a system serves the keys of other shards.

If the owners of keys are known, a shard is a service of its own. If they are not, and the load
hardly repeats a key, a dead shard looks like errors that hit any key. Such errors are a possible
outage, unless the repeats that there are speak against it.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import dropwhile, groupby, pairwise
from math import inf

from planc_runtime.checkers.measures.key_outages import (
    key_outages,
    odds_of_outage,
    requests_by_kind,
)
from planc_runtime.checkers.measures.outage_detection import Outage, Service, ShardService
from planc_runtime.checkers.shards import KEYS_PER_NODE, Shards, keys_of
from planc_runtime.history import Operation, Timeline
from planc_runtime.history.operation_kinds import REFUSED_BY_ALL
from planc_vocabulary.operation_verbs import OWNERS

_FEWEST_RELAPSES = 3
"""A node that fails, serves and fails again this often is not simply down or electing."""


def outages_of_keys(
    operations: Sequence[Operation], timeline: Timeline, shards: Shards, nodes: int
) -> list[Outage]:
    """Return the outages of shards and of single keys. At most `nodes` shards may exist."""
    first_fault = min((each.start for each in timeline.faults), default=inf)
    found = [*_of_known_shards(operations, timeline, shards, first_fault)] if shards else []
    found += key_outages(operations, first_fault, timeline.end)
    for sent in requests_by_kind(operations) if nodes > 1 else ():
        found += _Suspicion([e for e in sent if keys_of(e)], timeline, shards, nodes).outages()
    return found


def _of_known_shards(
    operations: Sequence[Operation], timeline: Timeline, shards: Shards, first_fault: float
) -> Iterator[Outage]:
    parts: dict[str, list[Operation]] = defaultdict(list)
    for each in (*sent for sent in requests_by_kind(operations, only_failing=False)):
        # A transaction may need several shards, and then says nothing about one of them.
        owners = {shards.owners(each.cluster, key) for key in keys_of(each)}
        if len(owners) == 1 and (names := ", ".join(owners.pop())):
            parts[f"request for the shard on {names}"].append(each)
            parts[f"{each.f} for the shard on {names}"].append(each)
    whole = Service(operations, timeline)
    for name, sent in parts.items():
        shard = ShardService(name, sent, timeline, whole)
        for outage in shard.outages(timeline.start, timeline.end, 0.0):
            # What has failed since before any fault has never worked, and so has no outage.
            if outage.start >= first_fault or shard.was_served(-inf, outage.start):
                yield replace(outage, has_errors=True)


@dataclass(frozen=True, slots=True)
class _Suspicion:
    sent: Sequence[Operation]
    """The requests of one operation, in the order in which they were due."""
    timeline: Timeline
    shards: Shards
    nodes: int

    @property
    def _clean_run(self) -> int:
        """So many served requests in a row have reached each shard."""
        return KEYS_PER_NODE * self.nodes

    def outages(self) -> Iterator[Outage]:
        for first, last in self._periods():
            period = self.sent[first : last + 1]
            if self._is_new(first) and self._looks_dead(period) and not self._is_known(period):
                yield self._outage(first, last)

    def _periods(self) -> list[tuple[int, int]]:
        """Return the positions of the first and the last failure between two clean runs."""
        periods: list[tuple[int, int]] = []
        for position in (at for at, each in enumerate(self.sent) if not each.served):
            is_same = periods and position - periods[-1][1] <= self._clean_run
            periods.append((periods.pop()[0] if is_same else position, position))
        return periods

    def _is_new(self, first: int) -> bool:
        """Errors that the load always had, or that a fault causes at random, are no outage."""
        began, settle = self.sent[first].completed or inf, self.timeline.settle
        faults = [each for each in self.timeline.faults if each.start <= began]
        causes = [each for each in faults if began <= (each.end or inf) + settle]
        if causes:
            return any(each.may_stop_shard for each in causes)
        return first >= self._clean_run

    def _looks_dead(self, period: Sequence[Operation]) -> bool:
        # The errors of a node that serves nothing say nothing about their keys.
        serving = {None, *(each.node for each in period if each.served)}
        if not (period := [each for each in period if _place(each) in serving]):
            return False
        share = sum(not each.served for each in period) / len(period)
        # A shard may have half as many keys as the average node.
        if share < 1 / (2 * self.nodes) or self._relapses(period) < _FEWEST_RELAPSES:
            return False
        of_key: dict[Hashable, list[Operation]] = defaultdict(list)
        for each in period:
            of_key[keys_of(each)[0]].append(each)
        repeats = (b for own in of_key.values() for a, b in pairwise(own) if not a.served)
        return sum(odds_of_outage(not each.served, share) for each in repeats) >= 0

    def _relapses(self, period: Sequence[Operation]) -> int:
        """Count the errors of nodes that have served since an error under the same faults."""
        changes = sorted(at for e in self.timeline.faults for at in (e.start, e.end or inf))
        count = 0
        for _, phase in groupby(period, lambda each: bisect_right(changes, each.intended)):
            serving: set[str | None] = set()
            for each in dropwhile(lambda each: each.served, phase):
                place = _place(each)
                if each.served:
                    serving |= {place, None}
                elif place in serving:
                    serving.remove(place)
                    count += 1
        return count

    def _is_known(self, period: Sequence[Operation]) -> bool:
        """The owners at the end say nothing about a shard whose keys have moved to other nodes."""
        faults = (e for e in self.timeline.faults if e.start <= period[-1].intended)
        is_known = any(self.shards.owners(each.cluster, keys_of(each)[0]) for each in period)
        return is_known and self.shards.present.issuperset(*each.targets for each in faults)

    def _outage(self, first: int, last: int) -> Outage:
        start, failed = self.sent[first].intended, self.sent[last]
        end = failed.completed or failed.intended
        doubt = (
            f"a share of the `{failed.f}` requests failed from {start:.1f} to {end:.1f} s, as with "
            "a dead shard, and the load hardly repeated their keys; use fewer `keys`, or give the "
            f"client an operation `{OWNERS}(k)`"
        )
        is_open = len(self.sent) - last <= self._clean_run
        return Outage(start, end, start, (), is_open, failed.f, has_errors=True, doubt=doubt)


def _place(request: Operation) -> str | None:
    """What all nodes have refused counts for the cluster, and not for the last of them."""
    return None if REFUSED_BY_ALL in request.extra else request.node
