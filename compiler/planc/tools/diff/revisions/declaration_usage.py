"""Index of the scenarios that use each declaration, directly or indirectly."""

from collections.abc import Iterator

from planc import model as m
from planc.tools.diff.change import ScenarioRef
from planc.tools.diff.revisions.revision_snapshot import Revision


class DeclarationUsage:
    """The scenarios of one revision, by the keys of the declarations that they use."""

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

    def owners(self) -> Iterator[tuple[m.Item, tuple[ScenarioRef, ...]]]:
        """Yield each declaration and each scenario, with the scenarios that depend on it."""
        for key, declared in self.side.declarations.items():
            yield declared, self.of(key)
        for plan in self.side.snapshot.plans.values():
            for scenario in plan.scenarios:
                yield scenario, (ScenarioRef(plan.path, scenario.name),)

    def closure(self, key: str) -> frozenset[str]:
        """Return a key and the keys of all declarations that it depends on."""
        if key not in self._closures:
            self._closures[key] = frozenset((key,))  # This ends cycles.
            found = {key}
            declaration = self.side.declarations.get(key)
            if declaration:
                for each in m.references(declaration):
                    found |= self.closure(each)
            self._closures[key] = frozenset(found)
        return self._closures[key]
