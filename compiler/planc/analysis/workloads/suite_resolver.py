"""Semantic analysis of a `workload` with a test command in place of a client."""

from planc import model as m
from planc.analysis.calls import command_resolver
from planc.analysis.expressions.node_types import NODE_WORDS
from planc.analysis.names.scope import Local, Scope
from planc.analysis.names.symbol_tables import Symbol
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n

_SETTINGS = ("command", "env", "timeout")


def suite(
    body: SettingsBlock, symbol: Symbol, cluster: m.Reference | None, outer: Scope
) -> m.Suite | None:
    resolver, command, timeout = body.resolver, body.setting("command"), body.setting("timeout")
    for line in body.lines:
        if not isinstance(line, n.Broken) and getattr(line, "word", "") not in _SETTINGS:
            body.problems.report(
                "client-or-command",
                line.span,
                f"{body.what} has a `command`, so it takes only `env` and `timeout`",
                help="remove this line, or move it to a workload with a `client`",
            )
    if cluster is None or command is None:
        return None
    services = resolver.names.services(cluster)
    ports = tuple(services[0].port_names()) if services else None
    words = {
        "node": Local("word", "any", fields=NODE_WORDS, what="field of a node"),
        "port": Local("word", "any", fields=ports, what="port"),
        "junit": Local("word", "text"),
    }
    scope = outer.inner(words)
    if isinstance(model := resolver.names.model(cluster.key), m.Cluster):
        scope.nodes = {name: [cluster.key] for name in model.node_names}
    return m.Suite(
        span=symbol.node.span,
        key=symbol.key,
        name=symbol.name,
        cluster=cluster,
        command=command_resolver.command(resolver, command, scope, "`command`"),
        env=body.pairs("env", body.settings("env"), scope),
        timeout=resolver.amount(timeout, outer, "duration", "`timeout`", positive=True)
        if timeout
        else None,
    )
