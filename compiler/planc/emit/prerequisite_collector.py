"""Collector of the fault targets, user code and variables that are checked before a scenario."""

from collections.abc import Iterable

from planc import model as m
from planc.model.blocks import inlined
from planc.model.scenario_facts import workloads_of


def pod_fault_targets(plan: m.Plan, scenario: m.Scenario) -> dict[str, tuple[str, ...]]:
    """Return the targets of a scenario's faults if it has pods, which need agents for them."""
    clusters = (*map(plan.find, scenario.clusters), *scenario.own_clusters)
    has_pods = any(isinstance(each, m.Cluster) and each.pods for each in clusters)
    return m.fault_targets(plan, scenario) if has_pods else {}


def user_code(plan: m.Plan, scenario: m.Scenario) -> tuple[str | m.Client, ...]:
    """Return the Python functions and clients that a scenario may run, sorted by name.

    There are none if the Python process of the probes can do all of it, which saves a second one.
    """
    own, implied = tuple(m.walk_scenario(plan, scenario)), _implied_steps(plan, scenario)
    services = (each for each in plan.declarations if isinstance(each, m.Service))
    beside_probes = {id(e.after_ready) for e in services if _probe_has_drivers(plan, e)}
    others = tuple(each for each in implied if id(each) not in beside_probes)
    if not _code_in(plan, (*own, *m.walk(others))):
        return ()
    return _code_in(plan, (*own, *m.walk(implied)))


def _probe_has_drivers(plan: m.Plan, service: m.Service) -> bool:
    """Return whether `after ready` needs only SQL drivers that a bundled probe has imported."""
    probe = service.ready.probe if service.ready else None
    if not (isinstance(probe, m.PythonCall) and probe.reference.startswith("planc_libraries.")):
        return False
    drivers = {each.name for each in service.needs if each.form == "module"}
    return all(
        isinstance(each, m.Client)
        and each.over == "sql"
        and (each.python or "").partition(":")[0] in drivers
        for each in _code_in(plan, m.walk(service.after_ready))
    )


def _code_in(plan: m.Plan, parts: Iterable[m.Part]) -> tuple[str | m.Client, ...]:
    found: dict[str, str | m.Client] = {}
    for part in parts:
        match part:
            case m.PythonCall(reference=reference):
                found[reference] = reference
            case m.Reference(key=key) if key:
                client = _client(plan, key)
                if client is not None and client.python is not None:
                    found[client.key] = client
    return tuple(sorted(found.values(), key=_sort_key))


def later_builds(plan: m.Plan, scenario: m.Scenario) -> list[m.Service]:
    """Return the services with a build command that only the scenario's statements start."""
    own = [plan.find(e.service.key) for cluster in scenario.own_clusters for e in cluster.members]
    services = (*own, *m.upgraded_services(plan, scenario))
    built = {e.key: e for e in services if isinstance(e, m.Service) and e.build_command}
    return list(built.values())


def needed_variables(plan: m.Plan, scenario: m.Scenario) -> tuple[str, ...]:
    """Return the `env.NAME` that the clients of a scenario read, unless a condition guards them."""
    found: set[str] = set()
    steps = tuple(inlined(scenario.body, plan.find))
    for part in _unconditional((scenario, steps, _implied_steps(plan, scenario))):
        if isinstance(part, m.ClientCall):
            found |= _variables(plan, part.client, [part.operation])
        elif isinstance(part, m.Run):
            for load in workloads_of(plan, part):
                sent = [name for name, share in load.mix if share] or None
                found |= _variables(plan, load.client, sent)
    return tuple(sorted(found))


def _variables(plan: m.Plan, reference: m.Reference, names: list[str] | None) -> set[str]:
    """Return the variables of a client, its login, and some of its operations or else all."""
    if not isinstance(client := plan.find(reference.key), m.Client):
        return set()
    sent = [each for each in client.operations if names is None or each.name in names]
    sent += [each for each in client.operations if any(each.name in e.calls for e in sent)]
    found = {
        str(part.arguments[0].value)
        for part in _unconditional(client.changed(operations=tuple(sent)))
        if isinstance(part, m.Apply) and part.function == "env"
        if isinstance(part.arguments[0], m.Constant)
    }
    if client.token is not None:
        found |= _variables(plan, client.token.client, [client.token.operation])
    return found


def _unconditional(root: object) -> list[m.Part]:
    parts = list(m.walk(root))
    branches = (each for each in parts if isinstance(each, m.When | m.Conditional))
    guarded = {id(inner) for each in branches for inner in m.walk(each)}
    return [each for each in parts if id(each) not in guarded]


def _sort_key(code: str | m.Client) -> tuple[str, ...]:
    return (code,) if isinstance(code, str) else (code.name, code.key)


def _implied_steps(plan: m.Plan, scenario: m.Scenario) -> tuple[m.Item | None, ...]:
    """Return the `after ready` steps and probe calls of a scenario's services and clusters."""
    clusters = [each for each in plan.declarations if each.key in scenario.clusters]
    keys = {*scenario.clusters, *m.references((*clusters, *scenario.own_clusters))}
    used = [each for each in plan.declarations if each.key in keys]
    services = [each for each in used if isinstance(each, m.Service)]
    probes = (
        *(each.ready.probe for each in services if each.ready),
        *(each.status.request for each in services if each.status),
    )
    return (
        *(each.after_ready for each in used if isinstance(each, m.Service | m.Cluster)),
        *(each for each in probes if isinstance(each, m.ClientCall)),
    )


def _client(plan: m.Plan, key: str) -> m.Client | None:
    """Return the client that a key refers to, directly or through a workload or state machine."""
    declared = plan.find(key)
    if isinstance(declared, m.Workload | m.StateMachine):
        return _client(plan, declared.client.key)
    return declared if isinstance(declared, m.Client) else None
