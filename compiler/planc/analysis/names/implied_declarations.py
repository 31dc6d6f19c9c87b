"""The defaults of a small plan: a lone service's cluster, a client's port and a client's workload.

An implied declaration is the syntax that a user would write, so the usual resolvers analyse it.
The choices read only syntax, because the model of a service can depend on that of its client.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.names.symbol_tables import FileSymbols, Symbol, shared_label
from planc.syntax import nodes as n
from planc.syntax.traversal import walk, with_fields, written_name
from planc_vocabulary.phrases import backquoted, join_words
from planc_vocabulary.port_selection import having_port

HTTP_PORT = "http"
_Clusters = dict[str, Symbol]
"""Clusters by the names that they have in one file."""


# --- clusters -------------------------------------------------------------------------------------


def imply_clusters(file: FileSymbols, tree: n.File, registry: dict[str, Symbol]) -> None:
    """Give each service that no cluster runs a cluster of the same name."""
    for library in (*file.used, *file.aliases.values()):
        file.placed_services |= library.placed_services
    placed = (file.find(name, "service") for name in placed_services(tree))
    file.placed_services |= {each.key for each in placed if each}
    for name in file.of_kind("service"):
        service, declared = file.exactly(name, "service"), file.exactly(name, "cluster")
        if service is None:
            continue
        implied = _cluster_of(service)
        if declared is None and service.key not in file.placed_services:
            file.implied[name, "cluster"] = registry.setdefault(implied.key, implied)
        elif declared is not None and (service.name, "cluster") in service.file.implied:
            # What the service's library says about the implied cluster now applies to this one.
            file.groups[implied.key] = declared


def placed_services(tree: n.File) -> Iterator[str]:
    """Yield the services that the clusters of a file run or copy."""
    for node in tree.declarations:
        match node:
            case n.Cluster():
                yield from _services_in(node)
            case n.Extend(like=like) if like is not None:
                yield written_name(like)
            case n.Scenario(body=body):
                for own in (each for each in body if isinstance(each, n.Cluster)):
                    # Under the service's name, it replaces the implied cluster in that scenario.
                    yield from (each for each in _services_in(own) if each != own.name.id)


def _services_in(cluster: n.Cluster) -> list[str]:
    return [written_name(each.service) for each in cluster.body if isinstance(each, n.Nodes)]


def _cluster_of(service: Symbol) -> Symbol:
    span, name = service.span, service.node.name
    node = n.Cluster(span, name, (n.Nodes(span, n.Number(span, 1), name),))
    label = shared_label(name.id, "cluster")
    return Symbol(
        name.id, node, service.file, service.problems, service.analyse, label, is_implied=True
    )


def _services_of(cluster: Symbol) -> list[Symbol]:
    original = cluster.versions()[-1]
    names = _services_in(original.node) if isinstance(original.node, n.Cluster) else []
    return [service for name in names if (service := original.file.exactly(name, "service"))]


def home_of(client: str, file: FileSymbols) -> _Clusters:
    """Return the cluster that a client is named after, or the clusters of such a service."""
    if cluster := file.exactly(client, "cluster"):
        return {client: cluster}
    service = file.exactly(client, "service")
    clusters = file.all_clusters() if service else {}
    return {name: each for name, each in clusters.items() if service in _services_of(each)}


def _candidates(client: str, file: FileSymbols) -> list[_Clusters]:
    """Return the groups of clusters that a client may mean, the preferred one first."""
    if home := home_of(client, file):
        return [home]
    clusters = file.all_clusters()
    near = {
        name: each
        for name, each in clusters.items()
        if each.file.path == file.path or not (each.is_implied or each.is_bundled)
    }
    return [near, clusters]


# --- ports ----------------------------------------------------------------------------------------


def ports_in(body: Iterable[n.Node]) -> dict[str, int]:
    lines = (each for each in body if isinstance(each, n.Ports))
    return {port.name.id: int(port.number.value) for line in lines for port in line.ports}


def ports_of(symbol: Symbol) -> dict[str, int]:
    """Return the ports of a service, or those of all services of a cluster."""
    if isinstance(symbol.node, n.Service):
        return ports_in(symbol.node.body)
    ports = dict(symbol.ports)
    for service in _services_of(symbol):
        ports = ports_of(service) | ports
    return ports


def port_of(client: Symbol) -> str | None:
    """Return a client's port. None stands for the first port of each node."""
    ports = _possible_ports(client)
    return ports[0] if len(ports) == 1 else None


def _possible_ports(client: Symbol) -> list[str]:
    node, file = client.node, client.file
    assert isinstance(node, n.Client)
    if not node.port and node.reference is None and len(found := sql_templates(client)) == 1:
        return _possible_ports(found[0])
    if node.port or node.has_over:
        return [node.port.id] if node.port else []
    groups = [list(each.values()) for each in _candidates(client.name, file)]
    if not any(groups):
        # The clusters are in scenarios, or in the plans that use this library.
        groups = [file.visible("service")]
    for group in groups:
        if ports := list(dict.fromkeys(port for each in group for port in ports_of(each))):
            return [HTTP_PORT] if HTTP_PORT in ports else ports
    return [] if any(groups) else [HTTP_PORT]


