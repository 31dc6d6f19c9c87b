"""Facts about a scenario that the compiler knows, and that the runtime needs before it starts.

A module states them in a comment at each statement, as in `# facts: check, fault=crash`. One list
for the whole scenario would conflict whenever two branches each add a statement.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum

FACTS_COMMENT = "# facts: "
DELIVERY_LATENCY = "delivery latency"
VALUE_FIELD = "value"
"""The field of a call's result that holds what the operation returns."""
LATENCY_FIELD = "latency"
COMPUTED_LIMIT = 60.0
"""The seconds that stand for a limit on `delivery latency` that is not a literal."""

LOOKING_BACK = ("changed", "failed_over", "leader_changes")
"""The functions whose value depends on each change of a status or a role, and not just the last."""


class Feature(StrEnum):
    """A construct in a scenario, in the faults that it injects, or in the flows of its loads."""

    CHECK = "check"
    """An expectation other than a measure, or a step that must succeed, which a load may affect."""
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
    STATUS = "status"
    """An expression that may read the status of a node."""
    CHANGED = "changed"
    """A function of `LOOKING_BACK`."""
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
    WATCHED_MEASURE = "watched measure"
    """A measure, or the requests of a workload, in a line that is evaluated while a load runs."""
    STEP_LATENCY = "step latency"
    """The field `latency` of a result."""
    EXPECTS_ERRORS = "expects errors"
    """A bound that demands that every request fails, such as `error rate == 100%`."""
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
    failing: frozenset[str] = frozenset()
    """The requests of which a bound on the whole run demands that all fail. See `requests_key`."""
    delivery_limit: float = 0.0
    """Its greatest limit on `delivery latency` in seconds, which subscribers must wait for."""

    def demands_errors(self, workload: str, operation: str) -> bool:
        keys = (workload, operation), (workload, None), (None, operation)
        return any(requests_key(*each) in self.failing for each in keys)


def requests_key(workload: str | None, operation: str | None) -> str:
    """Name the requests of a measure, as in `traffic/write` or `*/write`."""
    return f"{workload or '*'}/{operation or '*'}"


_SETS = {
    "property": "properties",
    "measure": "measures",
    "fault": "faults",
    "workload": "workloads",
    "failing": "failing",
}
"""The field of `Facts` for each key of a comment. A feature has no key."""
_LIMIT = "delivery limit"


def comment_of(facts: Facts) -> str:
    """Return the comment that states some facts, or "" if there are none."""
    entries = sorted(feature.value for feature in facts.features)
    for key, field in _SETS.items():
        entries += [f"{key}={name}" for name in sorted(getattr(facts, field))]
    if facts.delivery_limit:
        entries.append(f"{_LIMIT}={facts.delivery_limit!r}")
    return FACTS_COMMENT + ", ".join(entries) if entries else ""


def facts_in(lines: Iterable[str]) -> Facts:
    """Return the facts that the comments among some lines of a module state together."""
    values: dict[str, set[str]] = {key: set() for key in ("", _LIMIT, *_SETS)}
    for line in map(str.strip, lines):
        if line.startswith(FACTS_COMMENT):
            for entry in line.removeprefix(FACTS_COMMENT).split(", "):
                key, _, value = entry.rpartition("=")
                values[key].add(value)
    return Facts(
        frozenset(map(Feature, values[""])),
        **{field: frozenset(values[key]) for key, field in _SETS.items()},
        delivery_limit=max(map(float, values[_LIMIT]), default=0.0),
    )
