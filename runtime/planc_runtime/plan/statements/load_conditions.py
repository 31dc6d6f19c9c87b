"""Analysis of how a condition depends on the requests of loads."""

from typing import Any

from planc_runtime.plan.expressions.compound_expr import Call
from planc_runtime.plan.expressions.expr import AsyncExpr, Expr, NamedValue, subexpressions
from planc_runtime.plan.expressions.loop_analysis import follows_from_parts
from planc_runtime.plan.statements.expectations import Measure, RequestsOf
from planc_runtime.plan.values.nodeset import NodeSet


def reads_only_requests(condition: Any) -> bool:
    """Return whether nothing but the requests of a load can change the value of a condition.

    Such a condition can still be evaluated after its block has healed its faults.
    """
    return all(map(_ignores_nodes, subexpressions(condition)))


def only_counts_requests(condition: Any) -> bool:
    """Return whether a condition reads the number of a load's requests, and none of their fields.

    A look at it then costs the same however many there are.
    """
    parts = list(subexpressions(condition))
    counts = (each for each in parts if isinstance(each, Call) and each.function is len)
    counted = sum(isinstance(each.arguments[0], RequestsOf) for each in counts)
    is_all = 0 < counted == sum(isinstance(each, RequestsOf) for each in parts)
    return is_all and not any(isinstance(each, AsyncExpr) for each in parts)


def _ignores_nodes(part: Expr) -> bool:
    match part:
        case Measure():
            return part.target is None and part.metric is None
        case NamedValue(known=NodeSet()):
            return False
    return isinstance(part, RequestsOf) or follows_from_parts(part)
