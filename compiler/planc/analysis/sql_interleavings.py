"""Resolver for `schedule`, which lists interleavings of SQL sessions, and for `play`."""

from __future__ import annotations

from planc import model as m
from planc.analysis import sql_clients
from planc.analysis.expressions import ExpressionResolver
from planc.analysis.scope import Scope
from planc.analysis.settings_block import SettingsBlock
from planc.analysis.symbols import Symbol
from planc.source.span import Span
from planc.syntax import nodes as n


def schedule(of: ExpressionResolver, symbol: Symbol, node: n.Schedule) -> m.Schedule:
    body = SettingsBlock(of, f"the schedule `{symbol.name}`", node.body)
    lines = body.every(n.Interleaving)
    if not lines:
        body.missing("no-turns", node.name.span, f"{body.what} has no steps", _EXAMPLE)
    seen: dict[str, Span] = {}
    made = []
    for line in lines:
        each = _interleaving(of, line, Scope(symbol.file, {}, incomplete=body.broken))
        if each.title in seen:
            of.problems.report(
                "duplicate-title",
                line.title.span,
                f'{body.what} has "{each.title}" twice',
                first=seen[each.title],
            )
        seen.setdefault(each.title, line.title.span)
        made.append(each)
    return m.Schedule(span=node.span, key=symbol.key, name=symbol.name, interleavings=tuple(made))


def _interleaving(of: ExpressionResolver, node: n.Interleaving, scope: Scope) -> m.Interleaving:
    title = of.plain(node.title, "the name of an anomaly")
    body = SettingsBlock(of, f'"{title}"', node.body)
    turns = body.every(n.ScheduleStep)
    if not turns:
        body.missing("no-turns", node.title.span, f"{body.what} has no steps", _EXAMPLE)
    given = [each.arguments[0] for each in body.settings("given")]
    return m.Interleaving(
        span=node.span,
        title=title,
        given=tuple(sql_clients.text_of(of, each, scope) for each in given),
        turns=tuple(
            m.SessionStep(
                span=each.span,
                session=each.session,
                query=sql_clients.text_of(of, each.query, scope),
                returns=of.analyse(each.returns, scope) if each.returns else None,
            )
            for each in turns
        ),
    )


def play(of: ExpressionResolver, node: n.Play, scope: Scope) -> m.Play | None:
    played = of.names.declared(node.schedule, scope, "schedule")
    client = of.names.declared(node.client, scope, "client")
    level = of.text(node.level, scope, "the isolation level") if node.level else None
    showing = (
        of.typed(node.showing, scope, "list", "the list after `showing`") if node.showing else None
    )
    if played is None or client is None:
        return None
    model = of.names.model(client.key)
    if isinstance(model, m.Client) and model.over != "sql":
        of.problems.report(
            "not-sql",
            node.client.span,
            f"`{client.name}` is a client over {model.over}, but `play` needs a client over SQL",
            help='declare one: client sessions over sql "psycopg" on port sql { ... }',
        )
    _check_titles(of, played, showing)
    return m.Play(span=node.span, schedule=played, client=client, level=level, showing=showing)


def _check_titles(
    of: ExpressionResolver, played: m.Reference, showing: m.Expression | None
) -> None:
    """Report anomalies after `showing` that the schedule does not have."""
    model = of.names.model(played.key)
    if not isinstance(model, m.Schedule) or not of.names.is_whole(played.key):
        return
    known = [each.title for each in model.interleavings]
    for each in showing.items if isinstance(showing, m.ListOf) else ():
        if isinstance(each, m.Constant) and each.value not in known:
            of.problems.unknown(
                "unknown-anomaly",
                each.span,
                f'`{played.name}` has no anomaly "{each.value}"',
                str(each.value),
                known,
            )


_EXAMPLE = 'add a session and its query: early "begin"'
