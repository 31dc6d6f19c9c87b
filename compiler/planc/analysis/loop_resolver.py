"""Semantic analysis of the values over which a `for` loops."""

from __future__ import annotations

from planc import model as m
from planc.analysis import constant_folding
from planc.analysis.expression_resolver import ExpressionResolver
from planc.analysis.scope import Scope
from planc.analysis.type_compatibility import fits
from planc.syntax import nodes as n


def loop_values(resolver: ExpressionResolver, values: n.Expr, scope: Scope) -> m.Expression:
    """Resolve the values of a loop, which are a list, nodes or a range of whole numbers."""
    found = resolver.analyse(values, scope)
    source = found
    while isinstance(source, m.Reference) and isinstance(
        declared := resolver.names.model(source.key), m.Let
    ):
        source = declared.value
    if isinstance(source, m.Interval):
        ends = (constant_folding.number_of(each) for each in (source.low, source.high))
        if source.type not in ("number", "any") or any(each and each % 1 for each in ends):
            message = "a loop can count only through whole numbers"
            help = "list the values instead, such as [1s, 2s, 3s]"
            resolver.problems.report("wrong-type", values.span, message, help=help)
    elif not fits(found.type, "list") and not _names_range(found, scope):
        resolver.mismatch(values, found.type, "list", "the values of a loop")
        return resolver.placeholder(values.span)
    return found


def _names_range(value: m.Expression, scope: Scope) -> bool:
    local = scope.find(value.name) if isinstance(value, m.Reference) else None
    return local is not None and local.is_range
