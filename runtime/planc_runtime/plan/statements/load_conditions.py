"""The test of whether a condition reads only the requests of loads.

Such a condition can still be evaluated after its block has healed its faults.
"""

from typing import Any

from planc_runtime.plan.expressions.expr import Expr, NamedValue, subexpressions
from planc_runtime.plan.expressions.loop_analysis import follows_from_parts
from planc_runtime.plan.statements.expectations import Measure, RequestsOf
from planc_runtime.plan.values.nodeset import NodeSet


def reads_only_requests(condition: Any) -> bool:
    """Return whether nothing but the requests of a load can change the value of a condition."""
    return all(map(_ignores_nodes, subexpressions(condition)))


def _ignores_nodes(part: Expr) -> bool:
    match part:
        case Measure():
            return part.target is None and part.metric is None
        case NamedValue(known=NodeSet()):
            return False
    return isinstance(part, RequestsOf) or follows_from_parts(part)
