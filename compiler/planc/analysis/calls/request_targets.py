"""The rule that a request goes to one node, unless `all of` or `each of` sends it to every node.

A cluster after `on` means one of its nodes. A list reads as each of them, and is therefore refused,
so that the same nodes never have two meanings.
"""

from planc import model as m
from planc.analysis.expressions.node_types import is_one_node
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.diagnostics import Edit
from planc.syntax import nodes as n

TO_EACH_NODE = ("all_of", "each")


def check_one_or_each(resolver: ResolverBase, written: n.Expr, target: m.Expression) -> None:
    """Report a set of nodes after `on`. The run checks one that the text does not show."""
    match found := resolver.names.value_of(target):
        case m.Apply(function="group", arguments=(_,)) | m.ListOf(items=(_,)):
            return
        case _ if _means_each(resolver, found):
            return
        case m.Apply() | m.ListOf() | m.Comprehension() if found.type == "nodes":
            if not is_one_node(resolver.names, found):
                _report(resolver, written)


def _means_each(resolver: ResolverBase, target: m.Expression) -> bool:
    match found := resolver.names.value_of(target):
        case m.Apply(function="leaving_out", arguments=(_, whole)):
            return _means_each(resolver, whole)
    return isinstance(found, m.Apply) and found.function in TO_EACH_NODE


def _report(resolver: ResolverBase, written: n.Expr) -> None:
    span = written.span
    start = span._replace(end=span.start, end_line=span.line, end_column=span.column)
    is_simple = isinstance(written, n.Name | n.Attribute | n.Call | n.AnyOf)
    resolver.problems.report(
        "two-readings",
        span,
        "this could mean one of these nodes, as a cluster does, or each of them",
        help="write `on all of` before them for each node, as in `on all of [n1, n2]`, "
        "or `on any 1 of` for one",
        fix=(Edit(start, "all of "),) if is_simple else (),
    )
