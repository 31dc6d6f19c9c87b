"""What a read of a register, a collection or a counter says about one acknowledged write."""

from collections import defaultdict
from collections.abc import Hashable
from dataclasses import replace
from typing import Protocol

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.counter_bounds import CounterBounds
from planc_runtime.checkers.durability_coverage_check import stored
from planc_runtime.checkers.key_histories import KeyHistory, contents, holds
from planc_runtime.checkers.linearizable.container_models import number
from planc_runtime.checkers.operation_formatting import describe, describe_missing, value_text
from planc_runtime.checkers.realtime_order import completion, invocation, precedes
from planc_runtime.history import Operation, Outcome
from planc_vocabulary.phrases import plural


class ExpectedData(Protocol):
    """The data of one key."""

    changes: list[Operation]
    """The acknowledged operations that a read must reflect."""
    attempts: list[Operation]
    """The same, with those whose outcome is unknown."""
    reads: list[Operation]
    """The successful reads, in the order of their responses."""

    def require(self, write: Operation, wrong: Operation) -> None:
        """Accept a checker's proof that a read lacks a write, which their times do not show.

        Other reads may have returned the write before its response, or have shown its order.
        """

    def shows(self, read: Operation, write: Operation) -> bool:
        """Return whether a read proves that its node had a write."""

    def lacks(self, read: Operation, write: Operation) -> bool:
        """Return whether a read misses an earlier write, and no later change explains that."""

    def describe(self, read: Operation, write: Operation) -> str:
        """Describe a read in one line, as far as it concerns a write."""

    def value(self, read: Operation) -> str:
        """Return the result of a read, or nothing if it is a whole collection."""


def expected_data(key: KeyHistory) -> ExpectedData | None:
    """Return None for a key whose operations mix the kinds of data."""
    if key.adds:
        return None if key.counts else _Collection(key)
    if key.counts:
        return None if key.writes else _Counter(key)
    return _Register(key)


def missed_by(data: ExpectedData, read: Operation) -> list[Operation]:
    return [write for write in data.changes if data.lacks(read, write)]


class _Data:
    def __init__(self, changes: list[Operation], key: KeyHistory) -> None:
        self.changes = [each for each in changes if each.outcome is Outcome.OK]
        self.attempts = changes
        self.reads = sorted(key.answered, key=completion)
        self._refuted: dict[int, Operation] = {}

    def require(self, write: Operation, wrong: Operation) -> None:
        self._refuted[id(write)] = wrong
        if write.outcome is not Outcome.OK:
            self.changes.append(write)

    def _is_due(self, write: Operation, read: Operation) -> bool:
        wrong = self._refuted.get(id(write))
        return precedes(write, read) or (wrong is not None and wrong.invoked <= read.invoked)

    def describe(self, read: Operation, write: Operation) -> str:
        # The status of an absent key, such as 404, adds nothing to "nothing".
        return describe(replace(read, own=read.own and replace(read.own, error=None)))

    def value(self, read: Operation) -> str:
        return value_text(read.value)


class _Register(_Data):
    def __init__(self, key: KeyHistory) -> None:
        super().__init__(key.writes, key)
        self._writers: dict[Hashable, list[Operation]] = defaultdict(list)
        for write in key.writes:
            for value in stored(write):
                self._writers[value].append(write)

    def shows(self, read: Operation, write: Operation) -> bool:
        return canonical(read.value) in stored(write) and not precedes(read, write)

    def lacks(self, read: Operation, write: Operation) -> bool:
        if not self._is_due(write, read):
            return False
        value, wrong = canonical(read.value), self._refuted.get(id(write))
        if wrong is not None and canonical(wrong.value) == value:
            return True
        return all(precedes(e, write) or precedes(read, e) for e in self._writers.get(value, ()))


class _Collection(_Data):
    def __init__(self, key: KeyHistory) -> None:
        super().__init__(key.adds, key)
        self._clearing = key.writes
        self._removes: dict[Hashable, list[Operation]] = defaultdict(list)
        for remove in key.removes:
            self._removes[canonical(remove.args[-1])].append(remove)
        self._latest: tuple[Operation, frozenset[Hashable] | str] | None = None

    def shows(self, read: Operation, write: Operation) -> bool:
        # One read is compared with many writes in a row, and its result may be long.
        if self._latest is None or self._latest[0] is not read:
            self._latest = read, contents(read)
        return holds(self._latest[1], write)

    def lacks(self, read: Operation, write: Operation) -> bool:
        if not self._is_due(write, read) or self.shows(read, write):
            return False
        undoing = (*self._clearing, *self._removes.get(canonical(write.args[-1]), ()))
        return all(precedes(each, write) or precedes(read, each) for each in undoing)

    def describe(self, read: Operation, write: Operation) -> str:
        found = contents(read)
        if isinstance(found, str) or not found:
            return super().describe(read, write)
        if self.lacks(read, write):
            return describe_missing(read, write.args[-1:], len(found))
        size = plural(len(found), "element")
        summary = f"{size} with {value_text(write.args[-1])}" if holds(found, write) else size
        return describe(replace(read, value=f"<{summary}>"))

    def value(self, read: Operation) -> str:
        return ""


class _Counter(_Data):
    """A sum does not show which change it lacks, so a low one lacks the last that it must have."""

    def __init__(self, key: KeyHistory) -> None:
        super().__init__(key.counts, key)
        self._bounds = CounterBounds(key.counts)

    def shows(self, read: Operation, write: Operation) -> bool:
        return completion(write) < invocation(read) and not self._is_low(read)

    def lacks(self, read: Operation, write: Operation) -> bool:
        return precedes(write, read) and self._is_low(read)

    def _is_low(self, read: Operation) -> bool:
        return number(canonical(read.value)) < self._bounds.least(read)
