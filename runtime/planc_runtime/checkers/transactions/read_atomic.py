"""Detection of fractured reads, which violate read atomicity.

The definition is from Bailis et al., "Scalable Atomic Visibility with RAMP Transactions" (SIGMOD
2014). A transaction that observes one write of another transaction must observe that version, or a
later one, of every other key that the writer wrote. A read of a list observes all transactions
whose elements it contains. For registers, the writes observed together imply a version order, which
must be acyclic in combination with the write-read dependencies.
"""

from collections import defaultdict
from collections.abc import Collection, Sequence
from typing import Any

from planc_runtime.checkers.transactions.cycles import Cycle, Edge, build_components
from planc_runtime.checkers.transactions.dependency_graph_builder import Dependencies
from planc_runtime.checkers.transactions.graph import Kind
from planc_runtime.checkers.transactions.version_inference import unseen


def find_fractured_read(found: Dependencies) -> Cycle | None:
    """Return a cycle that shows a fractured read, or None."""
    observations = _Observations(found)
    nodes_in_cycles = {node for nodes in found.graph.components() for node in nodes}
    graph = found.graph.copy()
    for reader, reads in observations.reads.items():
        if reader not in nodes_in_cycles and all(found.keys[key].is_list for key, _ in reads):
            # A fractured read of lists always puts the reader in a cycle.
            continue
        seen = observations.seen_by(reader)
        for number, version in reads:
            key = found.keys[number]
            if key.is_list:
                missed = observations.behind(number, version) & seen.keys()
                if missed:
                    other = min(missed)
                    return [
                        Edge(other, reader, Kind.WR, seen[other]),
                        Edge(reader, other, Kind.RW, number),
                    ]
                continue
            writer = key.sole_writer(key.version(version))
            for other in seen:
                if other == writer or other not in observations.writers(number):
                    continue
                if version is None and not key.deleted:
                    return [
                        Edge(other, reader, Kind.WR, seen[other]),
                        Edge(reader, other, Kind.RW, number),
                    ]
                if writer >= 0:
                    graph.add(other, writer, Kind.WW, number)
    for component in build_components(graph, graph.components(without=(Kind.RW,))):
        return component.cycle(Kind.WW, (Kind.WW, Kind.WR))
    return None


class _Observations:
    """The reads of each committed transaction, and the transactions that they observed."""

    def __init__(self, found: Dependencies) -> None:
        self.keys = found.keys
        self.happened = found.happened
        self.reads: dict[int, list[tuple[int, Any]]] = defaultdict(list)
        for number, key in enumerate(found.keys):
            for reader, version in key.reads:
                self.reads[reader].append((number, version))
        self._appended: dict[int, list[int]] = {}
        self._writers: dict[int, Collection[int]] = {}

    def seen_by(self, reader: int) -> dict[int, int]:
        """Return the transactions that a reader observed, each with a key through which it did."""
        seen: dict[int, int] = {}
        for number, version in self.reads[reader]:
            key = self.keys[number]
            writers: Sequence[int]
            if key.is_list:
                writers = self.appended(number)[: len(key.listed(version))]
            else:
                writers = (key.sole_writer(key.version(version)),)
            seen |= dict.fromkeys(writers, number)
        seen.pop(-1, None)
        seen.pop(reader, None)
        return seen

    def behind(self, number: int, version: Any) -> set[int]:
        """Return the transactions whose appends a read of a list did not return."""
        key = self.keys[number]
        late = {key.writers[value] for value in unseen(key, self.happened)}
        return late.union(self.appended(number)[len(key.listed(version)) :])

    def appended(self, number: int) -> list[int]:
        """Return the transaction that appended each element of a list."""
        if number not in self._appended:
            key = self.keys[number]
            self._appended[number] = [key.sole_writer(value) for value in key.chain]
        return self._appended[number]

    def writers(self, number: int) -> Collection[int]:
        if number not in self._writers:
            self._writers[number] = {w for w in self.keys[number].all_writers() if self.happened[w]}
        return self._writers[number]
