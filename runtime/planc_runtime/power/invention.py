"""A violation that never happened, in a copy of the operations that it concerns."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from random import Random
from typing import Any

from planc_runtime.checkers.spans import Fault
from planc_runtime.history import Operation


@dataclass(frozen=True, slots=True)
class Invention:
    kind: str
    """What it is one of, in the plural: "stale reads"."""
    operations: Sequence[Operation]
    """What is judged: enough of the object concerned that a lawful history stays lawful."""
    certain: bool = True
    """Whether it breaks the property by its making. If not, it may be lawful, and counts only where
    it is noticed."""
    options: Mapping[str, Any] = field(default_factory=dict)
    """What the check must be told besides, where the operations alone do not say it."""


@dataclass(frozen=True, slots=True)
class Recorded:
    """What there is to invent from."""

    operations: Sequence[Operation]
    options: Mapping[str, Any]
    rng: Random

    def was_exposed(self, write: Operation) -> bool:
        """Say whether a fault came after a write began, or the run has no faults to blame."""
        faults = self.options.get("faults")
        return not faults or any(f.end is None or write.invoked <= _until(f) for f in faults)


def _until(fault: Fault) -> float:
    return fault.start if fault.restarts or fault.end is None else fault.end


Inventor = Callable[[Recorded], Iterator[Invention]]
"""Yields violations at random places, no place twice, until there is none left."""
