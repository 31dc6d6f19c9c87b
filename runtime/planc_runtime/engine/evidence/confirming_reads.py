"""The series of final reads that confirms, at one node after another, that a lag is over."""

from collections import Counter
from collections.abc import Hashable, Iterable

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.evidence.final_reads import FinalReads
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.operation_outcome import Outcome

_SAMPLED_KEYS = 8
"""The keys of a turn, once each node has been asked for all suspects."""


class ConfirmingReads:
    def __init__(self, final_reads: FinalReads) -> None:
        self._final_reads = final_reads
        self._history = final_reads.oplog.history
        self._rng = final_reads.config.rng("confirming reads")
        self.suspects: set[Hashable] = set()
        """The keys that have been behind."""
        self._silent: set[tuple[str | None, str]] = set()
        """The nodes, with their clusters, that would cost a timeout in each turn."""
        self._judged: set[tuple[Hashable, Hashable]] = set()
        """The keys and values that the current series has returned."""

    async def read(self, turn: int) -> bool:
        """Read at the next node. Return whether the checker has to judge a new answer."""
        if turn == 0:
            self._begin_series()
        before = len(self._history)
        for reader, written in self._final_reads.readers():
            cluster = reader.cluster_tag.name
            nodes = [node for node in reader.replicas if (cluster, node) not in self._silent]
            keys = [args for args in written if not args or canonical(args[0]) in self.suspects]
            if not keys:
                continue
            # In a fixed order, a balancer could send a key to the same replica in every turn.
            self._rng.shuffle(keys)
            node = nodes[turn % len(nodes)] if nodes else None
            start = len(self._history)
            await reader.read(keys if turn < len(nodes) else keys[:_SAMPLED_KEYS], node, 0.0)
            if node is not None and not _answers(self._history.operations[start:]):
                self._silent.add((cluster, node))
        new = _answers(self._history.operations[before:]) - self._judged
        self._judged |= new
        return bool(new)

    def _begin_series(self) -> None:
        """A checker reports only some keys, so each key whose answers differ is a suspect too."""
        values = Counter(key for key, _ in _answers(self._history))
        self.suspects |= {key for key, count in values.items() if count > 1}
        self._judged.clear()
        self._silent.clear()


def _answers(operations: Iterable[Operation]) -> set[tuple[Hashable, Hashable]]:
    reads = (read for read in operations if read.f == "final_read" and read.outcome is Outcome.OK)
    return {(canonical(read.key), canonical(read.value)) for read in reads}
