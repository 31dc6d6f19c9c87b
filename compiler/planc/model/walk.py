"""Functions that traverse the nodes of a plan's semantic model."""

from collections.abc import Iterator
from typing import Any

from planc.model.base import Part
from planc.model.base import walk as walk
from planc.model.declarations import Service
from planc.model.expressions import Reference
from planc.model.plan import Plan, Scenario
from planc.model.statements import FaultUse, Version


def walk_scenario(plan: Plan, scenario: Part) -> Iterator[Part]:
    """Yield every node of a scenario or a statement, and of the named blocks that it uses."""
    seen: set[str] = set()
    pending: list[Part] = [scenario]
    while pending:
        for item in walk(pending.pop()):
            yield item
            if isinstance(item, FaultUse) and item.key not in seen:
                seen.add(item.key)
                pending.append(plan.declaration(item.key))


def references(part: Any) -> Iterator[str]:
    """Yield the keys of the declarations that a model node refers to, in order."""
    for item in walk(part):
        if isinstance(item, Reference | FaultUse) and item.key:
            yield item.key


def upgraded_services(plan: Plan, scenario: Scenario) -> list[Service]:
    """Return the services to which a scenario upgrades nodes."""
    versions = (each for each in walk_scenario(plan, scenario) if isinstance(each, Version))
    found = (plan.find(each.service.key) for each in versions if each.service)
    return [each for each in found if isinstance(each, Service)]