def clusters_for_paths(file: FileSymbols, port: str | None) -> list[str]:
    """Return the clusters to which a step without `on` could send a path, as a client would."""
    for group in _candidates("", file):
        fitting = having_port(group.items(), port or HTTP_PORT, lambda each: ports_of(each[1]))
        if names := [name for name, _ in fitting] or ([] if port else list(group)):
            return names
    return []


def sql_templates(client: Symbol) -> list[Symbol]:
    """Return the clients from which an SQL client could take its driver and its connection.

    A library offers them with a client that has a driver and no operations.
    """
    node, file = client.node, client.file
    assert isinstance(node, n.Client)
    if node.protocol != "sql":
        return []
    libraries = (*file.used, *file.aliases.values())
    symbols = dict.fromkeys(each for library in libraries for each in library.visible())
    found = [each for each in symbols if _is_template_for(node, each.node)]
    homes = home_of(client.name, file).values() or file.all_clusters().values()
    files = {service.file.path for cluster in homes for service in _services_of(cluster)}
    return [each for each in found if each.file.path in files] or found


def _is_template_for(client: n.Client, other: n.Node) -> bool:
    if not isinstance(other, n.Client) or other.protocol != "sql" or other.reference is None:
        return False
    has_operations = any(isinstance(each, n.Operation) for each in other.body)
    return not has_operations and client.reference in (None, other.reference)


def is_port_ambiguous(client: Symbol) -> bool:
    return len(_possible_ports(client)) > 1


def check_port(client: Symbol) -> None:
    if is_port_ambiguous(client):
        ports = _possible_ports(client)
        client.problems.report(
            "which-port",
            client.span,
            f"`{client.name}` could use the port {join_words(backquoted(ports), 'or')}",
            help=f"choose one, as in `client {client.name} on port {ports[0]}`",
        )


# --- workloads ------------------------------------------------------------------------------------


def imply_workloads(file: FileSymbols, tree: n.File, registry: dict[str, Symbol]) -> None:
    """Give each client that a `run` names a workload of the same name."""
    clients = {each for each in file.of_kind("client") if not file.exactly(each, "workload")}
    _inherit_workloads(file, clients)
    first_runs: dict[str, n.Name] = {}
    if clients:
        for name in _names_after_run(tree):
            first_runs.setdefault(name.id, name)
    for name in first_runs.values():
        if name.id in clients and (client := file.exactly(name.id, "client")):
            workload = _workload_of(client, name, file, tree)
            file.implied[name.id, "workload"] = registry[workload.key] = workload


def place_workloads(file: FileSymbols, tree: n.File) -> None:
    """Let a plan's workload do without `on` if each of its runs names a cluster."""
    if tree.header is None or tree.header.kind != "plan":
        return  # The runs of a library's users are not known here.
    for symbol in file.own():
        if isinstance(node := symbol.node, n.Workload) and node.cluster is None:
            for name in _named_target(symbol.name, tree, file):
                symbol.node = with_fields(node, cluster=n.Name(node.name.span, name))


def _inherit_workloads(file: FileSymbols, clients: set[str]) -> None:
    """Let a plan check the history of a client that the steps of its library run."""
    aliased = ((f"{alias}.", each) for alias, each in file.aliases.items())
    for prefix, library in (*(("", each) for each in file.used), *aliased):
        for (name, kind), symbol in library.implied.items():
            if kind == "workload" and prefix + name in clients:
                file.implied[prefix + name, kind] = symbol


def _names_after_run(root: n.Node) -> list[n.Name]:
    names = (name for each in walk(root) if isinstance(each, n.Run) for name in each.workloads)
    return sorted(names, key=lambda each: each.span.start)


def _named_target(load: str, tree: n.Node, file: FileSymbols) -> _Clusters:
    """Return a cluster after `on`, if each `run` of a client or a workload names one."""
    found: _Clusters = {}
    for run in _runs_of(load, tree):
        lines = (e for e in run.settings if isinstance(e, n.Setting) and e.word == "nodes")
        name = next((written_name(each.arguments[0]) for each in lines), "")
        if not (cluster := file.exactly(name, "cluster")):
            return {}
        found = {name: cluster}
    return found


def _named_mix(client: Symbol, name: str, tree: n.Node) -> list[n.Mix]:
    """Return the first `mix` after `with`, if each `run` of a client has one.

    No run then sends all operations, so they need not all suit a workload. An operation that only
    a scenario adds to the client is not known here.
    """
    runs = _runs_of(name, tree)
    mixes = [[each for each in run.settings if isinstance(each, n.Mix)] for run in runs]
    known = {each.name.id for each in walk(client.node) if isinstance(each, n.Operation)}
    usable = [*each for each in mixes if each and known >= {e.id for e, _ in each[0].parts}]
    return usable[:1] if all(mixes) else []


