"""Inference of each key's version order from the values that transactions read and wrote.

A list reveals its order: every read is a prefix of the longest one, and appends missing from that
read came later. For a register only two facts are known. The initial state comes first, and a
transaction that reads a version and then writes creates its successor. A read of a transaction's
own writes reveals the version that it wrote on top of.
"""

from collections.abc import Collection, Hashable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.checkers.transactions.transaction_parser import OTHER, Step, Transaction


@dataclass(frozen=True, slots=True)
class Anomaly:
    name: str
    sentence: str
    transactions: Sequence[int]
    about: str = ""
    """The key of a lost update."""


@dataclass(slots=True)
class Key:
    name: Hashable
    initial: Any = None
    """The initial value of a register, which versions represent as None."""
    is_list: bool = False
    changed_by: str = ""
    """The name of an unsupported operation that changed the key. Such a key is not checked."""
    writers: dict[Hashable, int] = field(default_factory=dict)
    """The first transaction that wrote or appended each value."""
    twice: dict[Hashable, list[int]] = field(default_factory=dict)
    """All writers of each value that was written more than once. Such values imply no
    dependencies.
    """
    deleted: bool = False
    """Whether None was written, so that None no longer identifies the initial version."""
    overwritten: dict[Hashable, Hashable] = field(default_factory=dict)
    """The same transaction's next write after each intermediate value, which no other may read."""
    reads: list[tuple[int, Any]] = field(default_factory=list)
    """Pairs of a transaction and its read result, without the transaction's own writes."""
    follows: list[tuple[Any, int]] = field(default_factory=list)
    """Pairs of a read result and the committed transaction that wrote after reading it."""
    foreseen: list[tuple[Hashable, int]] = field(default_factory=list)
    """Pairs of a value and a transaction that read it before writing it."""
    last: dict[int, Hashable] = field(default_factory=dict)
    """The last value written by each transaction that accessed the key more than once."""
    chain: list[Hashable] = field(default_factory=list)
    """The elements of a list according to its longest read."""
    owner: int = -1
    """The transaction that made the longest read."""
    strays: list[tuple[int, tuple[Hashable, ...]]] = field(default_factory=list)
    """The reads of a list that are not a prefix of the longest one."""

    def text(self, value: Hashable) -> str:
        """Format a version for a message."""
        return value_text(self.initial if value is None else value)

    def listed(self, found: Any) -> tuple[Hashable, ...]:
        """Return the written values that a read result shows, in order."""
        if found is None:
            return ()
        if isinstance(found, (list, tuple)) and (self.is_list or not self.writers):
            return tuple(canonical(element) for element in found)
        return (canonical(found),)

    def version(self, found: Any) -> Hashable:
        """Return the value that identifies the version in a read result: for a list, its last
        element.
        """
        if found is None:
            return None
        if isinstance(found, (list, tuple)) and (self.is_list or not self.writers):
            return canonical(found[-1]) if found else None
        return canonical(found)

    def covering_reads(self) -> Iterator[tuple[int, tuple[Hashable, ...]]]:
        """Yield reads that together show all observed values, skipping prefixes of the longest
        read.
        """
        if not self.is_list:
            yield from ((number, self.listed(found)) for number, found in self.reads)
            return
        yield self.owner, tuple(self.chain)
        yield from self.strays

    def sole_writer(self, value: Hashable) -> int:
        """Return the only transaction that wrote a value, or -1."""
        return -1 if value is None or value in self.twice else self.writers.get(value, -1)

    def all_writers(self) -> set[int]:
        """Return all transactions that wrote the key."""
        return {*self.writers.values(), *(each for some in self.twice.values() for each in some)}

    def line_up(self) -> None:
        """Determine a list's order from its longest read, and collect the reads that contradict
        it.
        """
        self.owner, self.strays = -1, []
        longest: Any = ()
        for number, found in self.reads:
            if isinstance(found, (list, tuple)):
                if len(found) > len(longest):
                    self.owner, longest = number, found
            elif found is not None and not longest:
                self.owner, longest = number, (found,)
        self.chain = [canonical(element) for element in longest]
        for number, found in self.reads:
            # Comparing raw results before canonicalizing them is many times faster.
            if found is None:
                continue
            if isinstance(found, (list, tuple)) and found == longest[: len(found)]:
                continue
            listed = self.listed(found)
            if list(listed) != self.chain[: len(listed)]:
                self.strays.append((number, listed))


