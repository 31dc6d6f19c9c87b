"""Type rules and constant folding for unary, binary and conditional operators."""

import re
from functools import partial, reduce

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.node_types import (
    NODE_TYPES,
    PER_NODE_HELP,
    combined,
    is_list_of_observations,
)
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.expressions.type_compatibility import (
    COMPUTABLE,
    QUANTITIES,
    describe_type,
    fits,
    unit_help,
)
from planc.analysis.names.scope import Scope
from planc.diagnostics import Edit
from planc.model.changes import is_repeatable
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields
lazy from planc.analysis.expressions.comparison_type_checks import comparable

COMPARISONS = ("==", "!=", "<", "<=", ">", ">=")
ARITHMETIC = ("+", "-", "*", "/", "//", "%", "**")
SET_OPERATORS = ("|", "&", "^")
AFFIXES = ("starts with", "ends with")
_MAX_FOLDED_LENGTH = 4096
"""Longer strings are joined at run time, so that repeated doubling cannot exhaust the compiler."""
_PRODUCTS = {
    frozenset({"rate", "duration"}): "number",
    frozenset({"bandwidth", "duration"}): "number",
}
_AS_CONDITION = {
    "number": "compare it with a value",
    **dict.fromkeys(("list", "text", "record"), "write `count(...) > 0` if it must not be empty"),
}
_INSERTION = 'a string inserts a value with braces, as in "order {id}"'
_NO_COMMENT = "`//` divides, and a comment starts with `#`"
_QUOTIENTS = {("number", "duration"): "rate", ("number", "rate"): "duration"}


def unary(resolver: ResolverBase, node: n.Unary, scope: Scope) -> m.Expression:
    """Resolve `not x` or `-x`."""
    if node.op == "not":
        inner = condition(resolver, node.operand, scope, "the operand of `not`")
        return _negation(node.span, inner, is_short=node.operand.span == node.span)
    value = resolver.analyse(node.operand, scope)
    if value.type not in COMPUTABLE and value.type != "any":
        resolver.problems.report(
            "wrong-operand", node.span, f"{describe_type(value.type)} cannot be negated"
        )
        return resolver.placeholder(node.span)
    if (number := constant_folding.number_of(value)) is not None:
        written = f"-{value.written}" if isinstance(value, m.Constant) and value.written else ""
        source = "" if written else resolver.source_of(node.span)
        return m.Constant(
            span=node.span, type=value.type, value=-number, written=written, computed_from=source
        )
    return m.Operator(span=node.span, type=value.type, op="negate", operands=(value,))


def _negation(span: Span, inner: m.Expression, *, is_short: bool) -> m.Operator:
    return m.Operator(span=span, type="bool", op="not", operands=(inner,), is_short=is_short)


def condition(resolver: ResolverBase, node: n.Expr, scope: Scope, what: str) -> m.Expression:
    """Resolve an expression that must be true or false."""
    if isinstance(node, n.Binary) and node.op == "or":
        resolved = _logic(resolver, node, scope, is_condition=True)
    else:
        resolved = resolver.analyse(node, scope)
    return _as_condition(resolver, resolved, what)


def _as_condition(resolver: ResolverBase, resolved: m.Expression, what: str) -> m.Expression:
    if not fits(resolved.type, "bool"):
        resolver.problems.report(
            "not-a-condition",
            resolved.span,
            f"{what} must be true or false, but this is {describe_type(resolved.type)}",
            help=_AS_CONDITION.get("number" if resolved.type in COMPUTABLE else resolved.type, ""),
        )
        return resolver.placeholder(resolved.span)
    return resolved


def binary(resolver: ResolverBase, node: n.Binary, scope: Scope) -> m.Expression:
    """Resolve a binary operator."""
    if node.op in ("and", "or"):
        return _logic(resolver, node, scope)
    if node.op == "//" and isinstance(node.right, n.Name) and not scope.declares(node.right.id):
        message, help = f"there is no name `{node.right.id}` here", _NO_COMMENT
        resolver.problems.report("unknown-name", node.right.span, message, help=help)
        return resolver.placeholder(node.span)
    left, right = _operand(resolver, node.left, scope), _operand(resolver, node.right, scope)
    if node.op in ARITHMETIC and (measure := _continued_window(resolver, node, left, right)):
        return measure
    return _applied(resolver, node, left, right, scope)


