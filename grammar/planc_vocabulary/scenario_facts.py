"""Facts about a scenario that the compiler knows, and that the runtime needs before it starts."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum


class Feature(StrEnum):
    """A construct in a scenario, in the faults that it injects, or in the flows of its loads."""

    CHECK = "check"
    """An expectation other than a measure, or a step that must succeed."""
    DURABILITY = "durability"
    """`no acknowledged write is lost`, or `some acknowledged write is lost`."""
    APPEARS = "appears"
    AGREES = "agrees"
    FIND_LARGEST = "find largest"


@dataclass(frozen=True, slots=True)
class Facts:
    """An added statement only ever adds to these sets."""

    features: frozenset[Feature] = frozenset()
    properties: frozenset[str] = frozenset()
    """The properties of histories that it checks, such as "linearizable"."""
    measures: frozenset[str] = frozenset()
    """The keys of `MEASURES` that it refers to."""
    faults: frozenset[str] = frozenset()
    """The keys of `FAULTS` that it injects."""
    workloads: frozenset[str] = frozenset()
    """The names of the workloads that it runs."""
    delivery_limit: float = 0.0
    """Its greatest limit on `delivery latency` in seconds, which subscribers must wait for."""