def _runs_of(load: str, tree: n.Node) -> list[n.Run]:
    runs = (each for each in walk(tree) if isinstance(each, n.Run))
    return [run for run in runs if any(each.id == load for each in run.workloads)]


def default_cluster(workload: Symbol, client: n.Node | None) -> n.Name | None:
    """Return the only cluster that a workload without `on` can mean, or else report it."""
    file, name = workload.file, written_name(client) if client else ""
    symbol = file.exactly(name, "client")
    targets = list(_targets(symbol, name, file)) if symbol else [e.name for e in file.clusters]
    if len(targets) == 1:
        return n.Name(workload.span, targets[0])
    workload.problems.report(
        "which-target",
        workload.span,
        f"the workload `{workload.name}` does not say on which cluster it runs",
        help=f"write `workload {workload.name} on {next(iter(targets), 'CLUSTER')}`; "
        "a `run` can name another one with `on`",
    )
    return None


def _workload_of(client: Symbol, name: n.Name, file: FileSymbols, tree: n.File) -> Symbol:
    targets = _named_target(name.id, tree, file) or _targets(client, name.id, file)
    span = name.span
    inherited = file.implied.get((name.id, "workload"))
    if inherited and _still_applies(inherited, targets, file):
        return inherited
    cluster = n.Name(span, next(iter(targets), ""))
    lines = (n.Setting(span, "client", (name,)), *_named_mix(client, name.id, tree))
    node = n.Workload(span, name, cluster, lines)
    label = shared_label(name.id, "workload")
    # The history tells workloads apart by their names, so `a.kv` and `b.kv` need different ones.
    own_name = name.id.replace(".", "_")
    symbol = Symbol(own_name, node, file, client.problems, client.analyse, label, is_implied=True)
    if len(targets) != 1 or is_port_ambiguous(client):
        if not file.incomplete and not is_port_ambiguous(client):
            _report_targets(client.problems, name, list(targets))
        return replace(symbol, analyse=lambda _: None)
    return symbol


def _still_applies(workload: Symbol, targets: _Clusters, file: FileSymbols) -> bool:
    """Return whether a file keeps the choice of one that it uses, as a hunt's finding must."""
    assert isinstance(workload.node, n.Workload)
    assert workload.node.cluster is not None
    chosen = workload.file.find(written_name(workload.node.cluster))
    others = [each for each in targets.values() if not chosen or each is not file.newest(chosen)]
    return all(each.file is not file and (each.is_implied or each.is_bundled) for each in others)


def _targets(client: Symbol, name: str, file: FileSymbols) -> _Clusters:
    """Return the clusters with a client's port. A single cluster is left to report its absence."""
    groups, port = _candidates(name, file), port_of(client)
    for group in groups:
        if fitting := having_port(group.items(), port, lambda each: ports_of(each[1])):
            return dict(fitting)
    return groups[-1] if len(groups[-1]) == 1 else {}


def _report_targets(problems: DiagnosticSink, name: n.Name, targets: list[str]) -> None:
    if not targets:
        message = f"no service or top-level cluster has the port of `{name.id}`"
        help = "declare one with that port; a scenario's cluster needs the name of its service"
        problems.report("which-target", name.span, message, help=help)
        return
    workload = name.id.replace(".", "_")
    problems.report(
        "which-target",
        name.span,
        f"`{name.id}` could run on {join_words(backquoted(targets), 'or')}",
        help=f"choose one, as in `workload {workload} on {targets[0]} {{ client {name.id} }}`"
        + (f", and run `{workload}`" if workload != name.id else ""),
    )


def check_own_clusters(scenario: n.Scenario, file: FileSymbols) -> None:
    """Report a run of a client that would bypass a cluster of its scenario."""
    own = [each.name.id for each in scenario.body if isinstance(each, n.Cluster)]
    if own:
        for name in _names_after_run(scenario):
            if _named_target(name.id, scenario, file):
                continue
            workload, client = (
                file.implied.get((name.id, "workload")),
                file.exactly(name.id, "client"),
            )
            if not (
                client and workload and workload.model and isinstance(workload.node, n.Workload)
            ):
                continue
            target, fitting = (
                written_name(workload.node.cluster or name),
                _targets(client, name.id, file),
            )
            if rivals := [each for each in own if each != target and each in fitting]:
                client.problems.report(
                    "which-target",
                    name.span,
                    f"`{name.id}` could run on {join_words(backquoted([target, *rivals]), 'or')}",
                    help=f"to run it on the scenario's cluster, rename that to `{target}`; "
                    "otherwise declare "
                    f"`workload {workload.name} on {target} {{ client {name.id} }}`",
                )
