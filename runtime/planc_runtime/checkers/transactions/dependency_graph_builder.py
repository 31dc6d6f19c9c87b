"""Construction of the transaction dependency graph, and detection of G1b and lost updates."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Hashable, Sequence
from copy import copy
from itertools import accumulate

from planc_runtime.checkers.realtime_order import completion, invocation
from planc_runtime.checkers.transactions.graph import Graph, Kind
from planc_runtime.checkers.transactions.read_anomalies import corrupt_reads, format_version
from planc_runtime.checkers.transactions.transaction_parser import Transaction
from planc_runtime.checkers.transactions.version_inference import Anomaly, Key, successions

_MAX_DIRECT_EDGES = 64
"""The maximum number of direct rw edges for one version. Above it, a waypoint is used."""


class Dependencies:
    """The dependencies between transactions that the reads of a history prove."""

    def __init__(
        self,
        txns: Sequence[Transaction],
        keys: Sequence[Key],
        happened: Sequence[bool] | None = None,
        *,
        updates: bool = True,
    ) -> None:
        """Build the graph. With `updates`, no write may fall between a transaction's read and write
        of a key.
        """
        self._updates = updates
        self.graph = Graph(len(txns))
        self.anomalies: list[Anomaly] = []
        self.keys = keys
        self._txns = txns
        self._committed = [txn.committed for txn in txns]
        self.happened = self._effective_transactions() if happened is None else happened
        self._readers: dict[tuple[int, Hashable], list[int]] = defaultdict(list)
        """The readers by key and value, built lazily."""
        for number, key in enumerate(keys):
            self.anomalies += corrupt_reads(key)
            self._lost_updates(key)
            self._add_key(number, key)

    def _effective_transactions(self) -> Sequence[bool]:
        """Return which transactions took effect: the committed ones, and those whose writes were
        read.

        An aborted transaction never counts, even if its writes were read.
        """
        happened = list(self._committed)
        for key in self.keys:
            for _, seen in key.covering_reads():
                for value in seen:
                    writer = key.sole_writer(value)
                    if writer >= 0 and not self._txns[writer].aborted:
                        happened[writer] = True
        return happened

    def _lost_updates(self, key: Key) -> None:
        """Record a lost update for each version that two committed transactions read and
        overwrote.
        """
        if len(key.follows) < 2:
            return
        replaced: dict[Hashable, int] = {}
        for found, number in key.follows:
            version = key.version(found)
            known = key.sole_writer(version) >= 0 or (version is None and not key.deleted)
            other = replaced.setdefault(version, number) if known else number
            if other != number:
                sentence = (
                    f"two transactions read {format_version(key, version)} and both overwrote it"
                )
                lost_update = Anomaly("lost-update", sentence, (other, number), str(key.name))
                self.anomalies.append(lost_update)

    def _add_key(self, number: int, key: Key) -> None:
        add = self.graph.add
        readers: dict[Hashable, list[int]] = defaultdict(list)
        for reader, found in key.reads:
            version = key.version(found)
            readers[version].append(reader)
            writer = key.sole_writer(version)
            if writer < 0 or not self.happened[writer] or writer == reader:
                continue
            if version in key.overwritten:
                sentence = (
                    f"{format_version(key, version)} was read, but it is an intermediate value"
                )
                self.anomalies.append(Anomaly("G1b", sentence, (writer, reader)))
            add(writer, reader, Kind.WR, number)
        for earlier, values in successions(key, self.happened):
            later = [key.writers[value] for value in values]
            previous = key.sole_writer(earlier)
            # For a register, a read before a write adds no ww edge beyond the wr edge of that read.
            if key.is_list and previous >= 0 and self.happened[previous]:
                for writer in later:
                    add(previous, writer, Kind.WW, number)
            self._overwritten(number, readers.get(earlier, ()), later)

    def _overwritten(self, key: int, readers: Sequence[int], later: Sequence[int]) -> None:
        """Add edges from the readers of a version to the writers of its successors.

        If there are many of both, the edges go through a waypoint. Transactions that both read and
        wrote still get direct edges, because the waypoint would make them depend on themselves.
        """
        direct = readers
        if len(readers) * len(later) > _MAX_DIRECT_EDGES and len(later) > 1:
            waypoint, writers = self.graph.waypoint(), set(later)
            direct = [reader for reader in readers if reader in writers]
            for reader in readers:
                if reader not in writers:
                    self.graph.add(reader, waypoint, Kind.RW, key)
            for writer in later:
                self.graph.add(waypoint, writer, Kind.VIA, key)
        for reader in direct:
            kind = Kind.WW if self._updates and reader in later else Kind.RW
            for writer in later:
                self.graph.add(reader, writer, kind, key)

    def in_time(self) -> Dependencies:
        """Return a copy with session and realtime edges added."""
        clone = copy(self)
        clone.graph = self.graph.copy()
        clone.add_sessions()
        clone.add_real_time()
        return clone

    def add_sessions(self) -> None:
        """Add session edges between the successive transactions of each process.

        They also order the versions of a register that one process wrote twice.
        """
        latest: dict[int, int] = {}
        for number, txn in enumerate(self._txns):
            if self.happened[number]:
                process = txn.operation.process
                if process in latest:
                    self.graph.add(latest[process], number, Kind.SESSION)
                if self._committed[number]:
                    latest[process] = number
        for number, key in enumerate(self.keys):
            writers = [] if key.is_list else self._writers(key)
            following: dict[int, int] = {}
            for writer, value in reversed(writers):
                process = self._txns[writer].operation.process
                if process in following and self._committed[writer]:
                    self._replaced(number, key, value, following[process])
                following[process] = writer

    def add_real_time(self) -> None:
        """Add realtime edges from each transaction to those invoked after its completion.

        Each completion is a waypoint in a single chain. A transaction enters the chain when it
        completes, and is reached from the last completion before its invocation. Real time also
        orders the versions of a register whose writes did not overlap.
        """
        for number, key in enumerate(self.keys):
            if not key.is_list:
                self._add_replacements(number, key)
        # Invocations sort first, so events at equal moments count as concurrent.
        events = [(invocation(self._txns[n].operation), 0, n)
                  for n, happened in enumerate(self.happened) if happened]  # fmt: skip
        events += [(completion(self._txns[n].operation), 1, n)
                   for n, committed in enumerate(self._committed) if committed]  # fmt: skip
        chain_tail = -1
        for _, ended, number in sorted(events):
            if not ended:
                if chain_tail >= 0:
                    self.graph.add(chain_tail, number, Kind.VIA)
                continue
            waypoint = self.graph.waypoint()
            if chain_tail >= 0:
                self.graph.add(chain_tail, waypoint, Kind.VIA)
            self.graph.add(number, waypoint, Kind.REALTIME)
            chain_tail = waypoint

    def _writers(self, key: Key) -> list[tuple[int, Hashable]]:
        """Return (writer, value) for the unique values that took effect, in order of invocation."""
        found = ((key.sole_writer(value), value) for value in key.writers)
        sole = [(n, value) for n, value in found if n >= 0 and self.happened[n]]
        return sorted(sole, key=lambda each: invocation(self._txns[each[0]].operation))

    def _add_replacements(self, number: int, key: Key) -> None:
        """Add an rw edge from each reader of a value to the first-completed write invoked after its
        write.
        """
        writers = self._writers(key)
        invocations = [invocation(self._txns[writer].operation) for writer, _ in writers]
        soonest = list(
            accumulate(reversed([writer for writer, _ in writers]), self._first_completed)
        )
        for writer, value in writers:
            position = bisect_right(invocations, completion(self._txns[writer].operation))
            if position < len(writers):
                self._replaced(number, key, value, soonest[len(writers) - 1 - position])

    def _first_completed(self, one: int, other: int) -> int:
        ends = [completion(self._txns[each].operation) for each in (one, other)]
        return one if ends[0] <= ends[1] else other

    def _replaced(self, number: int, key: Key, value: Hashable, by: int) -> None:
        if not self._readers:
            for place, each in enumerate(self.keys):
                for reader, found in each.reads:
                    self._readers[place, each.version(found)].append(reader)
        for reader in self._readers.get((number, value), ()):
            self.graph.add(reader, by, Kind.RW, number)