def _continued_window(
    resolver: ResolverBase, node: n.Binary, left: m.Expression, right: m.Expression
) -> m.Expression | None:
    """Resolve an operator after the last moment of a window, if it can apply to that moment.

    It does if it cannot apply to the measure. If it can apply to both, the line is refused.
    """
    written = _last_moment(node)
    measures = [each for each in m.walk(left) if isinstance(each, m.Measure)]
    owner = next((e for e in measures if e.span.end == node.left.span.end), None)
    if written is None or owner is None or owner.window is None:
        return None
    side = "since" if owner.window.until is None and owner.window.end is None else "until"
    moment: m.Expression = getattr(owner.window, side)
    is_of_measures = any(isinstance(each, m.Measure) for each in m.walk(right))
    if not isinstance(moment, m.TypedExpression) or is_of_measures:
        return None
    if result_type(node.op, "duration", right.type) not in ("duration", "any"):
        return None
    span = written.span.to(node.span)
    if owner is left and result_type(node.op, owner.type, right.type) is None:
        longer = _fold_constants(resolver, with_fields(node, span=span), "duration", moment, right)
        window = owner.window.changed(span=owner.window.span.to(span), **{side: longer})
        return owner.changed(span=node.span, window=window)
    resolver.problems.report(
        "two-readings",
        span,
        f"`{node.op}` could apply to the moment of the window, or to the measure",
        help="put the moment in parentheses, as in `after (length - 1s)`, or else the measure "
        "with its window",
    )
    return resolver.placeholder(node.span)


def _last_moment(node: n.Binary) -> n.Node | None:
    """Return the moment of a window that an operator follows, with no parenthesis between them."""
    if node.left.span.start != node.span.start:
        return None
    last = node.left
    while isinstance(last, n.Binary | n.Unary):
        inner = last.right if isinstance(last, n.Binary) else last.operand
        if inner.span.end != last.span.end:
            return None
        last = inner
    window = last.window if isinstance(last, n.Measure) else None
    moment = window and (window.start if window.end is None else window.end)
    return moment if isinstance(moment, n.Node) else None


def chain(resolver: ResolverBase, node: n.Chain, scope: Scope) -> m.Expression:
    """Resolve `a < b < c` as `a < b and b < c`, unless `b` must be evaluated only once."""
    span, operands = node.span, [_operand(resolver, each, scope) for each in node.operands]
    links, terms = [], [operands[0]]
    for at, op in enumerate(node.ops):
        link = n.Binary(span, op.removeprefix("not "), *node.operands[at : at + 2])
        test = _applied(resolver, link, operands[at], operands[at + 1], scope)
        links.append(test if op == link.op else _negation(span, test, is_short=True))
        terms += (m.Constant(span=span, type="text", value=op), operands[at + 1])
    # A link that has been folded no longer has the operands that a message must show.
    is_folded = any(isinstance(each, m.Constant) and each.type == "bool" for each in links)
    if is_folded or not all(map(is_repeatable, operands[1:-1])):
        return m.Operator(span=span, type="bool", op="chain", operands=tuple(terms))
    joined = partial(m.Operator, span=span, type="bool", op="and", is_short=True)
    return reduce(lambda *both: joined(operands=both), links)


def _applied(
    resolver: ResolverBase, node: n.Binary, left: m.Expression, right: m.Expression, scope: Scope
) -> m.Expression:
    op = node.op
    if op in SET_OPERATORS:
        return _of_sets(resolver, node, left, right)
    if op in AFFIXES:
        return _affix(resolver, node, left, right)
    for numbers, other in ((left, right), (right, left)):
        is_list = numbers.type == "number" and resolver.names.is_range(numbers, scope)
        if op in ("==", "!=", "+") and is_list and other.type == "list":
            kind = "list" if op == "+" else "bool"
            return m.Operator(span=node.span, type=kind, op=op, operands=(left, right))
    if op in ARITHMETIC:
        return _arithmetic(resolver, node, left, right)
    if op != "matches" and not comparable(resolver, node, left, right, scope):
        return resolver.placeholder(node.span)
    return (_comparison if op in COMPARISONS else _search)(resolver, node, left, right)


