"""Detection of transactions that wrote the same key in an order that no read reveals.

Reads do not reveal the version order of a register, or of a list beyond its longest read. A valid
history needs only some order that works. The order of the writes' completion bounds usually does,
so it is tried first on the whole history. If it closes a cycle, only the transactions of that cycle
are searched in every order (see `order_constraint_inference`). This is complete: an order of all
transactions stays valid for a subset, and the first attempt already orders transactions in
different cycles.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise

from planc_runtime.checkers.realtime_order import Moment, completion
from planc_runtime.checkers.transactions.graph import Kind
from planc_runtime.checkers.transactions.transaction_parser import Transaction
from planc_runtime.checkers.transactions.version_inference import Key, unseen

Pair = tuple[int, int]


@dataclass(slots=True)
class WriteConflict:
    key: int
    writers: list[int]
    """The writers in the order that is currently tried."""
    readers: dict[int, list[int]]
    """The other transactions that read each writer's version."""

    def among(self, some: Collection[int]) -> WriteConflict | None:
        """Restrict the conflict to some transactions. Return None if fewer than two writers
        remain.
        """
        writers = [writer for writer in self.writers if writer in some]
        if len(writers) < 2:
            return None
        readers = {
            writer: [reader for reader in self.readers[writer] if reader in some]
            for writer in writers
            if writer in self.readers
        }
        return WriteConflict(self.key, writers, readers)

    def from_outside(self, some: Collection[int]) -> Iterator[Pair]:
        """Yield (reader, writer) pairs inside `some` in which the reader read an outside writer's
        version.

        Each pair is an rw edge, assuming that the outside writer precedes all writers inside.
        """
        inside = [writer for writer in self.writers if writer in some]
        if inside:
            for writer, readers in self.readers.items():
                if writer not in some:
                    for reader in readers:
                        if reader in some:
                            yield from ((reader, later) for later in inside if later != reader)

    def follows(self) -> Iterator[tuple[int, int, Kind]]:
        """Yield the edges (source, target, kind) that the current order implies."""
        for earlier, later in pairwise(self.writers):
            yield from self.if_first(earlier, later)

    def if_first(self, earlier: int, later: int) -> Iterator[tuple[int, int, Kind]]:
        """Yield the edges that follow if one writer precedes another."""
        yield earlier, later, Kind.WW
        for reader in self.readers.get(earlier, ()):
            if reader != later:
                yield reader, later, Kind.RW

    def line_up(self, turn: Mapping[int, int]) -> None:
        """Reorder the writers that have a position in `turn`, leaving the others in place."""
        known = iter(sorted((each for each in self.writers if each in turn), key=turn.__getitem__))
        self.writers = [next(known) if each in turn else each for each in self.writers]


def by_end(
    writers: Iterable[int], readers: Mapping[int, Sequence[int]], txns: Sequence[Transaction]
) -> list[int]:
    """Sort writers by the time by which each write had definitely taken effect."""

    def over(writer: int) -> Moment:
        known = (writer, *readers.get(writer, ()))
        return min(completion(txns[number].operation) for number in known)

    return sorted(writers, key=over)


def find_conflicts(
    txns: Sequence[Transaction], keys: Sequence[Key], happened: Sequence[bool], *, snapshots: bool
) -> list[WriteConflict]:
    """Return the write conflicts whose order is unknown.

    No read has observed the elements beyond a list's longest read. Their order matters only with
    snapshots, where writers of the same key may not overlap.
    """
    found = []
    for number, key in enumerate(keys):
        readers: dict[int, list[int]] = {}
        if not key.is_list:
            writers = {writer for writer in key.all_writers() if happened[writer]}
            readers = _readers(key, happened) if len(writers) > 1 else {}
        elif snapshots:
            writers = {key.writers[value] for value in unseen(key, happened)}
        else:
            continue
        if len(writers) > 1:
            found.append(WriteConflict(number, by_end(writers, readers, txns), readers))
    return found


def _readers(key: Key, happened: Sequence[bool]) -> dict[int, list[int]]:
    found: dict[int, list[int]] = defaultdict(list)
    for reader, value in key.reads:
        writer = key.sole_writer(key.version(value))
        if writer >= 0 and writer != reader and happened[writer]:
            found[writer].append(reader)
    return found


def by_group(
    open_orders: Sequence[WriteConflict], groups: Sequence[Collection[int]]
) -> list[tuple[list[WriteConflict], list[Pair]]]:
    """Return for each group of transactions its internal conflicts and the edges imposed from
    outside.
    """
    where = {node: number for number, group in enumerate(groups) for node in group}
    found: list[tuple[list[WriteConflict], list[Pair]]] = [([], []) for _ in groups]
    for each in open_orders:
        for number in sorted({where[writer] for writer in each.writers if writer in where}):
            inside = groups[number]
            part = each.among(inside)
            if part is not None:
                found[number][0].append(part)
            found[number][1].extend(each.from_outside(inside))
    return found
