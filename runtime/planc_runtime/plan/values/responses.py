"""Lists and records that hold responses.

A response stands for the value that its operation returns, and has fields such as `code` beside it.
Such a container therefore has the plain values, which every function can use, and keeps the
responses for those who take an item out again.
"""

from collections.abc import Iterable, Mapping
from typing import Any, NoReturn

from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import Each


class Response:
    """The base of a call's result."""

    __slots__ = ()

    def as_item(self) -> Any:
        """Return what stands for it in a list or a record."""
        raise NotImplementedError


class NoValue:
    """The item for a call that has failed. It can be counted, but equals nothing."""

    def __init__(self, reason: Missing) -> None:
        self._message = reason.message

    def _refuse(self, *_: object) -> NoReturn:
        raise Missing(self._message)

    __eq__ = __lt__ = __gt__ = __bool__ = __reduce__ = _refuse
    __hash__ = object.__hash__

    def __repr__(self) -> str:
        return f"({self._message})"


class Holding:
    """The base of these containers."""

    held: Any
    """A plain container of the same shape, with each response in place of its value."""

    def __reduce__(self) -> tuple[type, tuple[Any]]:
        """A plan's Python gets only the values."""
        kind: Any = dict if isinstance(self, dict) else list
        return kind, (kind(self),)


class _HoldingList(Holding, list[Any]):
    pass


class _HoldingEach(Holding, Each):
    pass


class _HoldingRecord(Holding, dict[Any, Any]):
    pass


def _item(each: Any) -> Any:
    return each.as_item() if isinstance(each, Response) else each


def _has_response(items: Iterable[Any]) -> bool:
    return any(issubclass(kind, Response) for kind in set(map(type, items)))


def holding(items: Any) -> Any:
    """Return the value for a list or a record among whose items there may be responses."""
    found: Holding
    if isinstance(items, Mapping) and _has_response(items.values()):
        found = _HoldingRecord({name: _item(each) for name, each in items.items()})
    elif isinstance(items, list) and _has_response(items):
        found = (_HoldingEach if isinstance(items, Each) else _HoldingList)(map(_item, items))
    else:
        return items
    found.held = items
    return found


def opened(value: Any) -> Any:
    """Return a list or a record with its responses, for code that passes them to `holding`."""
    return value.held if isinstance(value, Holding) else value
