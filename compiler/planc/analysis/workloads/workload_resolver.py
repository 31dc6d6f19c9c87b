"""Semantic analysis of `workload` declarations: request rate, operation mix, keys, values and
target nodes.
"""

from math import inf

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.calls.parameter_defaults import check_generated
from planc.analysis.clients.operation_checks import check_workload_settings
from planc.analysis.expressions.constant_folding import number_of
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.implied_declarations import default_cluster, is_port_ambiguous
from planc.analysis.names.scope import Scope
from planc.analysis.names.symbol_tables import Symbol
from planc.analysis.settings_reader import SettingsBlock
from planc.analysis.workloads.subscriber_resolver import check_writes, is_listening, subscribers
from planc.diagnostics import Severity
from planc.syntax import nodes as n
from planc_vocabulary.operation_semantics import GENERATED_ROLES, parse_meaning
from planc_vocabulary.operation_verbs import LOCAL_READ, OWNERS, STEPS, VERBS, canonical_verb
from planc_vocabulary.protocols import get_protocol
lazy from planc.analysis.workloads.generator_source_resolver import resolve_value_source
lazy from planc.analysis.workloads.suite_resolver import suite


def workload(
    resolver: ExpressionResolver, symbol: Symbol, outer: Scope | None = None
) -> m.Workload | m.Suite | None:
    """Resolve a workload. Return None if its cluster or its client is unknown."""
    assert isinstance(symbol.node, n.Workload)
    return _WorkloadResolver(resolver, symbol, symbol.node, outer).model()


def _peak(ramp: m.Rate) -> m.Expression | None:
    return ramp.start if (number_of(ramp.start) or 0) > (number_of(ramp.end) or inf) else ramp.end