def _of_sets(
    resolver: ResolverBase, node: n.Binary, left: m.Expression, right: m.Expression
) -> m.Expression:
    """Resolve `|`, `&` or `^`. On numbers, `a == 1 | b == 2` would quietly compare `1 | b`."""
    types = {left.type, right.type} - {"any"}
    if types and types <= {*NODE_TYPES}:
        kind = "nodes"
    elif types <= {"list"} or (types == {"record"} and node.op == "|"):
        kind = "record" if left.type == right.type == "record" else "any"
    else:
        word = {"|": "or", "&": "and", "^": "!="}[node.op]
        resolver.problems.report(
            "wrong-operand",
            node.span,
            f"`{node.op}` combines sets, not {' and '.join(map(describe_type, sorted(types)))}",
            help=f"write `{word}` between conditions, and `//` and `%` for the bits of a number",
        )
        return resolver.placeholder(node.span)
    return m.Operator(span=node.span, type=kind, op=node.op, operands=(left, right))


def _affix(
    resolver: ResolverBase, node: n.Binary, left: m.Expression, right: m.Expression
) -> m.Expression:
    for side, value in ((node.left, left), (node.right, right)):
        if not fits(value.type, "text"):
            resolver.mismatch(side, value.type, "text", f"each side of `{node.op}`")
            return resolver.placeholder(node.span)
    return m.Operator(span=node.span, type="bool", op=node.op, operands=(left, right))


def _operand(resolver: ResolverBase, node: n.Expr, scope: Scope) -> m.Expression:
    found = resolver.analyse(node, scope)
    is_list = found.type == "list" and not isinstance(found, m.ListOf)
    # The list may stand for one of its items, whose type is not known.
    is_item = is_list and any(each.is_per_item for each in scope.chain())
    return found.changed(type="any") if is_item else found


def is_default(node: n.Expr) -> bool:
    """Return whether the right side of `or` is a replacement for a missing value."""
    literals = (n.NoneLiteral, n.Text, n.Number, n.Quantity, n.ListLiteral, n.SplicedList, n.Record)
    return isinstance(node, literals)


def _logic(
    resolver: ResolverBase, node: n.Binary, scope: Scope, *, is_condition: bool = False
) -> m.Expression:
    """Resolve `a and b`, or `a or b`, which between values replaces a missing `a`."""
    if node.op == "or" and isinstance(node.right, n.NoneLiteral):
        value = resolver.analyse(node.left, scope)
        return m.Operator(span=node.span, type="any", op="or_none", operands=(value,))
    what, sides = f"each side of `{node.op}`", (node.left, node.right)
    if node.op == "and" or (is_condition and not is_default(node.right)):
        tests = tuple(condition(resolver, side, scope, what) for side in sides)
        return m.Operator(span=node.span, type="bool", op=node.op, operands=tests)
    value, default = (resolver.analyse(side, scope) for side in sides)
    if "bool" not in (value.type, default.type) or (value.type == "any" and not is_condition):
        kind = value.type if value.type == default.type else "any"
        return m.Operator(span=node.span, type=kind, op="or_else", operands=(value, default))
    # In `x == "a" or "b"`, the literal is a mistake for a second comparison.
    tests = tuple(_as_condition(resolver, each, what) for each in (value, default))
    return m.Operator(span=node.span, type="bool", op="or", operands=tests)


def _comparison(
    resolver: ResolverBase, node: n.Binary, left: m.Expression, right: m.Expression
) -> m.Expression:
    if any(isinstance(each, m.Constant) and each.type == "any" for each in (left, right)):
        return resolver.placeholder(node.span)  # Folding would hide that a side was invalid.
    if not _comparable(node.op, left.type, right.type) and not _are_numbers(left, right):
        _report_not_comparable(resolver, node, left, right)
        return resolver.placeholder(node.span)
    if node.op not in ("==", "!=") and "text" not in (left.type, right.type):
        for side, value in ((node.left, left), (node.right, right)):
            if value.type not in COMPUTABLE and value.type != "any":
                resolver.problems.report(
                    "wrong-operand",
                    side.span,
                    f"{describe_type(value.type)} cannot be compared by size",
                    help="count(...) returns a number" if fits(value.type, "list") else "",
                )
                return resolver.placeholder(node.span)
    _check_role(resolver, left, right)
    _check_role(resolver, right, left)
    return _fold_constants(resolver, node, "bool", left, right)


def _check_role(resolver: ResolverBase, role: m.Expression, name: m.Expression) -> None:
    """Check that a role is compared only with a role that the service declares."""
    match role:
        case m.Apply(function="role", arguments=(target,)) | m.Member(field="role", value=target):
            services = resolver.names.services(target)
        case _:
            return
    roles = [*service.role_names() for service in services]
    word = constant_folding.value_of(name) if constant_folding.known(name) else None
    if services and isinstance(word, str) and word not in roles:
        message = f"`{services[0].name}` has no role `{word}`"
        resolver.problems.unknown("unknown-role", name.span, message, word, roles)


