"""Semantic analysis of comprehensions, and of the names and the values of any `for`."""

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.node_types import list_type
from planc.analysis.expressions.operator_type_rules import condition
from planc.analysis.expressions.request_values import owner_of_requests
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.expressions.type_compatibility import COMPUTABLE, describe_type, fits
from planc.analysis.names.scope import Local, Means, Scope
from planc.model.changes import has_choice
from planc.syntax import nodes as n

_ITEM_TYPES = (*COMPUTABLE, "text", "bool", "nodes")
"""The types that the name of a loop takes over from the items of a literal list."""


def loop_values(resolver: ResolverBase, values: n.Expr, scope: Scope) -> m.Expression:
    """Resolve the values of a loop: a list, nodes, a record, or a range of whole numbers."""
    found = resolver.analyse(values, scope)
    if resolver.names.is_range(found, scope):
        source = resolver.names.value_of(found)
        ends = (source.low, source.high) if isinstance(source, m.Interval) else ()
        has_fraction = any((constant_folding.number_of(each) or 0) % 1 for each in ends)
        if found.type not in ("number", "any") or has_fraction:
            message = "a loop can count only through whole numbers"
            help = "list the values instead, such as [1s, 2s, 3s]"
            resolver.problems.report("wrong-type", values.span, message, help=help)
    elif found.type == "text":
        message = "the values of a loop must be a list, but this is a string"
        help = "write `[TEXT]` for one round, or `list(TEXT)` for one with each character"
        resolver.problems.report("wrong-type", values.span, message, help=help)
        return resolver.placeholder(values.span)
    elif not fits(found.type, "list") and found.type != "record":
        resolver.mismatch(values, found.type, "list", "the values of a loop")
        return resolver.placeholder(values.span)
    return found


def element_type(values: m.Expression) -> str:
    """Return the type that all elements share, or `any` if they differ."""
    if isinstance(values, m.Interval):
        return values.type
    if values.type in ("nodes", "cluster"):
        return "nodes"
    if values.type == "record":
        return "text" if isinstance(values, m.RecordOf) else "any"
    if isinstance(values, m.ListOf):
        kinds = {item.type for item in values.items}
        if len(kinds) == 1 and (kind := kinds.pop()) in _ITEM_TYPES:
            return kind
    return "any"


def item_of(
    resolver: ResolverBase, values: m.Expression, means: Means, name: n.Name, scope: Scope
) -> Local:
    """Describe the item of a loop. The checks of nodes treat it as the first of its set."""
    kind = element_type(values)
    one = m.Apply(span=name.span, type="nodes", function="first", arguments=(values,))
    owner = owner_of_requests(resolver, values, scope)
    return Local(means, kind, name.span, value=one if kind == "nodes" else None, request_of=owner)


def loop_names(name: n.Name, local: Local) -> dict[str, Local]:
    """Return the names that a `for` defines. `local` describes its whole item."""
    names = {name.id: local}
    if isinstance(name, n.Unpacking):
        for part in name.parts:
            names |= loop_names(part, Local(local.means, "any", part.span, part_of=name))
    return names


def check_unpacking(resolver: ResolverBase, name: n.Name, values: m.Expression) -> None:
    """Report several names after `for` if the text shows that an item has other parts."""
    if not isinstance(name, n.Unpacking):
        return
    source, wanted = resolver.names.value_of(values), len(name.parts)
    items = source.items if isinstance(source, m.ListOf) else ()
    lengths = {len(each.items) for each in items if isinstance(each, m.ListOf)} - {wanted}
    help = "give each item as many parts as there are names"
    if values.type == "record":
        problem, help = "a record gives only its names", "add `.items()` for names and values"
    elif lengths:
        problem = f"an item has {min(lengths)}"
    elif not fits(kind := element_type(source), "list"):
        problem = f"each item is {describe_type(kind)}"
    else:
        return
    message = f"`{name.id}` needs items of {wanted} parts, but {problem}"
    resolver.problems.report("wrong-type", values.span, message, help=help)


def check_parts(resolver: ResolverBase, name: n.Name, value: m.Expression) -> None:
    """Report several names after `let` if the text shows that the value has other parts."""
    if not isinstance(name, n.Unpacking):
        return
    source, wanted = resolver.names.value_of(value), len(name.parts)
    if isinstance(source, m.ListOf) and source.type == "list" and len(source.items) != wanted:
        problem = f"has {len(source.items)}"
    elif not fits(value.type, "list") and not isinstance(source, m.Interval):
        problem = f"is {describe_type(value.type)}"
    else:
        return
    message = f"`{name.id}` needs a list of {wanted} items, but this {problem}"
    resolver.problems.report("wrong-type", value.span, message, help="write one name for each item")


def has_unknown_parts(let: m.Let) -> bool:
    """Return whether a file's `let` has several names, which `check_parts` cannot vouch for.

    A choice has no value before its first use, which checks it.
    """
    if "," not in let.name or isinstance(let.value, m.Unpacked) or has_choice(let.value):
        return False
    return "(" in let.name or not (isinstance(let.value, m.ListOf) and let.value.type == "list")


def comprehension(
    resolver: ResolverBase, node: n.Comprehension, scope: Scope, *, of_conditions: bool = False
) -> m.Comprehension:
    """Resolve a comprehension. As in Python, each loop sees the names of those before it."""
    loops = []
    for loop in node.loops:
        values = loop_values(resolver, loop.values, scope)
        check_unpacking(resolver, loop.name, values)
        local = item_of(resolver, values, "item", loop.name, scope)
        scope = scope.inner(loop_names(loop.name, local))
        tests = (condition(resolver, e, scope, "the condition after `if`") for e in loop.conditions)
        loops.append(
            m.ItemLoop(span=loop.span, name=loop.name.id, values=values, conditions=tuple(tests))
        )
    if of_conditions:
        item = condition(resolver, node.item, scope, "each item")
    else:
        item = resolver.analyse(node.item, scope)
    return m.Comprehension(
        span=node.span,
        type=list_type([item]) if node.key is None else "record",
        loops=tuple(loops),
        item=item,
        field_name=resolver.analyse(node.key, scope) if node.key else None,
    )
