"""What the sides of a partition were asked, which a consistency check needs as evidence.

If all clients stay with the old leader, nobody writes to the new one, and no read can be stale.
"""

from bisect import bisect_left
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from operator import attrgetter

from planc_runtime.engine.record.facts import DivisionFacts, LoadFacts, SideFacts
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import REQUEST, is_stream_event, kind_of
from planc_runtime.interfaces.reply_class import SERVED, UNANSWERED, ReplyClass
from planc_runtime.results.summary import Reached
from planc_vocabulary.operation_verbs import READING_VERBS
from planc_vocabulary.phrases import plural

_SHORTEST = 0.95
"""The seconds for which a side must have been open to a load before its silence counts."""
_ANSWERS = SERVED | {ReplyClass.NOT_FOUND}


@dataclass(frozen=True, slots=True)
class SideEvidence:
    history: History
    loads: Sequence[LoadFacts]
    divisions: Sequence[DivisionFacts]

    def gaps(self, workloads: Collection[str]) -> Iterator[tuple[DivisionFacts, str]]:
        """Describe each partition with a side that none of some workloads has asked."""
        for division in self.divisions:
            sides = [each for each in division.sides if each.open_seconds >= _SHORTEST]
            if division.workload not in workloads or len(sides) < 2:
                continue
            if not all(self._was_asked(division, each, workloads) for each in sides):
                place = f"one side of the partition at {division.start:.1f} s got no request"
                yield division, f"{place} ({self._describe(division, workloads)})"

    def counts(self) -> Iterator[Reached]:
        """Yield the requests of one partition, preferably the longest with a failover."""
        partitions = [e for e in self.divisions if sum(not s.is_silent for s in e.sides) > 1]
        if not partitions:
            return
        shown = max(partitions, key=lambda each: (each.has_new_leader, each.end - each.start))
        sides = self._describe(shown, {each.name for each in self.loads})
        text = f"the sides of the partition at {shown.start:.1f} s ({sides})"
        yield Reached(condition="divided", count=len(partitions), text=text)

    def _was_asked(
        self, division: DivisionFacts, side: SideFacts, workloads: Collection[str]
    ) -> bool:
        if self._requests(division, side, workloads):
            return True
        names = side.short_names
        own = (each for each in self.loads if each.name == division.workload)
        return any(
            node in names and division.start <= at <= division.end
            for load in own
            for node, at in load.passed_on
        )

    def _requests(
        self, division: DivisionFacts, side: SideFacts, workloads: Collection[str]
    ) -> list[Operation]:
        operations, names = self.history.operations, side.nodes
        first, last = (
            bisect_left(operations, each, key=attrgetter("invoked"))
            for each in (division.start, division.end)
        )
        return [
            o
            for o in operations[first:last]
            if o.display_node in names and (o.workload in workloads or not o.workload)
            if kind_of(o) != REQUEST and not is_stream_event(o)
        ]

    def _describe(self, division: DivisionFacts, workloads: Collection[str]) -> str:
        """Return a text such as "old leader n1: 40 reads, all refused; n2, n3: 85 writes"."""
        parts = []
        for side in division.sides:
            if side.is_silent:
                continue
            if requests := self._requests(division, side, workloads):
                text = _outcomes(requests)
            elif self._was_asked(division, side, workloads):
                text = "requests that went on to other nodes"
            else:
                text = "no request" if side.open_seconds else "not on the client's route"
            parts.append(f"{_label(division, side)}: {text}")
        return "; ".join(parts)


def _label(division: DivisionFacts, side: SideFacts) -> str:
    # Of several nodes that claimed to lead, any one may have kept its role.
    is_deposed = division.has_new_leader and sum(len(e.leaders) for e in division.sides) == 1
    role = "old leader" if is_deposed else "leader"
    names = [f"{role} {each}" for each in side.leaders]
    names += (each for each in side.nodes if each not in side.leaders)
    return ", ".join(names) if len(names) < 5 else f"{names[0]} and {len(names) - 1} other nodes"


def _outcomes(requests: Sequence[Operation]) -> str:
    reads = sum(normalize_operation(o).f in READING_VERBS for o in requests)
    counts = {"read": reads, "write": len(requests) - reads}
    sent = " and ".join(plural(count, noun) for noun, count in counts.items() if count)
    served = sum(o.reply_class in _ANSWERS for o in requests)
    if served == len(requests):
        return sent
    if served:
        return f"{sent}, {served:,} served"
    is_refused = not any(o.reply_class in UNANSWERED for o in requests)
    return f"{sent}, {'all refused' if is_refused else 'none served'}"
