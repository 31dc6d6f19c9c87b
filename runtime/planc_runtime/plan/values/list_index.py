"""Hash index of a list's items, with which repeated searches and `distinct` take linear time.

An index only narrows a search down to candidates. The operator still compares each of them, so an
index never decides what is equal.
"""

import math
import operator
from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from itertools import compress, count
from typing import Any

from planc_runtime.interfaces.http_headers import Headers
from planc_runtime.interfaces.text_conversion import bytes_text
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import RECENT_INDEXES
from planc_runtime.plan.values.value_sets import ValueSet
from planc_vocabulary.decimals import LongNumber, plain_number

Path = tuple[Any, ...]
"""The names that lead to a field of an item. Without names, it is the item itself."""

_MOST_INDEXES = 8
_LARGEST_WHOLE_FLOAT = 2.0**53
_ABSENT = sentinel("_ABSENT")
_KINDS = {str: "text", int: "number", float: "number", LongNumber: "number", bool: "boolean"}
"""Two values of one kind are equal or unequal, and never incomparable."""


class _NoKey(Exception):
    """A value may equal others that look different, as a range equals a list."""


def _key(value: Any) -> Any:
    if type(value) in (str, int, bool) or value is None or value is _ABSENT:
        return value
    match value := plain_number(value):
        case int() | str():
            return value
        case float() if not math.isfinite(value) or abs(value) < _LARGEST_WHOLE_FLOAT:
            return float(value)
        # From here on, a float may equal another integer than the one that it is.
        case LongNumber() if value.is_integer():
            return int(value)
        case bytes():
            return bytes_text(value)
        case list() | tuple() if not isinstance(value, ValueSet):
            return tuple(map(_key, value))
        case Mapping() if all(isinstance(name, str) for name in value):
            # The names of headers ignore case.
            return frozenset((name.lower(), _key(each)) for name, each in value.items())
    raise _NoKey


def key_of(value: Any) -> Hashable | None:
    """Return a key that all equal values share, or None unless the value is plain data."""
    try:
        return (_key(value),)
    except _NoKey, RecursionError:
        return None


def distinct_values(values: Iterable[Any]) -> list[Any]:
    """Return the values that equal no earlier one."""
    found: list[Any] = []
    by_key: dict[Hashable, list[Any]] = defaultdict(list)
    for value in values:
        key = key_of(value)
        if not (value in found if key is None else value in by_key[key] or value in by_key[None]):
            found.append(value)
            by_key[key].append(value)
    return found


class Growing:
    """The state of a growing list, which knows what it shares with its other states."""

    def shared_with(self, other: Sequence[Any]) -> int | None:
        """Return the `common_start`, or None if the other is no state of the same list."""
        raise NotImplementedError


def common_start(one: Sequence[Any], other: Sequence[Any]) -> int:
    """Return how many of their first items two lists share, as a list does with its older self."""
    if one is other:
        return len(one)
    # A view of the history makes its items again from the operations.
    one, other = (getattr(each, "operations", each) for each in (one, other))
    if isinstance(one, Growing) and (shared := one.shared_with(other)) is not None:
        return shared
    return next(
        compress(count(), map(operator.is_not, one, other, strict=False)), min(len(one), len(other))
    )


def _at(item: Any, path: Path) -> Any:
    for name in path:
        if not isinstance(item, Mapping):
            return item if key_of(item) is None else _ABSENT
        if name not in item:
            return _ABSENT
        item = item[name]
    return item


class _Index:
    """The positions of a list's items by their values at some paths."""

    def __init__(self, paths: tuple[Path, ...]) -> None:
        self._paths = paths
        self._keys: list[Hashable] = []
        self._positions: dict[Hashable, list[int]] = defaultdict(list)
        self.kinds: set[str | None] = set()
        """The kinds of those values, apart from none. They may include those of removed items."""

    def cut(self, length: int) -> None:
        while len(self._keys) > length:
            self._positions[self._keys.pop()].pop()

    def complete(self, items: Sequence[Any]) -> None:
        for position in range(len(self._keys), len(items)):
            values = [_at(items[position], path) for path in self._paths]
            self._keys.append(key := key_of(values))
            self._positions[key].append(position)
            self.kinds.update(_KINDS.get(type(each)) for each in values if each is not None)

    def positions(self, key: Hashable) -> list[int]:
        return sorted([*self._positions.get(key, ()), *self._positions[None]])


class _Entry:
    def __init__(self, whole: Collection[Any], paths: tuple[Path, ...]) -> None:
        self.whole = whole
        """It keeps the `id` in `RECENT_INDEXES` from being used again."""
        self.items = whole if isinstance(whole, Sequence) else list(whole)
        self.paths = paths
        self.index: _Index | None = None

    def inherit(self, earlier: Iterable[_Entry]) -> bool:
        """Take over the index of an earlier version of the list. Return whether there is one."""
        for each in earlier:
            shared = common_start(each.items, self.items) if each.paths == self.paths else 0
            if shared > len(each.items) // 2:
                self.index, each.index = each.index, None
                if self.index is not None:
                    self.index.cut(shared)
                return True
        return False


def _indexed(whole: Collection[Any], paths: tuple[Path, ...]) -> _Entry:
    """Index a list at its second search, because a single one is faster without an index."""
    entry: _Entry | None = RECENT_INDEXES.pop((id(whole), paths), None)
    is_known = True
    if entry is None or len(entry.items) != len(whole):
        entry = _Entry(whole, paths)
        is_known = entry.inherit(list(RECENT_INDEXES.values())[::-1])
    if is_known:
        entry.index = entry.index or _Index(paths)
        entry.index.complete(entry.items)
    RECENT_INDEXES[id(whole), paths] = entry
    for oldest in list(RECENT_INDEXES)[:-_MOST_INDEXES]:
        RECENT_INDEXES.pop(oldest, None)
    return entry


def _required(part: Any, path: Path = ()) -> Iterator[tuple[Path, Any]]:
    """Yield the values that an item needs to match. A record asks only for its own fields."""
    if isinstance(part, Mapping) and not isinstance(part, Headers):
        for name, value in part.items():
            yield from _required(value, (*path, name))
    elif not isinstance(part, Range | Headers):
        yield path, part


def _narrowed(whole: Collection[Any], part: Any) -> tuple[Sequence[Any], list[int]] | None:
    """Return the items and the positions of the candidates, or None if no index helps."""
    required = dict(_required(part))
    if not required or (key := key_of(list(required.values()))) is None:
        return None
    entry = _indexed(whole, tuple(required))
    return None if entry.index is None else (entry.items, entry.index.positions(key))


def candidates(whole: Collection[Any], part: Any) -> Collection[Any]:
    """Return at least the items that equal a value, or that have all fields of a record."""
    found = _narrowed(whole, part)
    return whole if found is None else [found[0][at] for at in found[1]]


def first_candidate(items: Sequence[Any], part: Any) -> int:
    """Return a position before which no item equals a value."""
    found = _narrowed(items, part)
    return 0 if found is None else min(found[1], default=len(items))


def without_unequal(items: Sequence[Any], path: Path, value: Any) -> Sequence[Any]:
    """Leave out items whose field at a path can be compared with a value, and differs from it."""
    if type(value) not in _KINDS or (key := key_of([value])) is None:
        return items
    index = _indexed(items, (path,)).index
    if index is None or not index.kinds <= {_KINDS[type(value)]}:
        return items
    return [items[at] for at in index.positions(key)]
