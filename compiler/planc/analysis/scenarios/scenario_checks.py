"""Whole-scenario consistency checks, such as that the clusters, injected bugs and time markers it
uses are valid.
"""

from functools import partial

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.loop_resolver import has_unknown_parts
from planc.analysis.expressions.request_values import check_request_nodes
from planc.analysis.names.scenario_dependencies import dependencies_of
from planc.analysis.names.symbol_tables import FileSymbols, Symbol
from planc.analysis.scenarios.allowed_requests import check_allowed_requests
from planc.analysis.scenarios.changed_clusters import with_dependents
from planc.analysis.scenarios.idle_workers import allows_idle_workers, report_idle_worker
from planc.analysis.scenarios.scenario_workers import ScenarioWorkers
from planc.analysis.services.alias_resolver import check_moving_names
from planc.analysis.services.image_resolver import has_configured_image
from planc.analysis.settings_reader import SettingsBlock
from planc.analysis.statements.cross_service_resolver import check_selections
from planc.diagnostics import Severity
from planc.model.blocks import inlined
from planc.syntax import nodes as n
from planc.vocabulary import BACKENDS, FAULTS
from planc_vocabulary.measures import MEASURES

_FAULT_MEASURES = ("recovery",)
_FAULT_WINDOWS = ("during faults", "before faults", "after heal")
_NEEDS_CLIENT = "planc does not see the requests of a `command`; use a workload with a `client`"
NOT_STEPS = (n.Setting, n.Ids, n.Cases, n.Allow, n.Cluster, n.Mock, n.Workload, n.Client)
"""The lines of a scenario that declare or configure something, and do not run."""


def check_scenario(
    resolver: ExpressionResolver,
    node: n.Scenario,
    scenario: m.Scenario,
    file: FileSymbols,
    body: SettingsBlock,
) -> m.Scenario:
    """Check a scenario, and record the clusters, mocks and capabilities that it needs."""
    return _ScenarioChecker(resolver, node, scenario, file, body).check()


