"""A drawn operation, and the interface of the rules that adjust it before it is sent."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from planc_runtime.history.columns import Said
from planc_runtime.interfaces.client import Reply
from planc_vocabulary import Meaning


@dataclass(frozen=True, slots=True)
class Kind:
    """What is the same of all operations of one name."""

    name: str
    meaning: Meaning
    said: Said
    """What the history says of it; its meaning only where that does not follow from the rest."""
    arguments: Callable[[int], tuple[Any, ...]]
    """Draws those of the next one, by its process."""


Drawn = tuple[Kind, tuple[Any, ...]]
"""The next operation and its arguments."""

Substitute = Callable[[str, Any, int], Drawn]
"""Draws an operation of the mix by its verb, for a given key and process."""


class Rule:
    """Adjusts drawn operations by what earlier responses showed. It draws no random numbers."""

    def adjust(self, drawn: Drawn, process: int) -> Drawn:
        """Return the operation to send instead of the drawn one."""
        return drawn

    def ended(self, drawn: Drawn, process: int, reply: Reply) -> None:
        """Record the response to an operation that `adjust` returned."""

    def replaced(self, process: int, successor: int) -> None:
        """Record that a client continues as a new process after an unknown outcome."""


def key_of(drawn: Drawn) -> Any:
    """Return the key of an operation, or None if it has none."""
    place = drawn[0].meaning.key
    return None if place is None else drawn[1][place]


def with_key(drawn: Drawn, key: Any) -> Drawn:
    """Return the same operation on another key."""
    kind, args = drawn
    pairs = zip(kind.meaning.roles, args, strict=True)
    return kind, tuple(key if role in ("key", "part") else arg for role, arg in pairs)
