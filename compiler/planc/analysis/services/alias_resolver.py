"""Semantic analysis of `alias` and `move alias`."""

import re
from collections.abc import Sequence

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.diagnostics import did_you_mean
from planc.syntax import nodes as n
from planc_vocabulary.phrases import available_names

_DNS_NAME = re.compile(r"(?=.{1,253}$)\w[\w-]{0,62}(\.\w[\w-]{0,62})*", re.ASCII)


def aliases(body: SettingsBlock, scope: Scope) -> tuple[str, ...]:
    names = (
        _dns_name(body, each, scope) for line in body.settings("alias") for each in line.arguments
    )
    return tuple(dict.fromkeys(filter(None, names)))


def node_aliases(body: SettingsBlock, cluster: m.Cluster, scope: Scope) -> tuple[m.NodeAlias, ...]:
    names, found = body.resolver.names, []
    for line in body.settings("node_alias"):
        text, target = line.arguments
        assert isinstance(target, n.Name)
        keys = [each.service.key for each in cluster.members]
        services = [each for each in map(names.model, keys) if isinstance(each, m.Service)]
        roles = [*each.role_names() for each in services]
        known = [*cluster.node_names, *roles]
        target = n.Name(target.span, cluster.node_called(target.id) or target.id)
        if target.id not in known and cluster.counted and all(map(names.is_complete, keys)):
            body.problems.report(
                "bad-alias",
                target.span,
                f"`{target.id}` is neither a node nor a role of {body.what}",
                help=did_you_mean(target.id, known) or f"write one of {available_names(known)}",
            )
        is_role = target.id in roles and target.id not in cluster.node_names
        if name := _dns_name(body, text, scope):
            found.append(m.NodeAlias(span=line.span, name=name, to=target.id, is_role=is_role))
    return tuple(found)


def check_moving_names(
    resolver: ExpressionResolver, faults: Sequence[m.FaultInjection], clusters: Sequence[m.Cluster]
) -> None:
    """Check that each name of a scenario that moves has one meaning, and stays in its cluster."""
    report, owners = resolver.problems.report, dict[str, m.Cluster]()
    taken = {name.lower() for e in clusters for name in (e.name, *e.aliases, *e.node_names)}
    for cluster in clusters:
        for alias in cluster.node_aliases:
            if alias.name.lower() in {"localhost", *taken, *owners}:
                message = f"`{alias.name}` is already the name of a node, a cluster or an alias"
                report("bad-alias", alias.span, message, help="choose another name")
            owners[alias.name.lower()] = cluster
    for fault in faults:
        if fault.name != "move_name" or not isinstance(fault.pattern, m.Constant):
            continue
        name, target = str(fault.pattern.value), fault.targets[0]
        if (owner := owners.get(name.lower())) is None:
            fix = did_you_mean(name, owners) or f'declare it in the cluster: alias "{name}" to NODE'
            message = f"no cluster of the scenario has an alias `{name}` that can move"
            if all(resolver.names.is_complete(each.key) for each in clusters):
                report("bad-alias", fault.pattern.span, message, help=fix)
            continue
        whole = resolver.names.cluster(target)
        if (whole and (whole.name != owner.name or len(whole.node_names) > 1)) or (
            isinstance(target, m.NodeReference) and target.cluster.name != owner.name
        ):
            message = f"`{name}` can move only to one node of `{owner.name}`"
            report("bad-alias", target.span, message, help=f"write `any 1 of {owner.name}`")


def _dns_name(body: SettingsBlock, text: n.Expr, scope: Scope) -> str | None:
    known = body.problems.total
    alias = body.resolver.known_text(text, scope, "an alias")
    if _DNS_NAME.fullmatch(alias):
        return alias
    if body.problems.total == known:
        body.problems.report(
            "bad-alias",
            text.span,
            f"`{alias[:60]}` is not a DNS name",
            help='use letters, digits, `-` and `_`, with dots between labels: "db.internal"',
        )
    return None
