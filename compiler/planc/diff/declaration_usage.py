"""Whom a shared declaration reaches: every scenario that uses it, directly or through others."""

from __future__ import annotations

from planc import model as m
from planc.diff.change import ScenarioRef
from planc.diff.revisions import Revision


class DeclarationUsage:
    """The scenarios of one side by the keys of the declarations they use."""

    def __init__(self, side: Revision) -> None:
        self.side = side
        self._closures: dict[str, frozenset[str]] = {}
        self._users: dict[str, list[ScenarioRef]] = {}
        for plan in side.snapshot.plans.values():
            for scenario in plan.scenarios:
                keys: set[str] = set()
                for key in (*m.references(scenario), *scenario.clusters, *scenario.mocks):
                    keys |= self.closure(key)
                for key in keys:
                    self._users.setdefault(key, []).append(ScenarioRef(plan.path, scenario.name))

    def of(self, key: str) -> tuple[ScenarioRef, ...]:
        return tuple(self._users.get(key, ()))

    def closure(self, key: str) -> frozenset[str]:
        """Return a key and all that its declaration is made of."""
        if key not in self._closures:
            self._closures[key] = frozenset((key,))  # What leads back to itself adds nothing.
            found = {key}
            declaration = self.side.declarations.get(key)
            for each in m.references(declaration) if declaration else ():
                found |= self.closure(each)
            self._closures[key] = frozenset(found)
        return self._closures[key]
