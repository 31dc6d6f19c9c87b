"""Facts about a scenario that the compiler knows, and that the runtime needs before it starts."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

DELIVERY_LATENCY = "delivery latency"
LATENCY_FIELD = "latency"
COMPUTED_LIMIT = 60.0
"""The seconds that stand for a limit on `delivery latency` that is not a literal."""


class Feature(StrEnum):
    """A construct in a scenario, in the faults that it injects, or in the flows of its loads."""

    CHECK = "check"
    """An expectation other than a measure, or a step that must succeed."""
    DURABILITY = "durability"
    """`no acknowledged write is lost`, or `some acknowledged write is lost`."""
    APPEARS = "appears"
    AGREES = "agrees"
    FIND_LARGEST = "find largest"
    EXPECTATION = "expectation"
    """`expect`, `eventually`, `stays`, `always`, `never`, `explore` or `play`, on anything."""
    HISTORY = "history"
    """`history`, with a property or as a value."""
    PYTHON = "python"
    """A call of a user's function."""
    OWN_CLUSTER = "own cluster"
    """A cluster that is declared in the scenario."""
    ON_PORT = "on port"
    """A fault that is limited to one port."""
    AT_STEP = "at step"
    """A fault that an I/O step triggers."""
    OVERLAPS = "overlaps"
    """`explore together`."""
    AIMED_LOAD = "aimed load"
    """A function that steers the loads, such as `writes_held`."""
    STEP_LATENCY = "step latency"
    """The field `latency` of a result."""
    HOST_PROGRAM = "host program"
    """A test command, a client over exec or an `exec` without a node, which run in the project."""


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