def collect(txns: Sequence[Transaction], initial: Any = None) -> tuple[list[Key], list[Anomaly]]:
    """Return the versions of every key, and the anomalies within single transactions."""
    keys: dict[Hashable, Key] = {}
    anomalies: list[Anomaly] = []
    for number, txn in enumerate(txns):
        earlier: dict[Hashable, list[Step]] = {}
        for step in txn.steps:
            key = keys.get(step.key)
            if key is None:
                key = keys[step.key] = Key(step.key, initial)
            before = earlier.get(step.key)
            if before is None:
                earlier[step.key] = [step]
                if step.f == "r":
                    key.reads.append((number, step.value))
                else:
                    _write(key, number, step, ())
                continue
            if step.f != "r":
                _write(key, number, step, before)
            elif problem := _read_again(key, number, step, before):
                anomalies.append(Anomaly("internal", problem, [number]))
            before.append(step)
    for key in keys.values():
        for value, number in key.foreseen:
            if key.sole_writer(value) == number:
                read = f"{value_text(key.name)} = {value_text(value)} was read before"
                sentence = f"{read} the same transaction wrote it"
                anomalies.append(Anomaly("future-read", sentence, [number]))
        if key.is_list:
            key.line_up()
    return list(keys.values()), anomalies


def _write(key: Key, number: int, step: Step, before: Sequence[Step]) -> None:
    key.is_list = key.is_list or step.f == "append"
    if step.f is OTHER:
        key.changed_by = step.value
        return
    first = key.writers.setdefault(step.value, number)
    if first != number or any(other.f != "r" and other.value == step.value for other in before):
        key.twice.setdefault(step.value, [first]).append(number)
    if step.value is None:
        key.deleted = True
    if not before:
        return
    key.last[number] = step.value
    own = [other for other in before if other.f != "r"]
    if own:
        key.overwritten[own[-1].value] = step.value
    else:
        key.follows.append((before[-1].value, number))
    if any(other.f == "r" and key.version(other.value) == step.value for other in before):
        key.foreseen.append((step.value, number))


def _read_again(key: Key, number: int, step: Step, before: Sequence[Step]) -> str:
    """Record a repeated read. Return how it contradicts the transaction's earlier steps, if it
    does.
    """
    if key.changed_by:
        return ""
    seen = key.listed(step.value)
    own = [other.value for other in before if other.f != "r"]
    read = next((place for place in reversed(range(len(before))) if before[place].f == "r"), -1)
    since = tuple(other.value for other in before[read + 1 :])
    if read >= 0 and (key.is_list or not own):
        expected = (*key.listed(before[read].value), *since)
    else:
        expected = since if key.is_list else tuple(own[-1:])
    if seen == expected and read >= 0:
        return ""
    if key.is_list:
        base = _without_own(seen, own)
        found = step.value[:base] if isinstance(step.value, (list, tuple)) else seen[:base]
        key.reads.append((number, found))
        if read < 0:
            key.follows.append((found, number))
    elif seen[-1:] not in {(value,) for value in own}:
        key.reads.append((number, step.value))
    if seen == expected or (read < 0 and key.is_list and seen[-len(since) :] == since):
        return ""
    if own:
        return f"a transaction did not see its own write to {value_text(step.key)}"
    return f"one transaction read {value_text(step.key)} twice and found it changed"


def _without_own(seen: Sequence[Hashable], own: Collection[Hashable]) -> int:
    """Return the length of a list before the transaction's own appends."""
    length = len(seen)
    if len({*seen}) < length:
        return length
    while length and seen[length - 1] in own:
        length -= 1
    return length


def successions(key: Key, happened: Sequence[bool]) -> Iterator[tuple[Hashable, list[Hashable]]]:
    """Yield each version with the versions that are known to follow it.

    A value that was written twice is not a version, and neither is None in a key that was deleted.
    """
    if key.is_list:
        yield from _of_list(key, happened)
        return
    if not key.deleted:
        sole = ((value, key.sole_writer(value)) for value in key.writers)
        yield None, [value for value, writer in sole if writer >= 0 and happened[writer]]
    for found, number in key.follows:
        earlier, later = key.version(found), key.last[number]
        if key.sole_writer(earlier) >= 0 and key.sole_writer(later) == number:
            yield earlier, [later]


def _of_list(key: Key, happened: Sequence[bool]) -> Iterator[tuple[Hashable, list[Hashable]]]:
    earlier: Hashable = None
    for value in key.chain:
        writer = key.sole_writer(value)
        if writer >= 0 and happened[writer]:
            yield earlier, [value]
        earlier = value
    later = unseen(key, happened)
    if later:
        yield earlier, later


def unseen(key: Key, happened: Sequence[bool]) -> list[Hashable]:
    """Return the appended values that no read of the list returned."""
    inside = set(key.chain)
    return [
        value
        for value, writer in key.writers.items()
        if value not in inside and value not in key.twice and happened[writer]
    ]
