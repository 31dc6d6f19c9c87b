"""The rule that decides whether a value of the wrong type is the plan's mistake or the system's.

It is the system's if the system has chosen that type. Each form of expression registers its own
rule with `source_of`. A form without one has a type that the plan chooses, so a doubt makes a check
inconclusive, and never fails it.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from enum import Enum, IntEnum, auto
from functools import singledispatch
from typing import Any

from planc_runtime.plan.values.comparisons import InvalidComparison, equal, type_name
from planc_runtime.plan.values.evaluation_errors import Incomparable, WrongData, WrongType
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_sets import ValueSet

BODIES = frozenset({"json", "value", "reply", "rows", "message", "messages", "error_details"})
"""The fields of an exchange whose types the system chooses."""
OF_EXCHANGES = frozenset(
    {"code", "status", "headers", "text", "latency", "outcome", "error"}
    | {"exit", "output", "errors", "changed"}
)


class Source(IntEnum):
    """Who has chosen the type of a value, and those of its items."""

    PLAN = auto()
    """The plan or planc, as for a literal, a count or an HTTP status."""
    EXCHANGE = auto()
    """It is planc's record of a request or a response, in which only the body is the system's."""
    RESULT = auto()
    """It is the result of a call: the system's value, with the fields of an exchange."""
    SYSTEM = auto()


class Other(Enum):
    """The places of a `Built` whose position or name is not known."""

    ITEMS = auto()
    FIELDS = auto()


@dataclass(frozen=True, slots=True)
class Built:
    """A list or a record that the plan has built, and in which each part keeps its own origin."""

    parts: Mapping[str | int | Other, Origin]


type Origin = Source | Built


@singledispatch
def source_of(part: Any, scope: Scope) -> Origin:
    """Return who has chosen the type of a value."""
    # An empty literal must not make the plan the source of the items that are added to it.
    return Built({}) if type(part) in (list, dict) and not part else Source.PLAN


def built(parts: Mapping[Any, Origin]) -> Origin:
    is_plain = parts and all(each is Source.PLAN for each in parts.values())
    return Source.PLAN if is_plain else Built(parts)


def list_of(item: Origin) -> Origin:
    return built({Other.ITEMS: item})


def in_common(origins: Iterable[Origin]) -> Origin:
    """Return the origin of a value that may be any of several. A doubt leaves it to the plan."""
    distinct = list({id(each): each for each in origins}.values())
    containers = [each for each in distinct if isinstance(each, Built)]
    if len(distinct) <= 1 or not containers:
        return min(distinct, default=Source.PLAN)  # type: ignore[type-var]
    if Source.PLAN in distinct:
        return Source.PLAN
    places = dict.fromkeys(place for each in containers for place in each.parts)
    return built({place: in_common(_at_place(distinct, place)) for place in places})


def _at_place(origins: Iterable[Origin], place: str | int | Other) -> Iterator[Origin]:
    """Yield what each of some containers has at a place."""
    for each in origins:
        if isinstance(each, Source):
            yield origin_of_field(each, place) if isinstance(place, str) else each
        elif place in each.parts:
            yield each.parts[place]
        else:
            is_item = _is_item(place)
            unknown = Other.ITEMS if is_item else Other.FIELDS
            yield from (
                part
                for own, part in each.parts.items()
                if _is_item(own) is is_item and unknown in (own, place)
            )


def _is_item(place: object) -> bool:
    return isinstance(place, int) or place is Other.ITEMS


def origins_of_items(origin: Origin, position: int | None = None) -> list[Origin]:
    """Return the possible origins of the item at a position, or of any item."""
    return list(_at_place((origin,), Other.ITEMS if position is None or position < 0 else position))


def origin_of_item(origin: Origin, position: int | None = None) -> Origin:
    return in_common(origins_of_items(origin, position))