def _are_numbers(left: m.Expression, right: m.Expression) -> bool:
    """A percentage is a number. In `share >= 95`, the sign is more likely to be missing."""
    number, share = (left, right) if left.type == "number" else (right, left)
    if (number.type, share.type) != ("number", "percent"):
        return False
    is_large = isinstance(number, m.Constant) and (constant_folding.number_of(number) or 0) > 1
    return not is_large or constant_folding.known(share)


def _comparable(op: str, left: str, right: str) -> bool:
    if "none" in (left, right) and op in ("==", "!="):
        return True
    return fits(left, right) or fits(right, left)


def _report_not_comparable(
    resolver: ResolverBase, node: n.Binary, left: m.Expression, right: m.Expression
) -> None:
    for bare, other in ((node.right, left), (node.left, right)):
        units = unit_help(bare, other.type)
        if units:
            resolver.problems.report(
                "missing-unit",
                bare.span,
                f"{describe_type(other.type)} is compared with a number that has no unit",
                help=units,
            )
            return
    resolver.problems.report(
        "not-comparable",
        node.span,
        f"{describe_type(left.type)} cannot be compared with {describe_type(right.type)}",
        help=PER_NODE_HELP if any(map(is_list_of_observations, (left, right))) else "",
    )


def _search(
    resolver: ResolverBase, node: n.Binary, left: m.Expression, right: m.Expression
) -> m.Expression:
    container, side = (right, node.right) if node.op == "in" else (left, node.left)
    part = left if node.op == "in" else right
    if node.op != "matches" and _may_be_range(container):
        if not fits(part.type, container.type) and not _are_numbers(part, container):
            _report_not_comparable(resolver, node, left, right)
            return resolver.placeholder(node.span)
        return m.Operator(span=node.span, type="bool", op=node.op, operands=(left, right))
    if node.op != "matches" and isinstance(container, m.ListOf):
        for item in container.items:
            _check_role(resolver, part, item)
    allowed = ("text",) if node.op == "matches" else ("list", "text", "record", "nodes", "cluster")
    if container.type != "any" and container.type not in allowed:
        resolver.problems.report(
            "wrong-operand",
            side.span,
            f"`{node.op}` searches {' or '.join(map(describe_type, allowed[:2]))}, but this is "
            f"{describe_type(container.type)}",
        )
        return resolver.placeholder(node.span)
    if node.op == "matches":
        check_pattern(resolver, right, node.right)
    return m.Operator(span=node.span, type="bool", op=node.op, operands=(left, right))


def _may_be_range(value: m.Expression) -> bool:
    """A range has the type of its ends. The preflight checks find out what a name holds."""
    has_form = isinstance(value, m.Interval | m.Spread | m.Reference | m.Conditional)
    return has_form and value.type in COMPUTABLE and not constant_folding.known(value)


def check_pattern(resolver: ResolverBase, pattern: m.Expression, node: n.Expr) -> None:
    """Report a pattern that is not a string, or a constant one that does not compile."""
    if not fits(pattern.type, "text"):
        resolver.problems.report("wrong-type", node.span, "a pattern must be a string")
        return
    if isinstance(node, n.Text):
        _report_interpolated_counts(resolver, node)
    if not constant_folding.known(pattern) or not isinstance(
        text := constant_folding.value_of(pattern), str
    ):
        return
    try:
        re.compile(text)
    except (re.error, OverflowError, RecursionError) as error:
        resolver.problems.report("bad-pattern", node.span, f"this pattern is invalid: {error}")


def _report_interpolated_counts(resolver: ResolverBase, pattern: n.Text) -> None:
    """In a string, `a{8}` is `a8`, so the pattern would match something else than it seems to."""
    for part in pattern.parts:
        if isinstance(part, n.Number) and isinstance(part.value, int):
            count = f"{{{part.value}}}"
            resolver.problems.report(
                "bad-pattern",
                part.span,
                f"`{count}` puts the digits {part.value} into the pattern, and repeats nothing",
                help=f"write `{{{count}}}` for a repetition",
                fix=(Edit(part.span, count),),
            )


