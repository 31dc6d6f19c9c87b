"""The units that a value can have, together with those of its items and its fields.

It lists only what is known. A string, a value of unknown origin and 0, which is the same in every
unit, have `NOTHING`, and so conflict with no other value.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from planc.source.span import Span

NUMBER = "number"
LARGE_NUMBER = "large number"
"""A literal above 1. Beside a measured share, it more likely lacks its `%` than means 500%."""
SHARE = "percent"
"""A share that planc has measured. Any other percentage is a number."""
SENT = "sent"
"""A value from the system or from the plan's Python, as are all its items and fields."""
_MAX_SIZE = 2000
"""A value with more different parts, which names can double in each line, is `summarised`."""
KEPT_LEVELS = 3
"""The levels of items and fields that a summary keeps apart, if it can."""


@dataclass(frozen=True, order=True, slots=True)
class Amount:
    unit: str
    """One of the names above, or the type of a quantity."""
    origin: Span | None = field(default=None, compare=False)
    is_summary: bool = False
    """Whether it may be the unit of the value or of any of its parts, at any depth."""


@dataclass(frozen=True)
class Amounts:
    own: tuple[Amount, ...] = ()
    """What the value itself can be, sorted, with each unit once."""
    items: tuple[Amounts, ...] = ()
    has_positions: bool = False
    """Whether `items` are in the order of the list. Otherwise any of them can be at any place."""
    has_lost_positions: bool = False
    """Whether the order is unknown only because the list is too long."""
    fields: tuple[tuple[str | None, Amounts], ...] = ()
    """None stands for the names that only a run knows."""
    beside: tuple[tuple[str | None, Amounts], ...] = ()
    """The fields of a response that are no part of its value, such as `latency`."""

    @cached_property
    def size(self) -> int:
        return 1 + sum(each.size for each in self._parts())

    @cached_property
    def summary(self) -> Amounts:
        """The value of which only is known which units occur anywhere in it."""
        own = (each if each.unit == SENT else replace(each, is_summary=True) for each in self.own)
        inner = (amount for each in self._parts() for amount in each.summary.own)
        return Amounts(tuple(sorted(dict.fromkeys((*own, *inner)))))

    def from_summaries(self) -> Amounts:
        """Return the own amounts that stand for parts which are no longer followed."""
        return Amounts(tuple(each for each in self.own if each.is_summary))

    def summarised(self, levels: int) -> Amounts:
        """Return it with a summary in place of each list and record below some levels."""
        if self.size == 1:
            return self
        if not levels:
            return self.summary
        items = tuple(each.summarised(levels - 1) for each in self.items)
        return replace(
            self,
            items=items if self.has_positions else tuple(dict.fromkeys(items)),
            fields=tuple((name, each.summarised(levels - 1)) for name, each in self.fields),
            beside=tuple((name, each.summarised(levels - 1)) for name, each in self.beside),
        )

    def _parts(self) -> tuple[Amounts, ...]:
        return (*self.items, *(each for _, each in (*self.fields, *self.beside)))

    def leaves(self) -> Iterator[Amount]:
        """Yield its own amounts and those of its items, for which a list or a range can stand."""
        yield from self.own
        for each in self.items:
            yield from each.leaves()

    def distinct_items(self) -> list[Amounts]:
        return list(dict.fromkeys((*self.items, *self._unlisted_parts()))) or [NOTHING]

    def item(self, position: int | None = None) -> Amounts:
        """Return the item at a position, or any item."""
        count = len(self.items)
        if self.has_positions and position is not None and -count <= position < count:
            return joined((self.items[position], *self._unlisted_parts()))
        return joined(self.distinct_items())

    def member(self, name: str | None = None) -> Amounts:
        """Return the field of a name, or any field. That of a list is a list."""
        if name is not None and name in (beside := dict(self.beside)):
            return beside[name]
        found = [each for own, each in self.fields if name is None or own in (name, None)]
        of_items = listed(each.member(name) for each in self.items if name is not None)
        return joined((*found, of_items, *self._unlisted_parts()))

    def _unlisted_parts(self) -> tuple[Amounts, ...]:
        inherited = tuple(each for each in self.own if each.unit == SENT or each.is_summary)
        return (Amounts(inherited),) if inherited else ()


NOTHING = Amounts()
FROM_SYSTEM = Amounts((Amount(SENT),))


def single(unit: str, origin: Span) -> Amounts:
    return Amounts((Amount(unit, origin),))


def listed(items: Iterable[Amounts]) -> Amounts:
    """Return a list whose order and length are unknown."""
    return _bounded(Amounts(items=tuple(dict.fromkeys(e for e in items if e != NOTHING))))


def in_order(items: Iterable[Amounts]) -> Amounts:
    """Return a list with exactly these items."""
    found = Amounts(items=tuple(items), has_positions=True)
    if found.size <= _MAX_SIZE:
        return found if found.items else NOTHING
    unordered = listed(found.items)
    return replace(unordered, has_lost_positions=bool(unordered.items))


def record(fields: Iterable[tuple[str | None, Amounts]]) -> Amounts:
    return _bounded(Amounts(fields=_joined_fields(fields)))


def response(value: Amounts, beside: Mapping[str | None, Amounts]) -> Amounts:
    return _bounded(replace(value, beside=tuple(beside.items())))


def joined(alternatives: Iterable[Amounts]) -> Amounts:
    """Return what a value can be if it is any one of some values."""
    values = [each for each in dict.fromkeys(alternatives) if each != NOTHING]
    if len(values) <= 1:
        return values[0] if values else NOTHING
    lists = [each for each in values if each.items]
    if all(e.has_positions for e in lists) and len({len(e.items) for e in lists}) == 1:
        items = in_order(map(joined, zip(*(each.items for each in lists), strict=True)))
    else:
        items = listed(item for each in lists for item in each.items)
    found = replace(
        items,
        own=tuple(sorted(dict.fromkeys(amount for e in (*values, items) for amount in e.own))),
        has_lost_positions=any(each.has_lost_positions for each in (*lists, items)),
        fields=_joined_fields(pair for each in values for pair in each.fields),
        beside=_joined_fields(pair for each in values for pair in each.beside),
    )
    return _bounded(found)


def _joined_fields(
    fields: Iterable[tuple[str | None, Amounts]],
) -> tuple[tuple[str | None, Amounts], ...]:
    by_name: dict[str | None, list[Amounts]] = {}
    for name, value in fields:
        by_name.setdefault(name, []).append(value)
    return tuple((name, joined(values)) for name, values in by_name.items())


def _bounded(value: Amounts) -> Amounts:
    if value.size > _MAX_SIZE:
        value = value.summarised(KEPT_LEVELS)
    return value if value.size <= _MAX_SIZE else value.summary