def origin_of_field(origin: Origin, name: str | None = None) -> Origin:
    """Return the origin of the field with a name, or of any field. That of a list is a list."""
    if isinstance(origin, Built):
        if fields := list(_at_place((origin,), Other.FIELDS if name is None else name)):
            return in_common(fields)
        items = {place: each for place, each in origin.parts.items() if _is_item(place)}
        return built({place: origin_of_field(each, name) for place, each in items.items()})
    if origin is Source.EXCHANGE and name != "requests":  # Those of a mock are exchanges too.
        return Source.SYSTEM if name in BODIES else Source.PLAN
    if origin is Source.RESULT:
        return Source.PLAN if name in OF_EXCHANGES else Source.SYSTEM
    return origin


def origin_of_part(origin: Origin, key: Any) -> Origin:
    """Return the origin of `x[key]`, where the key may be an expression."""
    if isinstance(key, str):
        return origin_of_field(origin, key)
    if isinstance(key, int) or isinstance(origin, Source):
        return origin_of_item(origin, key if isinstance(key, int) else None)
    return in_common(origin.parts.values())


def with_part(origin: Origin, keys: list[Any], value: Origin) -> Origin:
    """Return the origin of a copy in which the part at some keys is another value."""
    if not keys:
        return value
    key, *others = keys
    parts = dict(origin.parts) if isinstance(origin, Built) else dict.fromkeys(Other, origin)
    new = with_part(origin_of_part(origin, key), others, value)
    if isinstance(key, str) or (isinstance(key, int) and key >= 0):
        return built({**parts, key: new})
    known = {place: in_common((each, new)) for place, each in parts.items()}
    return built(known if any(map(_is_item, parts)) else {Other.FIELDS: new, **known})


def highest_source(origin: Origin) -> Source:
    if isinstance(origin, Source):
        return origin
    return max(map(highest_source, origin.parts.values()), default=Source.PLAN)


def type_error(message: str, scope: Scope, *operands: tuple[Any, Any]) -> Incomparable:
    """Return the error for some operands, each of which is an expression and its value."""
    return _blamed(message, [(source_of(each, scope), value) for each, value in operands])


def _blamed(message: str, operands: list[tuple[Origin, Any]]) -> Incomparable:
    # The type of a list or a record itself is the plan's if the plan or planc has built it.
    are_alike = len(operands) > 1 and len({type_name(value) for _, value in operands}) == 1
    is_sent = any(
        highest_source(origin) >= Source.RESULT
        and (are_alike or not (isinstance(origin, Built) or isinstance(value, Each)))
        for origin, value in operands
    )
    return (WrongData if is_sent else WrongType)(message)


def comparison_error(
    message: str, scope: Scope, left: tuple[Any, Any], right: tuple[Any, Any]
) -> Incomparable:
    """Like `type_error` for `==` and `<`, but for the innermost parts whose types differ."""
    sides = [(source_of(each, scope), value) for each, value in (left, right)]
    while (key := _place_of_mismatch(sides[0][1], sides[1][1])) is not None:
        sides = [(_inside(origin, key), value[key]) for origin, value in sides]
    # No system can send a range, a set or a node.
    if any(type(value) in (Range, NodeSet, ValueSet) for _, value in sides):
        return WrongType(message)
    return _blamed(message, sides)


def _inside(origin: Origin, key: str | int) -> Origin:
    """A comparison sees only the value of a result, which has no fields of an exchange."""
    return Source.SYSTEM if origin is Source.RESULT else origin_of_part(origin, key)


def _place_of_mismatch(left: Any, right: Any) -> str | int | None:
    keys: Iterable[Any] = ()
    if isinstance(left, Mapping) and isinstance(right, Mapping):
        keys = (name for name in left if name in right)
    elif all(isinstance(e, list | tuple) and not isinstance(e, ValueSet) for e in (left, right)):
        keys = range(min(len(left), len(right)))
    for key in keys:
        try:
            equal(left[key], right[key])
        except InvalidComparison:
            return key  # type: ignore[no-any-return]
    return None
