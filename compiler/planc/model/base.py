"""Base classes of model nodes, which are immutable, JSON-serializable and located in the source.

Every compilation creates thousands of nodes, but nodes are rarely read from JSON. They are
therefore plain classes whose field types only the type checker verifies. pydantic is used only to
write a model as JSON or to validate JSON.
"""

from collections.abc import Iterator
from typing import Any, ClassVar, Self, dataclass_transform, get_origin
lazy from dataclasses import dataclass

lazy from pydantic import TypeAdapter

from planc.source.span import Span

_JSON_KEYS = {"capability": "ability", "capabilities": "abilities"}
"""The stored keys that differ from the names of their fields."""
_MISSING = sentinel("_MISSING")
_NODE_CLASSES: list[type[Part]] = []
_FIELDS: dict[type[Part], tuple[tuple[str, Any], ...]] = {}
_ADAPTERS: dict[type[Part], Any] = {}


@dataclass_transform(kw_only_default=True, frozen_default=True)
class Part:
    """An immutable model node. Missing and unknown fields are rejected; types are not checked.

    In JSON, a node is an object and a span is a list.
    """

    __pydantic_config__: ClassVar[dict[str, Any]] = {
        "extra": "forbid",
        "alias_generator": lambda name: _JSON_KEYS.get(name, name),
    }

    def __init_subclass__(cls) -> None:
        _NODE_CLASSES.append(cls)

    def __init__(self, **given: Any) -> None:
        values = self.__dict__
        for name, default in fields(type(self)):
            values[name] = given.pop(name, default)
            if values[name] is _MISSING:
                raise TypeError(f"{type(self).__name__} needs `{name}`")
        if given:
            raise TypeError(f"{type(self).__name__} has no {', '.join(given)}")

    def __setattr__(self, name: str, value: object) -> None:
        raise AttributeError(f"{type(self).__name__} is frozen: `{name}` cannot be assigned")

    def __eq__(self, other: object) -> bool:
        return type(self) is type(other) and self.__dict__ == other.__dict__

    def __hash__(self) -> int:
        # Equal nodes have equal spans, and the other fields may be whole trees.
        return hash((type(self), self.__dict__.get("span")))

    def __repr__(self) -> str:
        inner = (f"{n}={value!r}" for n, value in self.__dict__.items() if n != "span")
        return f"{type(self).__name__}({', '.join(inner)})"

    def changed(self, **values: Any) -> Self:
        """Return a copy in which the given fields are replaced."""
        return type(self)(**{**self.__dict__, **values})

    def to_json(self) -> str:
        """Serialize the node and its children."""
        return str(_adapter(type(self)).dump_json(self, by_alias=True), "utf-8")

    @classmethod
    def from_json(cls, text: str | bytes) -> Self:
        """Parse the output of `to_json`. Raises pydantic's ValidationError for invalid input."""
        result: Self = _adapter(cls).validate_json(text)
        return result


def fields(kind: type[Part]) -> tuple[tuple[str, Any], ...]:
    """Return the names of a class's fields with their defaults, all of which are immutable."""
    if kind not in _FIELDS:
        result: dict[str, Any] = {}
        for base in reversed(kind.__mro__):
            for name, annotation in getattr(base, "__annotations__", {}).items():
                if get_origin(annotation) is not ClassVar:
                    result[name] = base.__dict__.get(name, result.get(name, _MISSING))
        _FIELDS[kind] = tuple(result.items())
    return _FIELDS[kind]


def walk(part: Any) -> Iterator[Part]:
    """Yield `part` and its descendants in pre-order, following the order of the fields."""
    pending = [part]
    while pending:
        current = pending.pop()
        if isinstance(current, Part):
            yield current
            pending.extend(reversed(current.__dict__.values()))
        elif type(current) is tuple:
            pending.extend(reversed(current))


def _adapter(kind: type[Part]) -> Any:
    """Return a pydantic adapter, after turning all node classes into dataclasses for it."""
    if kind not in _ADAPTERS:
        for each in _NODE_CLASSES:
            if "__dataclass_fields__" not in each.__dict__:
                dataclass(init=False, repr=False, eq=False, kw_only=True)(each)
        _ADAPTERS[kind] = TypeAdapter(kind)
    return _ADAPTERS[kind]


class Item(Part):
    """A model node with a source location in a plan or a library."""

    span: Span


class Markable(Item):
    """A statement whose check `xfail` can mark as a known bug."""

    xfail: str = ""
    """The reason of the mark, or an empty string."""