class _ScenarioChecker:
    def __init__(
        self,
        resolver: ExpressionResolver,
        node: n.Scenario,
        scenario: m.Scenario,
        file: FileSymbols,
        body: SettingsBlock,
    ) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.node = node
        self.scenario = scenario
        self.file = file
        self.body = body
        self.needed = dependencies_of(m.references(scenario), resolver.names.registry)
        self.items = [*m.walk(scenario), *(i for each in self.faults() for i in m.walk(each))]
        spans = (node.span, *(each.span for each in self.needed))
        self.has_errors = file.incomplete or self.problems.has_errors_in(spans)
        """The model then lacks a line, so no check may conclude anything from what is absent."""

    def faults(self) -> list[m.Declaration]:
        return [each for each in self.needed if isinstance(each, m.FaultDeclaration)]

    def check(self) -> m.Scenario:
        if not self.has_errors:
            check_allowed_requests(self.problems, self.node, self.needed)
        steps = [part for part in self.node.body if not isinstance(part, NOT_STEPS)]
        if all(isinstance(each, n.AfterScenario) for each in steps):
            self.problems.report(
                "empty-scenario", self.node.title.span, "the scenario has no steps"
            )
        clusters = self.with_stacks(self.clusters())
        clusters = self.with_workers(clusters)
        if not self.has_errors:
            self.check_programs(clusters)
            self.check_bare_nodes()
            self.check_catches(clusters)
            self.check_time()
            self.check_marks()
            self.check_records()
            check_selections(self.problems, self.items, self.needed)
            self.check_operations()
            self.check_faults()
        # A scenario's cluster replaces the file-level cluster of that name, for workloads as well.
        registry = self.resolver.names.registry
        own_clusters = with_dependents(self.scenario.own_clusters, clusters, registry)
        own = {each.name for each in own_clusters}
        injections = [each for each in self.items if isinstance(each, m.FaultInjection)]
        self.check_capabilities(injections)
        self.check_fault_ports(injections, clusters)
        if not self.has_errors:
            started = {each.name: each for each in (*clusters, *self.scenario.own_clusters)}
            check_moving_names(self.resolver, injections, list(started.values()))
            blocks = [self.node.span, *(each.span for each in self.faults())]
            check_request_nodes(self.resolver, blocks, list(started.values()))
        return self.scenario.changed(
            clusters=tuple(each.key for each in clusters if each.name not in own),
            own_clusters=own_clusters,
            mocks=self.mocks(clusters),
            capabilities=tuple(sorted({*each.capabilities for each in injections})),
            unpacked_lets=self.unpacked_lets(),
        )

    def unpacked_lets(self) -> tuple[str, ...]:
        """Return those of its file, whether it uses them or not, and those of libraries in use."""
        own = (each.model for each in self.file.symbols.values() if each.kind == "let")
        lets = (each for each in (*own, *self.needed) if isinstance(each, m.Let))
        return tuple(dict.fromkeys(each.key for each in lets if has_unknown_parts(each)))

    def mocks(self, clusters: list[m.Cluster]) -> tuple[str, ...]:
        """Return the mocks to start. Nodes find a mock by name, so the scenario's own replace."""
        own = {each.name: each.key for each in self.scenario.own_mocks}
        needed = (each for each in self.all_dependencies(clusters) if isinstance(each, m.Mock))
        return (*(each.key for each in needed if each.name not in own), *own.values())

    def all_dependencies(self, clusters: list[m.Cluster]) -> list[m.Declaration]:
        keys = [*m.references(self.scenario), *(each.key for each in clusters)]
        return dependencies_of(keys, self.resolver.names.registry)

    # --- clusters -------------------------------------------------------------------------------

    def clusters(self) -> list[m.Cluster]:
        """Return the referenced clusters, or else the file's only cluster."""
        found = [each for each in self.needed if isinstance(each, m.Cluster)]
        found += [each for each in self.scenario.own_clusters if each not in found]
        services = [each for each in self.items if isinstance(each, m.Explore | m.Play)]
        known = self.file.clusters
        if (
            not found
            and known
            and len({each.stack or each.key for each in known}) == 1
            and known[0].stack
        ):
            return [model for each in known if isinstance(model := each.model, m.Cluster)]
        for call in self.calls():
            found += [each for each in self.clusters_for(call, found) if each not in found]
        if found or not (self.calls() or services):
            return found
        if len(known) == 1 and isinstance(model := known[0].model, m.Cluster):
            started = dependencies_of([model.key], self.resolver.names.registry)
            return [each for each in started if isinstance(each, m.Cluster)]
        if not self.has_errors:
            names = ", ".join(f"`{symbol.name}`" for symbol in known)
            self.problems.report(
                "which-cluster",
                self.node.title.span,
                "the scenario does not specify a cluster",
                help=f"refer to one of {names}"
                if known
                else "declare one: cluster NAME { nodes 3 of SERVICE }",
            )
        return []

    def clusters_for(self, call: m.ClientCall, used: list[m.Cluster]) -> list[m.Cluster]:
        """Return the only cluster with the port of a call and its dependencies, if needed."""
        names = self.resolver.names
        client = names.model(call.client.key)
        if call.on is not None or not isinstance(client, m.Client) or client.port is None:
            return []
        port = client.port
        has_port = partial(self.has_port, port)
        # Any node may listen on a number that it does not declare.
        if any(map(has_port, self.with_stacks(used))) or (used and port.isdecimal()):
            return []
        implied = [each for each in self.file.all_clusters().values() if each.is_implied]
        fitting = self.with_port(port, self.file.clusters)
        if not fitting and not port.isdecimal():
            fitting = self.with_port(port, implied)
        started = dependencies_of(fitting, names.registry) if len(fitting) == 1 else []
        return [each for each in started if isinstance(each, m.Cluster)]

    def with_port(self, port: str, clusters: list[Symbol]) -> list[str]:
        models = (each.model for each in clusters)
        return [e.key for e in models if isinstance(e, m.Cluster) and self.has_port(port, e)]

    def check_bare_nodes(self) -> None:
        """Report a bare node of a declared cluster that could mean a lone service as well."""
        if not any(isinstance(each, m.Cluster) and each.is_implied for each in self.needed):
            return
        parts, names = list(m.walk(self.scenario)), self.resolver.names
        named = filter(None, (names.cluster(e) for e in parts if isinstance(e, m.Reference)))
        lone = {each.name: each for each in named if each.is_implied}
        for node in parts:
            if isinstance(node, m.NodeReference) and node.span == node.cluster.span:
                others = [e for e in lone.values() if e.name != node.cluster.name]
                owners = [node.cluster.key, *(e.key for e in others if node.name in e.node_names)]
                if not self.problems.has_errors([node.span.path]):
                    names.check_one_owner(n.Name(node.span, node.name), owners)

    def has_port(self, port: str, cluster: m.Cluster) -> bool:
        services = (self.resolver.names.model(member.service.key) for member in cluster.members)
        return any(isinstance(each, m.Service) and each.accepts_port(port) for each in services)

    def with_workers(self, clusters: list[m.Cluster]) -> list[m.Cluster]:
        """Add the declared workers of some clusters, and report those that cannot start unasked."""
        explores = any(isinstance(each, m.ExploreTogether) for each in self.items)
        if allows_idle_workers(self.scenario) and not explores:
            return clusters
        registry = self.resolver.names.registry
        search = ScenarioWorkers(clusters, self.file, registry, self.may_get_requests)
        workers = search.choose(through_mocks=explores)
        for worker in workers.doubtful:
            help = "name it in an `expect ready(...)`, and give each call an `on`"
            report_idle_worker(self.problems, self.scenario, worker, help)
        return self.with_stacks(clusters + workers.started) if workers.started else clusters

    def may_get_requests(self, cluster: m.Cluster) -> bool:
        keys = (call.client.key for call in self.calls() if call.on is None)
        return any(
            client.port is None or self.has_port(client.port, cluster)
            for client in map(self.resolver.names.model, keys)
            if isinstance(client, m.Client)
        )

    def with_stacks(self, clusters: list[m.Cluster]) -> list[m.Cluster]:
        """Return the newest version of each cluster, and all other clusters of their stacks."""
        file, registry = self.file, self.resolver.names.registry
        if not file.groups:
            return clusters
        found: dict[str, m.Cluster] = {}
        pending = [registry[each.key] for each in reversed(clusters)]
        while pending:
            symbol = file.newest(pending.pop())
            if symbol.key not in found and isinstance(model := symbol.model, m.Cluster):
                found[symbol.key] = model
                needed = dependencies_of([symbol.key], registry)
                pending[:0] = [registry[each.key] for each in needed if isinstance(each, m.Cluster)]
                if symbol.stack:
                    stack = (each for each in file.groups.values() if each.stack == symbol.stack)
                    pending[:0] = reversed([each for each in stack if each.key not in found])
        return list(found.values())

    def check_programs(self, clusters: list[m.Cluster]) -> None:
        """Report a service without a program that a cluster would have to start."""
        names = self.resolver.names
        started = (each for each in clusters if each.pods is None and not each.addresses)
        for key in (nodes.service.key for each in started for nodes in each.members):
            service = names.model(key)
            if not isinstance(service, m.Service) or service.has_program or not service.ports:
                continue
            if names.is_complete(key) and not has_configured_image(self.body, service.name):
                self.problems.report(
                    "no-program",
                    names.registry[key].span,
                    f"the service `{service.name}` does not declare a program to run",
                    help='add `command "..."`, `python "module:function"` or `image "NAME"`, or '
                    "give its cluster pods or `addresses`",
                )

    def calls(self) -> list[m.ClientCall]:
        """Return the calls that need a target node."""
        return [each for each in self.items if isinstance(each, m.ClientCall)]

    def check_fault_ports(
        self, injections: list[m.FaultInjection], clusters: list[m.Cluster]
    ) -> None:
        """Report a fault on a port that no node or mock of the scenario has."""
        named = [each for each in injections if each.port and not each.port.isdecimal()]
        declared = self.all_dependencies(clusters) if named else []
        services = [each for each in declared if isinstance(each, m.Service)]
        ports = dict.fromkeys(port for each in services for port in each.port_names())
        if any(isinstance(each, m.Mock) for each in declared):
            ports["http"] = None
        complete = all(self.resolver.names.is_complete(each.key) for each in services)
        if services and complete:
            for each in named:
                if each.port is not None and each.port not in ports:
                    message = f"no node of the scenario has the port `{each.port}`"
                    self.problems.unknown("unknown-port", each.span, message, each.port, ports)
        for each in injections:
            if each.port and each.port.isdecimal() and not 0 < int(each.port) < 65536:
                message = f"there is no port {each.port}"
                self.problems.report("unknown-port", each.span, message, help="write 1 to 65535")

    def check_capabilities(self, injections: list[m.FaultInjection]) -> None:
        """Report the first fault after which none of the allowed backends can run the scenario.

        `check --on` reports what an individual backend lacks.
        """
        skipped = {name for name, _ in self.scenario.skip_on}
        allowed = set(BACKENDS).intersection(self.scenario.only_on or BACKENDS) - skipped
        qualifier = "in this release" if allowed == set(BACKENDS) else "that the scenario runs on"
        capable = set(allowed)
        for injection in injections:
            if injection.capability is None:
                continue
            lacking = {
                name for name in capable if injection.capability not in BACKENDS[name].capabilities
            }
            if lacking and lacking == capable:
                form = FAULTS[injection.name].form
                others = "" if capable == allowed else " and the faults before it"
                self.problems.report(
                    "no-backend-can",
                    injection.span,
                    f"no backend {qualifier} supports `{form}`{others}: it needs the capability "
                    f"`{injection.capability}`",
                    help="the scenario will be inconclusive",
                    severity=Severity.NOTE,
                )
                return
            capable -= lacking

    # --- claims and expectations ------------------------------------------------------------------

    def check_catches(self, clusters: list[m.Cluster]) -> None:
        """Check that each planted bug in `catches` belongs to a service of the scenario."""
        references = [member.service for each in clusters for member in each.members]
        references += [e.service for e in self.items if isinstance(e, m.Version) and e.service]
        models = [self.resolver.names.model(reference.key) for reference in references]
        services = [each for each in models if isinstance(each, m.Service)]
        plants = {plant.name for service in services for plant in service.plants}
        is_incomplete = self.file.incomplete or any(not each.counted for each in clusters)
        if is_incomplete or len(services) < len(references):
            return
        for name in self.body.ids_of("catches"):
            if name.id not in plants:
                self.problems.unknown(
                    "unknown-plant",
                    name.span,
                    f"no service of this scenario has a planted bug `{name.id}`",
                    name.id,
                    sorted(plants),
                    help='declare it in a service: plant NAME "what it does wrong"',
                )

    def check_time(self) -> None:
        timeout = self.scenario.timeout
        lengths = [
            constant_folding.number_of(each.duration) or 0.0
            for each in inlined(self.scenario.body, self.resolver.names.model)
            if isinstance(each, m.Run | m.Over | m.Wait)
        ]
        if timeout is not None and sum(lengths) >= timeout > 0:
            node = self.body.setting_line("timeout")
            self.problems.report(
                "timeout-too-short",
                node.span if node else self.node.span,
                f"the scenario takes {sum(lengths):g}s, but its timeout is {timeout:g}s",
                help="raise the timeout, and allow time for node startup and for `eventually`",
            )

    def check_marks(self) -> None:
        """Check that the marks of `between A and B` are set."""
        marks = [each.name for each in self.items if isinstance(each, m.Mark)]
        known = {constant_folding.value_of(mark) for mark in marks if constant_folding.known(mark)}
        if any(not constant_folding.known(mark) for mark in marks):
            return
        for window in self.items:
            if isinstance(window, m.Window) and window.form == "between":
                for name in (window.start, window.end):
                    if name is not None and name not in known:
                        self.problems.unknown(
                            "unknown-mark",
                            window.span,
                            f'the mark "{name}" is never set',
                            name,
                            [str(each) for each in known],
                            help=f'set it where the window begins or ends: mark "{name}"',
                        )

    def check_records(self) -> None:
        """Check that a scenario with history or measure expectations has a workload or a call."""
        suites = {each.key for each in self.needed if isinstance(each, m.Suite)}
        runs = [each for each in self.items if isinstance(each, m.Run)]
        self.check_suites(suites, runs)
        blocks = (each for each in self.items if isinstance(each, m.ExploreTogether))
        unrecorded = {id(part) for each in blocks for part in m.walk(each)}
        if any(not e.workloads or {w.key for w in e.workloads} - suites for e in runs) or any(
            isinstance(each, m.ClientCall | m.Explore | m.PythonCall) and id(each) not in unrecorded
            for each in self.items
        ):
            return
        for each in self.items:
            recorded = isinstance(each, m.ExpectHistory) or (
                isinstance(each, m.Measure) and not MEASURES[each.name].of_nodes
            )
            if recorded and isinstance(each, m.Item):
                self.problems.report(
                    "nothing-recorded",
                    each.span,
                    "this scenario records no operations to check",
                    help=_NEEDS_CLIENT if suites else "run a workload: run WORKLOAD for 30s",
                )

    def check_suites(self, suites: set[str], runs: list[m.Run]) -> None:
        """Check that a test command is only run, and without a rate."""
        allowed = {id(each) for run in runs if run.rate is None for each in run.workloads}
        if suites:
            for each in self.items:
                if isinstance(each, m.Reference) and each.key in suites and id(each) not in allowed:
                    message = (
                        f"`{each.name}` runs a command, so it has no rate, measures or history"
                    )
                    self.problems.report(
                        "client-or-command", each.span, message, help=_NEEDS_CLIENT
                    )

    def check_operations(self) -> None:
        """Check that the operation in a measure such as `latency of write` exists."""
        clients = [each for each in self.needed if isinstance(each, m.Client)]
        known = [operation.name for client in clients for operation in client.operations]
        if any(not client.operations for client in clients):
            return
        for each in self.items:
            if isinstance(each, m.Measure) and each.of is not None and each.of not in known:
                self.problems.unknown(
                    "unknown-operation",
                    each.span,
                    f"no client of this scenario has an operation `{each.of}`",
                    each.of,
                    known,
                )

    def check_faults(self) -> None:
        """Check that a scenario has a fault if its measures or windows refer to faults."""
        if any(isinstance(each, m.FaultInjection | m.PythonCall) for each in self.items):
            return
        for each in self.items:
            if isinstance(each, m.Measure) and each.name in _FAULT_MEASURES:
                self.no_fault(each, "recovery is measured after each fault")
            elif isinstance(each, m.Window) and each.form in _FAULT_WINDOWS:
                self.no_fault(each, f"`{each.form}` refers to faults")
            elif isinstance(each, m.Window) and str in (type(each.since), type(each.until)):
                self.no_fault(each, "this window refers to faults")

    def no_fault(self, each: m.Measure | m.Window, why: str) -> None:
        self.problems.report(
            "no-fault", each.span, f"{why}, but the scenario has none", help="add one inside a run"
        )
