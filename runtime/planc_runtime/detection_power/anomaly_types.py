"""Data types for the input and output of the generators that inject anomalies into a history."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from random import Random
from typing import Any

from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.history import Operation


@dataclass(frozen=True, slots=True)
class InjectedAnomaly:
    kind: str
    """The kind of anomaly in the plural, such as "stale reads". It is a stored key."""
    operations: Sequence[Operation]
    """The operations to check: enough of the object's history that a valid one would stay valid."""
    certain: bool = True
    """Whether it violates the property by construction. If not, it counts only when it is
    detected.
    """
    options: Mapping[str, Any] = field(default_factory=dict)
    """Additional checker options, for facts that the operations alone do not imply."""


@dataclass(frozen=True, slots=True)
class RecordedRun:
    """The recorded operations, checker options and random source that the generators use."""

    operations: Sequence[Operation]
    options: Mapping[str, Any]
    rng: Random

    def was_exposed(self, write: Operation) -> bool:
        """Return whether a fault could have lost a write. It is always true in a run without
        faults.
        """
        faults = self.options.get("faults")
        return not faults or any(f.end is None or write.invoked <= _until(f) for f in faults)


def _until(fault: Fault) -> float:
    return fault.start if fault.restarts or fault.end is None else fault.end


AnomalyGenerator = Callable[[RecordedRun], Iterator[InjectedAnomaly]]
"""A generator that yields anomalies at random positions, each position once, until none remains."""
