"""Coverage metric for `planc hunt`, which records the faults that hit each node role and the
cluster states that were observed.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.results.events import Event, FaultEvent, StatusEvent
from planc_vocabulary.spellings import name_of

NO_ROLE = "in no role"
"""The role of a node that has none. Corpora store this value, and the text of each state."""


@dataclass
class StateCoverage:
    """The coverage of one run, or the sum over many runs."""

    injections: Counter[tuple[str, str]] = field(default_factory=Counter)
    """The number of injections by fault kind and role of the target node."""
    roles: Counter[str] = field(default_factory=Counter)
    """The number of runs in which a node was observed in each role."""
    states: set[str] = field(default_factory=set)
    """Each state consists of the roles of all nodes, plus either the active faults or the status
    fields in which the nodes differed when a role changed."""

    def add(self, other: StateCoverage) -> None:
        self.injections += other.injections
        self.roles += other.roles
        self.states |= other.states

    def describe_gaps(
        self, kinds_by_role: Mapping[str, frozenset[str]], only_node: str = ""
    ) -> Iterator[str]:
        """Yield the roles that were never observed, and the faults that never hit each role.

        `only_node` names the node of a cluster of one, which cannot be expected in every role.
        """
        if only_node:
            hit = {kind for kind, role in self.injections if role in kinds_by_role}
            if missed := sorted(frozenset().union(*kinds_by_role.values()) - hit):
                yield f"{only_node} was not hit by {', '.join(map(name_of, missed))}"
            return
        for role, kinds in kinds_by_role.items():
            if not self.roles[role]:
                yield f"no node had the role {role}"
            elif missed := sorted(kind for kind in kinds if not self.injections[kind, role]):
                yield f"no {role} was hit by {', '.join(map(name_of, missed))}"


def measure_coverage(events: Iterable[Event]) -> StateCoverage:
    coverage = StateCoverage()
    roles: dict[str, str] = {}
    values: dict[str, dict[str, Any]] = defaultdict(dict)
    active: dict[str, str] = {}
    for event in events:
        match event:
            case StatusEvent(node=node, fields=status):
                if isinstance(status, dict):
                    for name, value in status.items():
                        values[name][node] = value
                role = str(event.role or NO_ROLE)
                if status is not None and roles.get(node) != role:
                    roles[node], coverage.roles[role] = role, 1
                    differing = (k for k, v in values.items() if len(set(map(str, v.values()))) > 1)
                    coverage.states.add(
                        " ".join([*sorted(roles.values()), "differ in", *differing])
                    )
            case FaultEvent(phase="start", fault_kind=kind, targets=[_, *_] as targets):
                coverage.injections.update((kind, roles.get(node, NO_ROLE)) for node in targets)
                active[event.id] = kind
                coverage.states.add(
                    " ".join([*sorted(roles.values()), "under", *sorted(active.values())])
                )
            case FaultEvent(phase="end"):
                active.pop(event.id, None)
    return coverage
