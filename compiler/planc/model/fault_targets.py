"""The nodes on which the faults of a scenario can act, as far as the plan's text shows them."""

from collections.abc import Iterable

from planc.model.expressions import Apply, Expression, NodeReference, Reference
from planc.model.plan import Plan, Scenario
from planc.model.statements import FaultInjection
from planc.model.walk import walk_scenario
from planc_vocabulary.faults import BETWEEN_SIDES, FAULTS

CLIENTS = "clients"
"""The side of a link fault that has planc's own clients, unless the plan declares that name."""


def is_clients(target: Expression | None) -> bool:
    return isinstance(target, Apply) and target.function == CLIENTS


def fault_targets(plan: Plan, scenario: Scenario) -> dict[str, tuple[str, ...]]:
    """Return the targets of each kind of node or link fault, as `CLUSTER` or `CLUSTER.NODE`.

    A kind that can act on any node is left out. A link fault acts on both ends of its links.
    """
    found: dict[str, list[set[str] | None]] = {}
    for part in walk_scenario(plan, scenario):
        if isinstance(part, FaultInjection) and FAULTS[part.name].category in ("node", "link"):
            found.setdefault(part.name, []).append(_of_fault(part))
    merged = {kind: _union(found[kind]) for kind in sorted(found)}
    return {kind: tuple(sorted(names)) for kind, names in merged.items() if names}


def _of_fault(fault: FaultInjection) -> set[str] | None:
    if fault.links is not None and fault.links.b is not None:
        return _union(map(_of_target, (fault.links.a, fault.links.b)))
    if FAULTS[fault.name].category == "node" or fault.name in BETWEEN_SIDES:
        return _union(map(_of_target, fault.targets))
    return None


def _of_target(target: Expression) -> set[str] | None:
    if is_clients(target):
        return set()
    match target:
        case NodeReference():
            return {f"{target.cluster.name}.{target.name}"}
        case Reference(means="cluster"):
            return {target.name}
        case Apply(function="group" | "joined"):
            return _union(map(_of_target, target.arguments))
        case Apply(population=population) if population is not None:
            return _of_target(population)
    return None


def _union(parts: Iterable[set[str] | None]) -> set[str] | None:
    found: set[str] = set()
    for each in parts:
        if each is None:
            return None
        found |= each
    return found
