"""Semantic analysis of the queries and transactions that a plan declares for a SQL client."""

import re
from collections.abc import Sequence

from planc import model as m
from planc.analysis.calls.call_resolver import with_words
from planc.analysis.clients.sql_client_resolver import text_of
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.analysis.protocols.base import (
    ParameterPositions,
    RequestContext,
    items_of,
    parameters_in,
)
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_vocabulary.operation_verbs import STEPS, canonical_verb
from planc_vocabulary.protocols import PROTOCOLS

_PLACEHOLDER = re.compile(r"%s|%\(\w+\)s|\$\d+|\?|(?<![:\w]):[A-Za-z]\w*")
"""The placeholders that database drivers use for bound parameters."""
_QUOTED = re.compile(r"'[^']*'")
_ROW_FILTER = re.compile(r"\bwhere\b[^;]*=\s*$", re.IGNORECASE)


def resolve(node: n.SqlQuery | n.SqlTransaction, context: RequestContext) -> m.Action:
    if isinstance(node, n.SqlTransaction):
        return _transaction(context.client, node, context.client.every(n.Operation))
    _check_placeholders(context.expressions, context.operation)
    return _query(context.expressions, node, context.scope)


def parameter_positions(request: m.SqlQuery | m.SqlTransaction) -> ParameterPositions:
    if isinstance(request, m.SqlTransaction):
        return ParameterPositions()
    return ParameterPositions(_filter_parameters(request.texts))


def _filter_parameters(texts: Sequence[m.Expression]) -> frozenset[str]:
    """Return the parameters that select rows, which follow `where ... =`."""
    found: set[str] = set()
    for text in texts:
        before = ""
        if isinstance(text, m.Template):
            for part in text.parts:
                if isinstance(part, str):
                    before += part
                elif _ROW_FILTER.search(before):
                    found |= parameters_in(part)
    return frozenset(found)


def _query(resolver: ExpressionResolver, node: n.SqlQuery, scope: Scope) -> m.SqlQuery:
    """Resolve a sequence of queries. Each can use the rows of the previous one."""
    if len(node.texts) == 1 and isinstance(node.texts[0], n.Name | n.Attribute):
        named = resolver.folded(resolver.analyse(node.texts[0], scope))
        if named.type == "list":
            return m.SqlQuery(span=node.span, texts=items_of(resolver, named, "queries"))
    result_scope = with_words(scope, PROTOCOLS["sql"].answer)
    written = (e for t in node.texts for e in (t.items if isinstance(t, n.SplicedList) else (t,)))
    resolved: list[m.Expression] = []
    for text in written:
        if isinstance(text, n.Starred):
            named = resolver.typed(text.value, scope, "list", "what follows `*`")
            resolved += items_of(resolver, named, "queries")
        else:
            resolved.append(text_of(resolver, text, result_scope if resolved else scope))
    return m.SqlQuery(span=node.span, texts=tuple(resolved))


def _check_placeholders(resolver: ExpressionResolver, line: n.Operation) -> None:
    """Report a driver-style placeholder in an operation that leaves a parameter unused."""
    if not isinstance(line.action, n.SqlQuery):
        return
    texts = [each for each in line.action.texts if isinstance(each, n.Text)]
    used = {part.id for part in walk(line.action) if isinstance(part, n.Name)}
    unused = [each.id for each in line.parameters if each.id not in used]
    if unused:
        for text in texts:
            sql = "".join(part if isinstance(part, str) else " " for part in text.parts)
            if placeholder := _PLACEHOLDER.search(_QUOTED.sub("", sql)):
                resolver.problems.report(
                    "drivers-sign",
                    text.span,
                    f"no value is bound to `{placeholder.group().strip()}`",
                    help=f"write the parameter in braces: {{{unused[0]}}}",
                )


def _transaction(
    body: SettingsBlock, node: n.SqlTransaction, lines: Sequence[n.Operation]
) -> m.SqlTransaction:
    """Resolve `transaction of read, append`, whose steps are queries of the same client."""
    known = {line.name.id: line for line in lines if isinstance(line.action, n.SqlQuery)}
    for name in node.operations:
        line = known.get(name.id)
        if line is None:
            body.problems.unknown(
                "unknown-operation",
                name.span,
                f"{body.what} has no query `{name.id}`",
                name.id,
                tuple(known),
            )
        elif canonical_verb(line.verb.id if line.verb else name.id) not in STEPS:
            body.problems.report(
                "strange-step",
                name.span,
                f"`{name.id}` is not a step that the transaction checkers understand",
                help=f"declare the step as a read, an append or a write: `{name.id}(...) as "
                "append query ...`",
            )
    return m.SqlTransaction(span=node.span, operations=tuple(each.id for each in node.operations))
