"""Semantic analysis of `cluster` declarations: node counts, node names, parameters and links."""

from itertools import islice

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.analysis.services.after_ready_resolver import after_ready
from planc.analysis.services.alias_resolver import aliases, node_aliases
from planc.analysis.services.lifecycle_resolver import dependencies
from planc.analysis.services.target_resolver import with_target
from planc.analysis.settings_reader import SettingsBlock
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_vocabulary.limits import NODES


def cluster(
    resolver: ExpressionResolver, node: n.Cluster, key: str, scope: Scope, *, own: bool
) -> m.Cluster:
    """Resolve a cluster. A scenario's `own` cluster need not have a constant node count."""
    return _ClusterResolver(resolver, node, key, scope, own).model()


def settings(
    body: SettingsBlock, scope: Scope, members: tuple[m.Nodes, ...], *, is_complete: bool
) -> tuple[tuple[str, m.Expression], ...]:
    """Resolve `set PARAM = VALUE`, which must match a parameter of one of the services.

    Unless `is_complete`, a line of nodes is invalid, so that parameters may be missing.
    """
    resolver = body.resolver
    services = [resolver.names.model(member.service.key) for member in members]
    known = dict(p for s in services if isinstance(s, m.Service) for p in s.params)
    lines = body.settings("set")
    names = [line.arguments[0] for line in lines if isinstance(line.arguments[0], n.Name)]
    body.unique(names, f"{body.what} sets")

    def value_of(name: n.Name, value: n.Expr) -> m.Expression:
        if name.id in known:
            return resolver.like(value, scope, known[name.id], f"the parameter `{name.id}`")
        if is_complete:
            message = f"no service of {body.what} has a parameter `{name.id}`"
            body.problems.unknown("unknown-parameter", name.span, message, name.id, known)
        return resolver.analyse(value, scope)

    return tuple(
        (name.id, value_of(name, line.arguments[1]))
        for name, line in zip(names, lines, strict=True)
    )