def _arithmetic(
    resolver: ResolverBase, node: n.Binary, left: m.Expression, right: m.Expression
) -> m.Expression:
    if nodes := combined(node.span, node.op, left, right):
        return nodes
    result = result_type(node.op, left.type, right.type)
    if result is None:
        _report_wrong_operands(resolver, node, left, right)
        return resolver.placeholder(node.span)
    return _fold_constants(resolver, node, result, left, right)


def _report_wrong_operands(
    resolver: ResolverBase, node: n.Binary, left: m.Expression, right: m.Expression
) -> None:
    for bare, other in ((node.right, left), (node.left, right)):
        units = unit_help(bare, other.type)
        if units and node.op in "+-":
            resolver.problems.report(
                "missing-unit",
                bare.span,
                f"`{node.op}` combines {describe_type(other.type)} with a number that has no unit",
                help=units,
            )
            return
    resolver.problems.report(
        "wrong-operand",
        node.span,
        f"`{node.op}` cannot be applied to {describe_type(left.type)} "
        f"and {describe_type(right.type)}",
        help=_INSERTION if "text" in (left.type, right.type) and node.op in "+%" else "",
    )


def result_type(op: str, left: str, right: str) -> str | None:
    """Return the type of `left op right`, or None if the operation is invalid."""
    if "any" in (left, right):
        return "any"
    if op in ("//", "%", "**"):
        return _whole_division_or_power(op, left, right)
    if (left, right) == ("number", "percent") and op != "*":
        return "number"
    if (left, right) == ("percent", "number") and op in "+-":
        return "number"
    if (
        op in "+-"
        and left == right
        and (left in COMPUTABLE or (op == "+" and left in ("text", "list")))
    ):
        return left
    if op == "*":
        return _product(left, right)
    if op == "/":
        if left == right and left in COMPUTABLE:
            return "number"
        if left in QUANTITIES and right in ("number", "percent"):
            return left
        return _QUOTIENTS.get((left, right))
    return None


def _whole_division_or_power(op: str, left: str, right: str) -> str | None:
    """`500ms // 2` is invalid, because its result would depend on the unit that planc counts in."""
    if {left, right} <= {"number", "percent"}:
        return "number"
    if op == "**" or left not in COMPUTABLE:
        return None
    if left == right:
        return "number" if op == "//" else left
    return left if (left, right) == ("size", "number") else None


def _product(left: str, right: str) -> str | None:
    for factor, other in ((left, right), (right, left)):
        if (factor, other) in (("number", "text"), ("size", "text"), ("number", "list")):
            return other
        if factor in ("number", "percent") and other in COMPUTABLE:
            return other
    return _PRODUCTS.get(frozenset({left, right}))


def _fold_constants(
    resolver: ResolverBase,
    node: n.Binary,
    type_name: str,
    left: m.Expression,
    right: m.Expression,
) -> m.Expression:
    """Fold the operation if both operands are constant."""
    is_repetition = node.op == "*" and type_name == "text"
    if constant_folding.known(left) and constant_folding.known(right) and not is_repetition:
        try:
            value = constant_folding.fold(
                node.op, constant_folding.value_of(left), constant_folding.value_of(right)
            )
        except ZeroDivisionError:
            resolver.problems.report(
                "division-by-zero", node.right.span, "this is a division by zero"
            )
            return resolver.placeholder(node.span)
        except ArithmeticError:
            message = "the result is too large, or is no real number"
            resolver.problems.report("number-too-large", node.span, message)
            return resolver.placeholder(node.span)
        except TypeError:
            return resolver.placeholder(node.span)
        if isinstance(value, int | float) and not constant_folding.is_sane(value):
            resolver.problems.report("number-too-large", node.span, "the result is too large")
            return resolver.placeholder(node.span)
        if not isinstance(value, str) or len(value) <= _MAX_FOLDED_LENGTH:
            source = resolver.source_of(node.span)
            return m.Constant(span=node.span, type=type_name, value=value, computed_from=source)
    return m.Operator(span=node.span, type=type_name, op=node.op, operands=(left, right))


def conditional(resolver: ResolverBase, node: n.Conditional, scope: Scope) -> m.Expression:
    """Resolve `if A then B else C`."""
    test = condition(resolver, node.condition, scope, "the condition after `if`")
    then, otherwise = resolver.analyse(node.then, scope), resolver.analyse(node.otherwise, scope)
    result_type = then.type if then.type == otherwise.type else "any"
    return m.Conditional(
        span=node.span,
        type=result_type,
        condition=test,
        then=then,
        otherwise=otherwise,
        is_trailing=node.then.span.start < node.condition.span.start,
    )
