"""The `after scenario` of a base scenario, which each trial runs for the steps that it has."""

from collections.abc import Iterable
from dataclasses import dataclass

from planc.hunt.plans.syntax_node_helpers import GENERATED, names_in
from planc.syntax import nodes as n
from planc.syntax.variables import defined_names


@dataclass(frozen=True)
class CleanUp:
    statements: tuple[n.Statement, ...]
    variables: frozenset[str]
    """The names that the whole scenario defines."""

    def after(self, steps: Iterable[object]) -> list[n.AfterScenario]:
        """Return the block, if any of its statements needs only the variables of some steps."""
        missing, kept = self.variables - _defined_by(steps), []
        for statement in self.statements:
            if missing.isdisjoint(names_in(statement)):
                kept.append(statement)
            else:
                missing |= _defined_by([statement])
        return [n.AfterScenario(GENERATED, tuple(kept))] if kept else []


def clean_up_of(scenario: n.Scenario) -> CleanUp | None:
    block = next((each for each in scenario.body if isinstance(each, n.AfterScenario)), None)
    return None if block is None else CleanUp(block.body, _defined_by(scenario.body))


def _defined_by(statements: Iterable[object]) -> frozenset[str]:
    return frozenset(name for each in statements for name in defined_names(each))
