"""Detection of reads that miss an acknowledged register write which is later overwritten.

Such a read shows either a lost write or a stale replica. It was stale if a later read returns the
write. Otherwise only the circumstances decide: a store that misses a write right after a fault, and
has no other stale reads, has probably lost it.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import accumulate

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.durability_coverage_check import Fault, stored
from planc_runtime.checkers.realtime_order import NEVER, Moment, completion, invocation
from planc_runtime.history import Operation, Outcome


@dataclass(frozen=True, slots=True)
class Miss:
    write: Operation
    read: Operation
    fault: Fault

    @property
    def is_certain(self) -> bool:
        """Whether the only node has restarted, so that no replica can still have the write."""
        return _hits_only_copy(self.fault, self.write, self.read)


def misses(
    registers: Iterable[tuple[Sequence[Operation], Sequence[Operation]]], faults: Sequence[Fault]
) -> list[Miss]:
    """Return the missed writes of some registers, or none if the store also has stale reads."""
    found = []
    if faults:
        for writes, reads in registers:
            for write, read, shown_later in missed_writes(writes, reads):
                between = [fault for fault in faults if _is_between(fault, write, read)]
                if shown_later or not between:
                    return []
                fault = max(between, key=lambda e: (_hits_only_copy(e, write, read), e.restarts))
                found.append(Miss(write, read, fault))
    return found


def _hits_only_copy(fault: Fault, write: Operation, read: Operation) -> bool:
    """Return whether a fault has restarted the only node that the write and the read concern."""
    is_own = not write.displays_cluster or (
        write.display_node == read.display_node and write.display_node in fault.targets
    )
    return fault.restarts and fault.alone and is_own


def _is_between(fault: Fault, write: Operation, read: Operation) -> bool:
    if _hits_only_copy(fault, write, read):
        return write.invoked <= fault.start <= completion(read)[0]
    return fault.start <= completion(read)[0] and (fault.end is None or write.invoked <= fault.end)


def _later(one: Operation, other: Operation) -> Operation:
    return max(one, other, key=invocation)


def missed_writes(
    writes: Sequence[Operation], reads: Sequence[Operation]
) -> Iterator[tuple[Operation, Operation, bool]]:
    """Yield each missed write and its read, and whether a later read caught up with it."""
    acknowledged = sorted((w for w in writes if w.outcome is Outcome.OK), key=completion)
    ends = [completion(write) for write in acknowledged]
    latest: list[Operation] = list(accumulate(acknowledged, _later))
    writers: dict[Hashable, list[Operation]] = defaultdict(list)
    for write in writes:
        for value in stored(write):
            writers[value].append(write)
    oldest_shown_later: Moment = NEVER
    for read in sorted(reads, key=completion, reverse=True):
        before = bisect_left(ends, invocation(read))
        if not before:
            continue
        sources = (w for w in writers[canonical(read.value)] if invocation(w) < completion(read))
        written = max(map(completion, sources), default=None)
        if written is None or written < invocation(latest[before - 1]):
            yield latest[before - 1], read, oldest_shown_later < invocation(read)
        else:
            oldest_shown_later = min(oldest_shown_later, written)