class _ClusterResolver:
    def __init__(
        self, resolver: ExpressionResolver, node: n.Cluster, key: str, scope: Scope, own: bool
    ) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.node = node
        self.key = key
        self.scope = scope
        self.own = own
        self.body = SettingsBlock(resolver, f"the cluster `{node.name.id}`", node.body)
        self.names: dict[str, Span] = {}
        self.services: dict[str, str] = {}
        self.numbered = 0
        """The number of unlabelled nodes so far."""
        self.counted = not self.body.broken
        if self.body.broken:
            resolver.names.unsure.add("n")

    def model(self) -> m.Cluster:
        members = tuple(
            resolved
            for line in self.body.every(n.Nodes)
            if (resolved := self.member(line)) is not None
        )
        if not self.body.every(n.Nodes):
            self.body.missing(
                "empty-cluster",
                self.node.name.span,
                f"{self.body.what} has no nodes",
                "add `nodes 3 of SERVICE`",
            )
        is_complete = len(members) == len(self.body.every(n.Nodes))
        retransmit = self.body.setting("retransmit")
        cluster = m.Cluster(
            span=self.node.span,
            key=self.key,
            name=self.node.name.id,
            members=members,
            settings=settings(self.body, self.scope, members, is_complete=is_complete),
            links=self.links(),
            retransmit=self.resolver.seconds(retransmit, self.scope, "`retransmit`")
            if retransmit
            else None,
            depends=dependencies(self.body, self.node.name.id, self.scope),
            aliases=aliases(self.body, self.scope),
            node_names=tuple(self.names),
            node_services=tuple(self.services[name] for name in self.names),
            counted=self.counted,
        )
        cluster = cluster.changed(node_aliases=node_aliases(self.body, cluster, self.scope))
        cluster = with_target(cluster, self.body, self.scope)
        return cluster.changed(after_ready=self.after_ready(cluster))

    def after_ready(self, cluster: m.Cluster) -> m.AfterReady | None:
        """Resolve the steps, which can name the cluster itself and its nodes."""
        scope = self.scope.inner()
        scope.nodes = {
            name: [self.key] for name in cluster.node_names if scope.file.is_free_for_node(name)
        }
        unfinished, key = (
            self.resolver.names.unfinished,
            (self.key, self.problems.open_declarations),
        )
        unfinished[key] = cluster
        try:
            return after_ready(self.body, scope)
        finally:
            del unfinished[key]

    # --- nodes ----------------------------------------------------------------------------------

    def member(self, line: n.Nodes) -> m.Nodes | None:
        known = self.problems.total
        count = self.count(line.count)
        if self.problems.total > known:
            # The count is invalid. Do not also report the nodes' names as unknown.
            self.resolver.names.unsure.add(line.label.id if line.label else "n")
        service = self.resolver.names.declared(line.service, self.scope, "service")
        before = len(self.names)
        self.name_nodes(line, count)
        key = service.key if service else ""
        self.services |= dict.fromkeys(islice(reversed(self.names), len(self.names) - before), key)
        if service is None:
            self.counted = False
            return None
        return m.Nodes(
            span=line.span,
            count=count,
            service=service,
            label=line.label.id if line.label else None,
            zone=line.zone,
            spare=line.spare,
        )

    def count(self, node: n.Expr) -> m.Expression:
        """Resolve a node count. It must be constant in a file-level cluster."""
        what = "the number of nodes"
        resolved_count = self.resolver.amount(
            node, self.scope, "number", what, least=1, most=NODES.most
        )
        if (
            not constant_folding.known(resolved_count)
            and not self.own
            and resolved_count.type != "any"
        ):
            self.problems.report("not-constant", node.span, f"{what} must be known at compile time")
        value = constant_folding.number_of(resolved_count)
        if value is not None and value != int(value):
            self.problems.report("not-whole", node.span, f"{what} must be a whole number")
        return resolved_count

    def name_nodes(self, line: n.Nodes, count: m.Expression) -> None:
        """Name the nodes n1..nK, or gw1..gwK for the label `gw`. A single labelled node is `gw`."""
        number = self.largest(count)
        if number is None or not 0 < number <= NODES.most or len(self.names) > NODES.most:
            self.counted = False
            return
        total = int(number)
        label = line.label.id if line.label else "n"
        first = 0 if line.label else self.numbered
        self.numbered += 0 if line.label else total
        if line.label and total == 1:
            self.take(label, line)
            return
        names = [f"{label}{index}" for index in range(first + 1, first + total + 1)]
        duplicates = [name for name in names if name in self.names]
        for name in [*duplicates[:1], *(name for name in names if name not in self.names)]:
            self.take(name, line)

    def largest(self, count: m.Expression) -> float | None:
        """Return the count, or its largest value in a scenario's loop."""
        if isinstance(count, m.Reference) and (local := self.scope.find(count.name)):
            return max(local.values, default=None)
        return constant_folding.number_of(count)

    def take(self, name: str, line: n.Nodes) -> None:
        if name in self.names:
            self.problems.report(
                "duplicate-node",
                line.span,
                f"{self.body.what} has two nodes named `{name}`",
                first=self.names[name],
                help="give them different names: nodes 2 of SERVICE as NAME",
            )
        self.names[name] = line.span

    # --- settings -------------------------------------------------------------------------------

    def links(self) -> m.NormalLinks | None:
        line = self.body.only(n.NormalLinks)
        if line is None:
            return None
        resolver, scope = self.resolver, self.scope
        delay = resolver.scalar(line.delay, scope, "duration", "the delay of a link")
        center, spread = (
            (delay.center, delay.spread) if isinstance(delay, m.Spread) else (delay, None)
        )
        known = constant_folding.number_of(center)
        if known is None and delay.type != "any":
            self.problems.report(
                "not-constant",
                line.delay.span,
                "the delay of a cluster's links must be known at compile time",
            )
        if known is not None and known < 0:
            self.problems.report("not-positive", line.delay.span, "a delay must not be negative")
        return m.NormalLinks(
            span=line.span,
            delay=known or 0.0,
            jitter=constant_folding.number_of(spread) or 0.0,
            loss=resolver.number(line.loss, scope, "percent", "the packet loss")
            if line.loss
            else None,
            rate=resolver.number(line.rate, scope, "bandwidth", "the rate of a link", positive=True)
            if line.rate
            else None,
        )