class _WorkloadResolver:
    def __init__(
        self, resolver: ExpressionResolver, symbol: Symbol, node: n.Workload, outer: Scope | None
    ) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.symbol = symbol
        self.node = node
        self.body = SettingsBlock(resolver, f"the workload `{symbol.name}`", node.body)
        self.scope = Scope(symbol.file, {}, outer, incomplete=self.body.broken)
        self.subscribers: tuple[m.Subscribers, ...] = ()

    def model(self) -> m.Workload | m.Suite | None:
        named = self.node.cluster or default_cluster(self.symbol, self.body.setting("client"))
        cluster = self.resolver.names.declared(named, self.scope, "cluster") if named else None
        if self.body.settings("command"):
            return suite(self.body, self.symbol, cluster, self.scope)
        for line in self.body.settings("env"):
            message = f"`env` applies to a `command`, but {self.body.what} has none"
            self.body.missing("client-or-command", line.span, message, "remove this line")
        client = self.client()
        self.subscribers = subscribers(self.body, self.scope, client, cluster)
        mix = self.mix(client, cluster)
        rate, think = self.rate(), self.amount("think", "duration")
        if rate and think:
            self.problems.report(
                "think-in-open-loop",
                think.span,
                "`think` does not apply to a workload with a `rate`, which sends requests on a "
                "schedule",
                help="remove either `rate` or `think`",
            )
        if client and cluster:
            self.check_client_fits(client, cluster)
        client_ramp = self.client_ramp(rate)
        clients = _peak(client_ramp) if client_ramp else self.amount("clients", "number", least=1)
        operations = self.amount("operations", "number", least=1)
        timeout = self.amount("timeout", "duration")
        keys, values = self.keys(), self.values()
        self.check_meanings(client, mix, keys, values)
        if client is None or cluster is None:
            return None
        return m.Workload(
            span=self.node.span,
            key=self.symbol.key,
            name=self.symbol.name,
            is_implied=self.symbol.is_implied,
            cluster=cluster,
            client=client,
            rate=rate,
            think=think,
            mix=mix,
            keys=keys,
            values=values,
            steps=self.steps(client),
            clients=clients,
            client_ramp=client_ramp,
            operations=operations,
            timeout=timeout,
            nodes=self.nodes(cluster),
            processes=self.amount("processes", "number", least=1),
            subscribers=self.subscribers,
        )

    def nodes(self, cluster: m.Reference) -> m.Expression | None:
        """Resolve the target nodes. The cluster's nodes can be referred to by bare names."""
        node = self.body.setting("nodes")
        model = self.resolver.names.model(cluster.key)
        if node is None or not isinstance(model, m.Cluster):
            return None
        node_scope = self.scope.inner()
        node_scope.nodes = {name: [cluster.key] for name in model.node_names}
        return self.resolver.functions.nodes(node, node_scope)

    def client(self) -> m.Reference | None:
        node = self.body.setting("client")
        if node is None:
            self.body.missing(
                "workload-without-client",
                self.node.name.span,
                f"{self.body.what} does not name a client",
                'add `client NAME`, or `command "..."` to run your own tests',
            )
        if isinstance(node, n.Name | n.Attribute):
            return self.resolver.names.declared(node, self.scope, "client")
        return None

    def check_meanings(
        self,
        reference: m.Reference | None,
        mix: tuple[tuple[str, float], ...],
        keys: m.Keys | None,
        values: m.Values | None,
    ) -> None:
        client = self.resolver.names.model(reference.key) if reference else None
        if isinstance(client, m.Client) and not self.body.broken:
            names = {name for name, _ in mix} or {each.name for each in client.operations}
            used_operations = [each for each in client.operations if each.name in names]
            place = self.body.only(n.Mix) or self.node.name
            for operation in used_operations:
                check_generated(self.problems, operation, place.span)
            lines = [each.span if each else None for each in (keys, values)]
            if values is not None and values.described is not None:
                self.check_generated_values_used(used_operations, values)
                lines[1] = None
            check_workload_settings(self.problems, used_operations, *lines)
            check_writes(self.body, client, mix)

    def check_generated_values_used(self, operations: list[m.Operation], values: m.Values) -> None:
        """Report generated values that no operation sends, since the test would pass vacuously."""
        roles = {*parse_meaning(each.means).roles for each in operations}
        if operations and roles.isdisjoint(GENERATED_ROLES):
            self.problems.report(
                "unused-values",
                values.span,
                "no operation of this workload takes a generated value",
                help="mark the parameter with `value NAME`",
                severity=Severity.ERROR,
            )

    def check_client_fits(self, reference: m.Reference, cluster: m.Reference) -> None:
        """Check that the cluster's services have the port and the role that the client needs."""
        client = self.resolver.names.model(reference.key)
        services = self.resolver.names.services(cluster)
        if not isinstance(client, m.Client) or not services:
            return
        roles = [*service.role_names() for service in services]
        if client.route == "leader" and "leader" not in roles:
            self.problems.report(
                "no-such-role",
                reference.span,
                f"`{client.name}` routes to the leader, but no service of `{cluster.name}` has "
                "that role",
                help='declare it in the service: role leader when status.role == "leader"',
            )
        self.check_port(client, services, reference, cluster)

    def check_port(
        self,
        client: m.Client,
        services: list[m.Service],
        reference: m.Reference,
        cluster: m.Reference,
    ) -> None:
        # An ambiguous default has been reported at the client.
        if (
            client.port is None
            and not is_port_ambiguous(self.resolver.names.registry[client.key])
            and get_protocol(client.over).needs_port
        ):
            ambiguous_service = next(
                (each for each in services if not each.has_default_port()), None
            )
            if ambiguous_service is not None:
                self.problems.report(
                    "client-port",
                    reference.span,
                    f"`{client.name}` does not specify which port of "
                    f"`{ambiguous_service.name}` it uses",
                    help=f"write `client {client.name} over {client.over} on port "
                    + ("NUMBER`" if ambiguous_service.compose else "NAME`"),
                )
        CallResolver(self.resolver).check_client_port(client, services, reference.span)

    def amount(self, word: str, want: str, least: float | None = None) -> m.Expression | None:
        node = self.body.setting(word)
        if node is None:
            return None
        positive = least is None
        return self.resolver.amount(
            node, self.scope, want, f"`{word}`", least=least, positive=positive
        )

    # --- the load -------------------------------------------------------------------------------

    def rate(self) -> m.Rate | None:
        line = self.body.only(n.Rate)
        if line is None:
            return None
        resolver, scope = self.resolver, self.scope
        return m.Rate(
            span=line.span,
            start=resolver.amount(
                line.start, scope, "rate", "the rate", positive=line.end is None, least=0
            ),
            end=resolver.amount(line.end, scope, "rate", "the rate", positive=True)
            if line.end
            else None,
            over=resolver.amount(
                line.over, scope, "duration", "the duration of the ramp", positive=True
            )
            if line.over
            else None,
        )

    def client_ramp(self, rate: m.Rate | None) -> m.Rate | None:
        line, amount = self.body.setting_line("clients"), self.resolver.amount
        if line is None or len(line.arguments) == 1:
            return None
        self.body.setting("clients")  # It reports a second line.
        if rate is not None:
            message = "with a `rate`, more clients send no more requests, so they cannot ramp"
            help = "remove `rate`, or let the rate ramp: `rate 10/s to 200/s over 10s`"
            self.problems.report("think-in-open-loop", line.span, message, help=help)
        start, end, over = line.arguments
        return m.Rate(
            span=line.span,
            start=amount(start, self.scope, "number", "`clients`", least=0),
            end=amount(end, self.scope, "number", "`clients`", least=1),
            over=amount(over, self.scope, "duration", "the duration of the ramp", positive=True),
        )

    def mix(
        self, client: m.Reference | None, cluster: m.Reference | None
    ) -> tuple[tuple[str, float], ...]:
        line = self.body.only(n.Mix)
        if line is None:
            return self.default_mix(client, cluster)
        self.body.unique([name for name, _ in line.parts], "the mix lists")
        model = self.resolver.names.model(client.key) if client else None
        found: list[tuple[str, float]] = []
        for name, share in line.parts:
            if isinstance(model, m.Client):
                CallResolver(self.resolver).check_operation(model, name, None)
            value = self.resolver.number(share, self.scope, "percent", f"the share of `{name.id}`")
            if value is not None:
                found.append((name.id, value))
        self.check_sum(line, found)
        return tuple(found)

    def default_mix(
        self, client: m.Reference | None, cluster: m.Reference | None
    ) -> tuple[tuple[str, float], ...]:
        """Return the default mix, without streams, steps of flows, set-up calls and lookups."""
        model = self.resolver.names.model(client.key) if client else None
        if not isinstance(model, m.Client):
            return ()
        left_out = {*op.calls for op in model.operations}
        left_out |= {op.name for op in model.operations if op.resume or is_listening(op)}
        left_out |= {each.operation for each in self.subscribers if each.client.key == model.key}
        left_out |= self.set_up_calls(model, cluster) if cluster else set()
        if len(model.operations) > 1:
            left_out |= {op.name for op in model.operations if op.name == LOCAL_READ}
            left_out |= {
                e.name for e in model.operations if (e.name, len(e.parameters)) == (OWNERS, 1)
            }
        if model.over != "sql" and not left_out:
            return ()
        operation_names = [
            op.name
            for op in model.operations
            if op.name not in left_out
            if model.over != "sql" or op.calls or parse_meaning(op.means).verb in VERBS
        ]
        return tuple((name, 1 / len(operation_names)) for name in operation_names)

    def set_up_calls(self, client: m.Client, cluster: m.Reference) -> set[str]:
        """Return the operations that `after ready` calls, and that no checker knows.

        If the checkers know no operation of the client, nothing tells its set-up from its load.
        """
        unknown = {op.name for op in client.operations if parse_meaning(op.means).verb not in VERBS}
        if len(unknown) in (0, len(client.operations)):
            return set()
        owners = [self.resolver.names.model(cluster.key), *self.resolver.names.services(cluster)]
        steps = [e.after_ready for e in owners if isinstance(e, m.Cluster | m.Service)]
        calls = (e for e in m.walk(tuple(filter(None, steps))) if isinstance(e, m.ClientCall))
        return unknown & {each.operation for each in calls if each.client.key == client.key}

    def check_sum(self, line: n.Mix | n.TransactionSteps, found: list[tuple[str, float]]) -> None:
        total = sum(share for _, share in found)
        if found and len(found) == len(line.parts) and abs(total - 1) > 1e-6:
            self.problems.report(
                "mix-not-whole",
                line.span,
                f"the shares of a mix must add up to 100%, but these add up to {total * 100:g}%",
                help=f"reduce the shares by {(total - 1) * 100:g}%"
                if total > 1
                else f"assign the remaining {(1 - total) * 100:g}% to these operations or to "
                "another one",
            )

    def steps(self, client: m.Reference | None) -> m.TransactionSteps | None:
        """Resolve the length and step mix of transactions, using the checkers' verbs."""
        line = self.body.only(n.TransactionSteps)
        if line is None:
            return None
        count = self.resolver.amount(
            line.count, self.scope, "number", "the number of steps", least=1, is_drawn=True
        )
        low, high = (count.low, count.high) if isinstance(count, m.Interval) else (count, count)
        model = self.resolver.names.model(client.key) if client else None
        shares: list[tuple[str, float]] = []
        for name, share in line.parts:
            operation = model.operation(name.id) if isinstance(model, m.Client) else None
            verb = parse_meaning(operation.means).verb if operation else canonical_verb(name.id)
            value = self.resolver.number(share, self.scope, "percent", f"the share of `{name.id}`")
            if verb not in STEPS:
                self.problems.report(
                    "strange-step",
                    name.span,
                    f"`{name.id}` is not a step that the transaction checkers understand",
                    help=f"a step is one of {', '.join(STEPS)}",
                )
            elif value is not None:
                shares.append((verb, value))
        self.check_sum(line, shares)
        return m.TransactionSteps(span=line.span, low=low, high=high, shares=tuple(shares))

    def keys(self) -> m.Keys | None:
        line = self.body.only(n.Keys)
        if line is None:
            return None
        parameter = None
        if line.parameter is not None:
            parameter = self.resolver.number(
                line.parameter, self.scope, "number", "the exponent of zipf", positive=True, most=10
            )
            if line.distribution != "zipf":
                self.problems.report(
                    "needless-parameter",
                    line.parameter.span,
                    f"`{line.distribution}` takes no parameter; only zipf has an exponent",
                )
        count = self.resolver.amount(
            line.count, self.scope, "number", "the number of keys", least=1
        )
        return m.Keys(
            span=line.span,
            count=count,
            distribution=line.distribution,
            parameter=parameter,
            name=line.name.id if line.name else None,
        )

    def values(self) -> m.Values | None:
        line = self.body.only(n.Values)
        if line is None:
            return None
        if line.described is not None:
            source = resolve_value_source(self.resolver, line.described, line.kind, self.scope)
            return m.Values(span=line.span, form=line.kind, described=source)
        if line.kind == "unique" or line.size is None:
            return m.Values(span=line.span, form="unique")
        size = self.resolver.amount(
            line.size, self.scope, "size", "the size of a value", positive=True, is_drawn=True
        )
        low, high = (size.low, size.high) if isinstance(size, m.Interval) else (size, None)
        return m.Values(span=line.span, form="size", low=low, high=high)
