"""Analysis of the nodes whose polled status or role a line of a plan reads.

It evaluates only the names of nodes and clusters, because an evaluation can draw a random node or
use up a unique number. So it may name more nodes than the line reads, but never fewer.
"""

import contextlib
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import fields, is_dataclass
from types import NoneType
from typing import Any, NamedTuple

from planc_runtime.plan.declarations.entities import Cluster
from planc_runtime.plan.declarations.requests import Python
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.compound_expr import Call
from planc_runtime.plan.expressions.comprehensions import Comprehension, Item
from planc_runtime.plan.expressions.expr import Expr, Field, NamedValue, Var, subexpressions
from planc_runtime.plan.expressions.node_targets import ChangedNodes, InRole, NamedNode, OneNode
from planc_runtime.plan.functions.builtin_functions import CountBy, StatusOf
from planc_runtime.plan.statements.actions import Fault, Heal, Step
from planc_runtime.plan.statements.expectations import RunExpectation
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet, NodeView
from planc_runtime.plan.values.scope import Scope

_READERS = (InRole, CountBy, ChangedNodes, Python, Field, Call)
_SCALARS = (str, int, float, NoneType)


class StatusRead(NamedTuple):
    node: NodeView
    is_required: bool
    """True if the line has no value without this status. A role can be found among the others."""


def status_reads(thing: Any, scope: Scope) -> Iterator[StatusRead]:
    """Yield the reads of an expression, a step or a fault, or of a collection of them."""
    if isinstance(thing, Step | CallCondition) and not _may_read(thing):
        return
    match thing:
        case Fault() if _has(ChangedNodes, thing):
            return  # It waits for the poll that shows a change, which must not come before it.
        case InRole() | CountBy() | ChangedNodes() | Python():
            yield from (StatusRead(node, False) for node in named_nodes(thing, scope))
            yield from _unnamed_reads(thing, scope)
        case Expr() if _reads_status(thing):
            is_required = not _has(InRole, thing)
            yield from (StatusRead(node, is_required) for node in named_nodes(thing, scope))
            yield from _unnamed_reads(thing, scope)
        case Comprehension() if any(map(_reads_status, subexpressions(thing))):
            # An item may be any node that the loops name.
            yield from (StatusRead(node, False) for node in named_nodes(thing, scope))
            yield from _unnamed_reads(thing, scope)
            yield from status_reads(tuple(thing.parts()), scope)
        case NamedValue():
            # Its data may be large, and holds no expressions.
            yield from status_reads(tuple(thing.parts()), scope)
        case _:
            for part in parts_of(thing):
                yield from status_reads(part, scope)


def _may_read(thing: Any) -> bool:
    """Tell quickly that a step reads no status, which is true of most steps in a loop."""
    return any(isinstance(part, _READERS) for part in all_parts(thing))


def _unnamed_reads(expr: Expr, scope: Scope) -> Iterator[StatusRead]:
    """Yield every node if an expression gets its nodes from a string, which may be computed."""
    if any(_takes_names(each, scope) for each in subexpressions(expr)):
        yield from (StatusRead(node, False) for node in scope.system().nodes())


def _takes_names(expr: Expr, scope: Scope) -> bool:
    match expr:
        case NamedNode(name=name):
            return isinstance(name, Expr)
        case (
            StatusOf(owner=given)
            | InRole(cluster=given)
            | CountBy(cluster=given)
            | ChangedNodes(target=given)
            | Call(name="role", arguments=(given, *_))
        ):
            return not _has(Item, given) and not any(True for _ in named_nodes(given, scope))
    return False


def _reads_status(expr: Expr) -> bool:
    match expr:
        case Field(key=str("status" | "role") | NamedValue(known=str("status" | "role"))):
            return True
        case Field(owner=OneNode() | NamedNode() | NamedValue(known=NodeSet()), key=Expr() as key):
            return not isinstance(key, NamedValue)  # A computed name may be either of those.
        case Call(name="role"):
            return True
    return False


def _has(kind: type[Expr], thing: Any) -> bool:
    return any(isinstance(part, kind) for part in all_parts(thing))


def all_parts(thing: Any) -> Iterator[Any]:
    """Yield an expression, a step or a fault, and all that it consists of."""
    pending = [thing]
    while pending:
        yield (part := pending.pop())
        if not isinstance(part, _SCALARS):
            pending += reversed([*parts_of(part)])


def named_nodes(thing: Any, scope: Scope) -> Iterator[NodeView]:
    """Yield the nodes that an expression names, individually or as a cluster."""
    match thing:
        case NodeSet():
            yield from thing
        case OneNode() | NamedNode() | Cluster() | Var():
            with contextlib.suppress(Missing):
                yield from named_nodes(thing.value(scope), scope)
        case NamedValue():
            yield from named_nodes(thing.known, scope)
        case _:
            for part in parts_of(thing):
                yield from named_nodes(part, scope)


def parts_of(thing: Any) -> Iterable[Any]:
    match thing:
        case list() | tuple():
            return thing
        case CallCondition():
            return thing.step, thing.has
        case RunExpectation() if is_dataclass(thing):
            return [getattr(thing, each.name) for each in fields(thing)]
        case Expr():
            return thing.parts()
        case Step(kind="python"):
            return (Python(thing.arguments[0], thing.arguments[1:]),)
        case Step():
            return thing.arguments, thing.options
        case Fault(links=links, trigger=trigger):
            ends = (links.first, links.second) if links else ()
            subjects = (trigger.subject, trigger.peer) if trigger else ()
            return thing.targets, thing.params, thing.seconds, thing.every, ends, subjects
        case Heal():
            return (thing.target,)
        case Mapping():
            return thing.values()
    return ()
