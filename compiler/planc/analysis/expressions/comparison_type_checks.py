"""Type checks for comparisons of values that are known only at run time.

A response has the type `any`, but some of its fields have fixed types: an HTTP status is always a
number, and an operation without `returns` has no value. Comparing such a value with one of another
type would give a condition that is true or false by accident.
"""

from planc import model as m
from planc.analysis.expressions.request_values import check_request_value
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.expressions.type_compatibility import describe_type, fits
from planc.analysis.names.scope import Scope
from planc.syntax import nodes as n

NODE_FIELD_TYPES = {
    "name": "text", "ip": "text", "zone": "text", "cluster": "text", "role": "text",
    "index": "number", "running": "bool", "spare": "bool",
}  # fmt: skip
_SINGLE_NODE_SELECTORS = ("leader", "first", "last")


def comparable(
    resolver: ResolverBase,
    node: n.Binary,
    left: m.Expression,
    right: m.Expression,
    scope: Scope,
) -> bool:
    """Return whether two values are comparable, and report them if they are not."""
    sides = ((node.left, left), (node.right, right))
    if any(isinstance(syntax_node, n.NoneLiteral) for syntax_node, _ in sides):
        return True
    for syntax_node, resolved in sides:
        if resolved.type == "nothing":
            report_nothing(resolver, syntax_node, scope)
            return False
    if node.op in ("==", "!=", "in", "contains"):
        _check_request_values(resolver, node.op, left, right, scope)
    if not _compatible(left.type, right.type) and not isinstance(right, m.ListOf):
        return True  # Both types are static, so the operator's own check reports the mismatch.
    kinds = [_inferred_type(syntax_node, resolved, scope) for syntax_node, resolved in sides]
    if node.op in ("in", "contains"):
        part, container = (0, right) if node.op == "in" else (1, left)
        return not isinstance(container, m.ListOf) or _check_membership_types(
            resolver, node, kinds[part], container
        )
    if node.op in ("==", "!=") and not _compatible(*kinds):
        resolver.problems.report(
            "not-comparable",
            node.span,
            f"{describe_type(kinds[0])} is never equal to {describe_type(kinds[1])}",
        )
        return False
    return True


def _check_request_values(
    resolver: ResolverBase, op: str, left: m.Expression, right: m.Expression, scope: Scope
) -> None:
    # A search may be for a part of a string, unless it is in a list.
    container = resolver.names.value_of(right if op == "in" else left)
    if op in ("==", "!=") or isinstance(container, m.ListOf):
        check_request_value(resolver, left, right, scope)
        check_request_value(resolver, right, left, scope)


def report_nothing(resolver: ResolverBase, node: n.Expr, scope: Scope) -> None:
    """Report a use of the result of an operation that returns nothing."""
    local = scope.find(node.id) if isinstance(node, n.Name) else None
    operation = f"`{local.what}`" if local and local.what else "the called operation"
    resolver.problems.report(
        "not-comparable",
        node.span,
        f"this has no value: {operation} does not declare what it returns",
        help="add a `returns` clause to the operation, such as `returns json.value`",
    )


def _check_membership_types(
    resolver: ResolverBase, node: n.Binary, part: str, container: m.ListOf
) -> bool:
    if not container.items or any(_compatible(part, item.type) for item in container.items):
        return True
    resolver.problems.report(
        "not-comparable",
        node.span,
        f"{describe_type(part)} is never in a list in which "
        f"each item is {describe_type(container.items[0].type)}",
    )
    return False


def _inferred_type(node: n.Expr, resolved: m.Expression, scope: Scope) -> str:
    """Return the type of a value, including the fixed types of response and node fields."""
    match node, resolved:
        case n.Attribute(value=n.Name(id=name), name=field), _ if local := scope.find(name):
            return local.types.get(field, resolved.type)
        case _, m.Member(value=m.NodeReference(), field=field):
            return NODE_FIELD_TYPES.get(field, resolved.type)
        case _, m.Member(value=m.Apply(function=function), field=field) if (
            function in _SINGLE_NODE_SELECTORS
        ):
            return NODE_FIELD_TYPES.get(field, resolved.type)
    return resolved.type


def _compatible(left: str, right: str) -> bool:
    are_numbers = {left, right} == {"number", "percent"}
    return are_numbers or "none" in (left, right) or fits(left, right) or fits(right, left)
