"""The address of a request that has only a path, as in `http GET "/health" on n1`."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from planc_runtime.plan.expressions.compound_expr import PathAddress
from planc_runtime.plan.expressions.expr import Expr, describe, value_of
from planc_runtime.plan.expressions.node_targets import joined, nodes_of, running, two_readings
from planc_runtime.plan.functions.builtin_functions import first, url
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.scope import Scope


@dataclass(frozen=True, eq=False, slots=True)
class _Address(PathAddress):
    target: Any
    url: Expr

    def value(self, scope: Scope) -> Any:
        found = self.url.value(scope)
        if isinstance(found, Each) and found[1:]:
            nodes = value_of(self.target, scope)
            if not (isinstance(nodes, NodeSet) and nodes.means_each):
                raise two_readings(self.target, nodes)
        return found

    def describe(self) -> str:
        return describe(self.target)

    def parts(self) -> Iterable[Expr]:
        return (self.url,)


def address(target: Any, port: Any = None, *, of_cluster: bool = False) -> Expr:
    """Return the scheme, host and port for a path. A cluster gives its first running node.

    If all its nodes are down, the request must still be sent, and fail.
    """
    nodes = first(joined(running(target), nodes_of(target))) if of_cluster else target
    return _Address(target, url(nodes, port))
