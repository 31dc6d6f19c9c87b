"""Type checking of slices, and of the methods of strings, lists and records."""

from planc import model as m
from planc.analysis.expressions.name_resolution import name_span
from planc.analysis.expressions.resolver_base import ResolverBase
from planc.analysis.expressions.type_compatibility import describe_type, fits
from planc.analysis.names.named_arguments import (
    arity_problem,
    by_position,
    keywords_of,
    with_gaps_as_none,
)
from planc.analysis.names.scope import Scope
from planc.syntax import nodes as n
from planc.syntax.traversal import written_name
from planc.vocabulary import FUNCTIONS
from planc_vocabulary.methods import METHODS

_OTHER_FORMS = {
    "append": "a value never changes, so write `set {0} = {0} + [ITEM]`",
    "extend": "a value never changes, so write `set {0} = {0} + ITEMS`",
    "sort": "a value never changes, so write `sorted({0})`",
    "reverse": "a value never changes, so write `reversed({0})`",
    "format": 'a string inserts values by itself, as in `"{{name}}: {{count(rows)}}"`',
    "json": "write `{0}.json` for the body of a response, or `json({0})` for a string",
}


def slice_of(resolver: ResolverBase, node: n.Slice, scope: Scope) -> m.Expression:
    """Resolve `x[start:stop:step]`."""
    whole = resolver.analyse(node.value, scope)
    if whole.type != "text" and not fits(whole.type, "list"):
        message = f"{describe_type(whole.type)} cannot be sliced"
        resolver.problems.report("not-indexable", node.value.span, message)
        return resolver.placeholder(node.span)
    written = (node.start, node.stop, node.step) if node.step else (node.start, node.stop)
    ends = (
        resolver.analyse(each, scope)
        if isinstance(each, n.NoneLiteral)
        else resolver.typed(each, scope, "number", "an end of a slice")
        for each in with_gaps_as_none(written, node)
    )
    kind = whole.type if whole.type in ("text", "any") else "list"
    return m.Apply(span=node.span, type=kind, function="slice", arguments=(whole, *ends))


def method_call(
    resolver: ResolverBase, node: n.Call, function: n.Attribute, scope: Scope
) -> m.Expression:
    """Resolve `x.name(...)`."""
    name, problems = function.name, resolver.problems
    if (method := METHODS.get(name)) is None:
        _report_unknown(resolver, function)
        return resolver.placeholder(node.span)
    owner = resolver.analyse(function.value, scope)
    parameters, optional = (*method.required, *method.optional), len(method.optional)
    placed = by_position(problems, name, node.arguments, parameters, optional)
    if placed is None:
        return resolver.placeholder(node.span)
    if owner.type != "any" and owner.type not in method.owners:
        message = f"{describe_type(owner.type)} has no method `{name}`"
        problems.report("unknown-function", name_span(function), message)
    elif problem := arity_problem(name, len(parameters), optional, len(placed)):
        problems.report(
            "wrong-arity", node.span, problem, help=f"write {name}({', '.join(parameters)})"
        )
    elif node.by is not None:
        problems.report("misplaced-by", node.span, f"`{name}` takes no `by`")
    else:
        given = (resolver.analyse(each, scope) for each in with_gaps_as_none(placed, node))
        keywords = keywords_of(node.arguments, placed)
        return m.Apply(
            span=node.span,
            type=method.returns,
            function=f".{name}",
            arguments=(owner, *given),
            keywords=keywords and ("", *keywords),
        )
    return resolver.placeholder(node.span)


def _report_unknown(resolver: ResolverBase, function: n.Attribute) -> None:
    name, owner = function.name, written_name(function.value).lstrip(".") or "VALUE"
    form = _OTHER_FORMS.get(name, f"write `{name}({{0}})`" if name in FUNCTIONS else "")
    resolver.problems.unknown(
        "unknown-function",
        name_span(function),
        f"there is no method `{name}`",
        name,
        () if form else METHODS,
        help=form.format(owner),
    )
