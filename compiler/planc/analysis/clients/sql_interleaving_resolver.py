"""Semantic analysis of scripted interleavings of SQL sessions (`schedule`) and of the `play`
statement that runs them.
"""

from planc import model as m
from planc.analysis.clients import sql_client_resolver
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.analysis.names.symbol_tables import Symbol
from planc.analysis.settings_reader import SettingsBlock
from planc.source.span import Span
from planc.syntax import nodes as n


def schedule(resolver: ExpressionResolver, symbol: Symbol, node: n.Schedule) -> m.Schedule:
    body = SettingsBlock(resolver, f"the schedule `{symbol.name}`", node.body)
    lines = body.every(n.Interleaving)
    if not lines:
        body.missing("no-turns", node.name.span, f"{body.what} has no steps", _EXAMPLE)
    seen: dict[str, Span] = {}
    resolved = []
    for line in lines:
        each = _interleaving(resolver, line, Scope(symbol.file, {}, incomplete=body.broken))
        if each.title in seen:
            resolver.problems.report(
                "duplicate-title",
                line.title.span,
                f'{body.what} has "{each.title}" twice',
                first=seen[each.title],
            )
        seen.setdefault(each.title, line.title.span)
        resolved.append(each)
    return m.Schedule(
        span=node.span, key=symbol.key, name=symbol.name, interleavings=tuple(resolved)
    )


def _interleaving(
    resolver: ExpressionResolver, node: n.Interleaving, scope: Scope
) -> m.Interleaving:
    title = resolver.plain(node.title, "the name of an anomaly")
    body = SettingsBlock(resolver, f'"{title}"', node.body)
    turns = body.every(n.ScheduleStep)
    if not turns:
        body.missing("no-turns", node.title.span, f"{body.what} has no steps", _EXAMPLE)
    given = [each.arguments[0] for each in body.settings("given")]
    return m.Interleaving(
        span=node.span,
        title=title,
        given=tuple(sql_client_resolver.text_of(resolver, each, scope) for each in given),
        turns=tuple(
            m.SessionStep(
                span=each.span,
                session=each.session,
                query=sql_client_resolver.text_of(resolver, each.query, scope),
                returns=resolver.analyse(each.returns, scope) if each.returns else None,
            )
            for each in turns
        ),
    )


def play(resolver: ExpressionResolver, node: n.Play, scope: Scope) -> m.Play | None:
    schedule_reference = resolver.names.declared(node.schedule, scope, "schedule")
    client = resolver.names.declared(node.client, scope, "client")
    level = resolver.text(node.level, scope, "the isolation level") if node.level else None
    showing = (
        resolver.typed(node.showing, scope, "list", "the list after `showing`")
        if node.showing
        else None
    )
    if schedule_reference is None or client is None:
        return None
    model = resolver.names.model(client.key)
    if isinstance(model, m.Client) and model.over != "sql":
        resolver.problems.report(
            "not-sql",
            node.client.span,
            f"`{client.name}` is a client over {model.over}, but `play` needs a client over SQL",
            help='declare one: client sessions over sql "psycopg" on port sql { ... }',
        )
    _check_titles(resolver, schedule_reference, showing)
    return m.Play(
        span=node.span, schedule=schedule_reference, client=client, level=level, showing=showing
    )


def _check_titles(
    resolver: ExpressionResolver, schedule_reference: m.Reference, showing: m.Expression | None
) -> None:
    """Report anomalies after `showing` that the schedule does not have."""
    model = resolver.names.model(schedule_reference.key)
    if not isinstance(model, m.Schedule) or not resolver.names.is_complete(schedule_reference.key):
        return
    known = [each.title for each in model.interleavings]
    if isinstance(showing, m.ListOf):
        for each in showing.items:
            if isinstance(each, m.Constant) and each.value not in known:
                resolver.problems.unknown(
                    "unknown-anomaly",
                    each.span,
                    f'`{schedule_reference.name}` has no anomaly "{each.value}"',
                    str(each.value),
                    known,
                )


_EXAMPLE = 'add a session and its query: early "begin"'
