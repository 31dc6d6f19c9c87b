"""Semantic analysis of `[a, *b]`, which means `[a] + list(b)`."""

from functools import reduce

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.node_types import list_type
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.names.scope import Scope
from planc.syntax import nodes as n


def spliced_list(resolver: ResolverBase, node: n.SplicedList, scope: Scope) -> m.Expression:
    """Resolve such a list. It is a literal if the compiler knows all starred items."""
    parts = [_part(resolver, each, scope) for each in node.items]
    nodes = [each.arguments[0] if isinstance(each, m.Apply) else each for each in parts]
    if list_type(nodes) == "nodes":
        # A list of nodes is flat already.
        flat = (e for each in nodes for e in (each.items if isinstance(each, m.ListOf) else [each]))
        return m.ListOf(span=node.span, type="nodes", items=tuple(flat))
    joined: list[m.Expression] = []
    for part in parts:
        if joined and isinstance(last := joined[-1], m.ListOf) and isinstance(part, m.ListOf):
            items = (*last.items, *part.items)
            joined[-1] = last.changed(type=list_type(items), items=items)
        else:
            joined.append(part)
    whole = reduce(
        lambda *both: m.Operator(span=node.span, type="list", op="+", operands=both), joined
    )
    return whole.changed(span=node.span)


def _part(resolver: ResolverBase, item: n.Expr | n.Starred, scope: Scope) -> m.Expression:
    """Return the list that one item contributes."""
    if not isinstance(item, n.Starred):
        value = resolver.analyse(item, scope)
        return m.ListOf(span=item.span, type=list_type([value]), items=(value,))
    listed = resolver.analyse(n.Call(item.span, n.Name(item.span, "list"), (item.value,)), scope)
    if isinstance(listed, m.Apply) and listed.function == "list":
        (given,) = listed.arguments
        known = resolver.folded(given)
        # The items of a name stay behind it unless they are constants, since they may be choices.
        if isinstance(known, m.ListOf) and (isinstance(given, m.ListOf) or _is_constant(known)):
            return known
    return listed


def _is_constant(value: m.Expression) -> bool:
    if isinstance(value, m.ListOf):
        return all(map(_is_constant, value.items))
    if isinstance(value, m.RecordOf):
        return all(isinstance(name, str) and _is_constant(each) for name, each in value.fields)
    return constant_folding.known(value)
