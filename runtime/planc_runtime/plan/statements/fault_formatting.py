"""Formatting of a fault as it was applied: "slow links of n1 by 80ms +/- 20ms"."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.expressions.node_targets import Clients
lazy from planc_runtime.plan.statements.actions import Fault


@dataclass(frozen=True, eq=False, slots=True)
class _Names(Expr):
    names: Sequence[str]

    def describe(self) -> str:
        return ", ".join(self.names)


def applied_text(fault: Fault, sides: Sequence[Sequence[str]], amounts: Mapping[str, Any]) -> str:
    """Return a fault with the nodes and amounts that its expressions had, and without its times."""
    targets = tuple(_Names(side) if side else Clients() for side in sides)
    links = fault.links and replace(fault.links, first=targets[0], second=targets[-1])
    applied = replace(fault, targets=targets, links=links, params=amounts, seconds=None, every=None)
    return applied.describe()
