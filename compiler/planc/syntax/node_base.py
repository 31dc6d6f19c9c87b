"""Base class of syntax nodes: immutable, slotted, and compared by content regardless of location.

`@dataclass(frozen=True, slots=True)` compiles six functions per class at import time, which for a
hundred classes takes longer than parsing a plan. This base class compiles only the initializer, and
only when the first instance is created.
"""

from annotationlib import Format, call_annotate_function, get_annotate_from_class_namespace
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, ClassVar, dataclass_transform, get_origin

from planc.source.span import Span


def _first_initialization(node: Any, /, *arguments: Any, **named: Any) -> None:
    kind = type(node)
    kind.__init__ = _initializer(kind)
    kind.__init__(node, *arguments, **named)


@dataclass_transform(frozen_default=True)
class NodeType(type):
    """Metaclass that derives slots, `__match_args__` and defaults from the annotations."""

    def __new__(mcs, name: str, bases: tuple[type, ...], namespace: dict[str, Any]) -> NodeType:
        annotate = get_annotate_from_class_namespace(namespace)
        annotations = call_annotate_function(annotate, Format.FORWARDREF) if annotate else {}
        own_fields = tuple(
            field_name
            for field_name, kind in annotations.items()
            if get_origin(kind) is not ClassVar
        )
        defaults = {
            field_name: namespace.pop(field_name)
            for field_name in own_fields
            if field_name in namespace
        }
        namespace["__slots__"] = own_fields
        inherited = bases[0] if bases else None
        namespace["__match_args__"] = (*getattr(inherited, "__match_args__", ()), *own_fields)
        namespace["_defaults"] = {**getattr(inherited, "_defaults", {}), **defaults}
        # A subclass must not inherit the initializer that was compiled for the fields of its base.
        namespace["__init__"] = _first_initialization
        return super().__new__(mcs, name, bases, namespace)


class Node(metaclass=NodeType):
    """A syntax node with its source span."""

    span: Span

    _not_compared: ClassVar[frozenset[str]] = frozenset({"span"})
    """Fields that equality and hashing ignore."""

    if TYPE_CHECKING:
        __match_args__: ClassVar[tuple[str, ...]]
        __slots__: ClassVar[tuple[str, ...]]
        _defaults: ClassVar[dict[str, Any]]

    def _content(self) -> tuple[Any, ...]:
        return tuple(
            getattr(self, field_name)
            for field_name in self.__match_args__
            if field_name not in self._not_compared
        )

    def __eq__(self, other: object) -> bool:
        if type(self) is not type(other) or not isinstance(other, Node):
            return NotImplemented
        return self._content() == other._content()

    def __hash__(self) -> int:
        return hash((type(self), self._content()))

    def __repr__(self) -> str:
        field_names = [
            field_name for field_name in self.__match_args__ if field_name not in self._not_compared
        ]
        arguments_text = ", ".join(
            f"{field_name}={getattr(self, field_name)!r}" for field_name in field_names
        )
        return f"{type(self).__name__}({arguments_text})"

    def __setattr__(self, name: str, value: Any) -> None:
        raise AttributeError(f"syntax nodes are immutable: {name}")

    def __delattr__(self, name: str) -> None:
        raise AttributeError(f"syntax nodes are immutable: {name}")

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), tuple(getattr(self, field_name) for field_name in self.__match_args__)


def _initializer(kind: type[Node]) -> Callable[..., None]:
    """Compile `def __init__(self, span, value, unit): ...` for one node class."""
    scope: dict[str, Any] = {}
    parameters = ["self"]
    lines = []
    for field_name in kind.__match_args__:
        scope[f"_set_{field_name}"] = getattr(kind, field_name).__set__
        lines.append(f"    _set_{field_name}(self, {field_name})")
        if field_name in kind._defaults:
            scope[f"_default_{field_name}"] = kind._defaults[field_name]
            parameters.append(f"{field_name}=_default_{field_name}")
        else:
            parameters.append(field_name)
    exec(f"def __init__({', '.join(parameters)}):\n" + "\n".join(lines), scope)
    initializer: Callable[..., None] = scope["__init__"]
    return initializer
