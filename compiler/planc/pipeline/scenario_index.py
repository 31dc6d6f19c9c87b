"""Scenario index of a plan: JSON metadata that lets the runner and pytest list its tests."""

import posixpath
from collections.abc import Iterator
from itertools import product
from typing import Any

from planc import model as m
from planc.model.blocks import inlined
from planc.model.project_programs import may_run_project_files
from planc.model.scenario_facts import known_bug_of, row_details, services_of
from planc.source.span import Span
from planc.vocabulary import BACKENDS, FAULTS
from planc_vocabulary.backend_choice import ServiceForms, unable_backends
from planc_vocabulary.faults import ON_PORT
from planc_vocabulary.io_steps import AT_STEP


def index(plan: m.Plan, tests: tuple[str, ...]) -> dict[str, Any]:
    """Describe a plan and its scenarios as JSON."""
    return {
        "path": plan.path,
        "title": plan.title,
        "owner": plan.owner,
        "severity": plan.severity,
        "tags": list(plan.tags),
        "about": plan.about,
        "seed": plan.seed,
        "line": plan.line,
        "uses": list(plan.uses),
        "compose_files": list(plan.compose_files),
        "container_inputs": list(_container_inputs(plan)),
        **_project_programs(plan),
        "scenarios": [
            _scenario(plan, scenario, test)
            for scenario, test in zip(plan.scenarios, tests, strict=True)
        ],
    }


def _project_programs(plan: m.Plan) -> dict[str, list[str]]:
    """Return an entry if services may run the project's files, with the paths that they declare."""
    own = [e for e in plan.declarations if isinstance(e, m.Service) and may_run_project_files(e)]
    paths = {
        posixpath.normpath(posixpath.join(folder, source.name))
        for service in own
        for source in m.walk(service.needs)
        if isinstance(source, m.Source) and source.form == "path" and not service.build_command
        for folder in (service.folder, "")
    }
    return {"project_programs": sorted(paths)} if own else {}


def _container_inputs(plan: m.Plan) -> Iterator[list[str | None]]:
    """Yield the path, role and Dockerfile of each file or directory that a container reads."""
    for part in m.walk(tuple(each for each in plan.declarations if isinstance(each, m.Service))):
        if isinstance(part, m.ComposeInput):
            yield [part.path, part.role, part.dockerfile]
        elif isinstance(part, m.Image) and part.context is not None:
            yield [part.context or ".", "build context", part.dockerfile]
    clusters = [each for each in plan.declarations if isinstance(each, m.Cluster)]
    clusters += [*scenario.own_clusters for scenario in plan.scenarios]
    for part in m.walk(tuple(each.release for each in clusters)):
        if isinstance(part, m.ReleaseFile):
            yield [part.path, part.role, None]


def _scenario(plan: m.Plan, scenario: m.Scenario, test: str) -> dict[str, Any]:
    return {
        "title": scenario.name,
        "test": test,
        "line": scenario.span.line,
        "span": list(scenario.title.span),
        "severity": scenario.severity or plan.severity,
        "tags": [*plan.tags, *(tag for tag in scenario.tags if tag not in plan.tags)],
        "covers": list(scenario.covers),
        "catches": list(scenario.catches),
        "clusters": [plan.declaration(key).name for key in scenario.clusters]
        + [cluster.name for cluster in scenario.own_clusters],
        "services": _services(plan, scenario),
        "mocks": [plan.declaration(key).name for key in scenario.mocks],
        "abilities": list(scenario.capabilities),
        "needs": _needs(plan, scenario),
        "timeout": scenario.timeout,
        "seconds": _seconds(plan, scenario),
        "seed": scenario.seed if scenario.seed is not None else plan.seed,
        "only_on": list(scenario.only_on),
        "skip_on": dict(scenario.skip_on),
        "unable_backends": _unable_backends(plan, scenario),
        "known_bug": known_bug_of(plan, scenario),
        **_explored(plan, scenario),
        **_row_tags(scenario),
        **_parts(scenario),
        "parameters": _parameters(scenario),
        "cases": _cases(plan, scenario),
    }


def _unable_backends(plan: m.Plan, scenario: m.Scenario) -> list[str]:
    forms = (
        ServiceForms(
            python=each.python is not None,
            command=each.command is not None,
            image=each.image is not None,
            compose=each.compose is not None,
        )
        for cluster in _clusters(plan, scenario)
        for each in _services_of(plan, cluster)
    )
    unsimulated = BACKENDS["local"].capabilities - BACKENDS["sim"].capabilities
    has_real_fault = any(unsimulated & set(e.capabilities) for e in builtin_faults(plan, scenario))
    needs_processes = has_real_fault or bool(_explored(plan, scenario))
    return sorted(unable_backends(forms, needs_processes=needs_processes))


def _row_tags(scenario: m.Scenario) -> dict[str, list[list[str]]]:
    """Return an entry with the distinct tag lists of its rows, if any row has a tag."""
    distinct = sorted({row.tags for row in row_details(scenario)})
    return {"row_tags": [list(each) for each in distinct]} if any(distinct) else {}


def _parts(scenario: m.Scenario) -> dict[str, list[str]]:
    """Return an entry with the titles of its parts, if it has any."""
    return {"parts": [each.title for each in scenario.parts]} if scenario.parts else {}


def _explored(plan: m.Plan, scenario: m.Scenario) -> dict[str, list[list[str]]]:
    """Return an entry with the calls of each `explore together`, if the scenario has one."""
    blocks = [
        [f"{plan.declaration(each.client.key).name}.{each.operation}" for each in block.calls]
        for block in m.walk_scenario(plan, scenario)
        if isinstance(block, m.ExploreTogether)
    ]
    return {"explored": blocks} if blocks else {}


def _seconds(plan: m.Plan, scenario: m.Scenario) -> float:
    """Add up the constant durations of the blocks and waits at the top of a scenario."""
    body = list(inlined(scenario.body, plan.find))
    timed = (e for e in body if isinstance(e, m.Run | m.Over | m.Wait | m.Stays))
    values = (_display(each.duration) for each in timed if each.duration is not None)
    trials = sum(each.limit for each in body if isinstance(each, m.ExploreTogether))
    return float(trials + sum(each for each in values if isinstance(each, int | float)))


def _clusters(plan: m.Plan, scenario: m.Scenario) -> list[m.Cluster]:
    shared = (plan.declaration(key) for key in scenario.clusters)
    return [each for each in (*shared, *scenario.own_clusters) if isinstance(each, m.Cluster)]


def _services_of(plan: m.Plan, cluster: m.Cluster) -> list[m.Service]:
    named = (plan.declaration(nodes.service.key) for nodes in cluster.members)
    return [each for each in named if isinstance(each, m.Service)]


def _services(plan: m.Plan, scenario: m.Scenario) -> dict[str, list[str]]:
    """Return the services that a scenario starts, each with the programs that it needs."""
    return {
        service.name: [need.name for need in service.needs if need.form == "binary"]
        for service in services_of(plan, scenario)
    }


_OPTIONS = {ON_PORT: " on port", AT_STEP: " before|after STEP"}
"""The syntax of the options of a fault that need a capability of their own."""


def _needs(plan: m.Plan, scenario: m.Scenario) -> list[list[Any]]:
    """Return [capability, syntax, span] for the first use of each required capability.

    Faults, a cluster's link settings and IPv6 addresses all require capabilities.
    """
    found: dict[str, list[Any]] = {}
    for fault in builtin_faults(plan, scenario):
        for capability in fault.capabilities:
            form = FAULTS[fault.name].form + _OPTIONS.get(capability, "")
            found.setdefault(capability, [capability, form, list(fault.span)])
    for cluster in _clusters(plan, scenario):
        for capability, form, span in [*_network_needs(cluster), *_service_needs(plan, cluster)]:
            found.setdefault(capability, [capability, form, list(span)])
    for capability, form, span in _step_needs(plan, scenario):
        found.setdefault(capability, [capability, form, list(span)])
    return list(found.values())


def _network_needs(cluster: m.Cluster) -> list[tuple[str, str, Span]]:
    """Return the capabilities that a cluster's baseline link settings require."""
    found = []
    if (links := cluster.links) is not None:
        link_settings = (
            ("slow", "links D", True),
            ("drop", "links D loss P%", links.loss),
            ("limit", "links D rate R", links.rate),
        )
        found += [
            (capability, form, links.span) for capability, form, enabled in link_settings if enabled
        ]
    if cluster.retransmit is not None:
        found.append(("retransmit", "retransmit D", cluster.span))
    return found


def _service_needs(plan: m.Plan, cluster: m.Cluster) -> Iterator[tuple[str, str, Span]]:
    """Yield the uses of IPv6 addresses in a cluster's services."""
    for service in _services_of(plan, cluster):
        yield from _ipv6_needs(service)


def _step_needs(plan: m.Plan, scenario: m.Scenario) -> Iterator[tuple[str, str, Span]]:
    """Yield the capabilities that steps other than faults require, including `after ready`."""
    clusters = _clusters(plan, scenario)
    setup = [each.after_ready for cluster in clusters for each in _services_of(plan, cluster)]
    for item in (*m.walk_scenario(plan, scenario), *m.walk((*clusters, *setup))):
        if isinstance(item, m.Member) and item.field == "ip6":
            yield "ipv6", "{node.ip6}", item.span
        elif isinstance(item, m.ClientCall | m.HttpCall) and item.origin is not None:
            # A backend that cannot partition links has one source address for all callers.
            yield "partition", "call ... from HOST", item.origin.span


def _ipv6_needs(part: m.Service) -> Iterator[tuple[str, str, Span]]:
    for item in m.walk(part):
        match item:
            case m.Member(field="ip6") | m.Reference(means="word", name="ip6"):
                yield "ipv6", "{node.ip6}", item.span


def builtin_faults(plan: m.Plan, scenario: m.Scenario) -> list[m.FaultInjection]:
    """Return the built-in faults that a scenario uses, directly or through declared faults."""
    return [part for part in m.walk_scenario(plan, scenario) if isinstance(part, m.FaultInjection)]


def _parameters(scenario: m.Scenario) -> list[str]:
    """Return the parameter names of a scenario's test cases."""
    columns = scenario.cases.columns if scenario.cases else ()
    return [*(loop.name for loop in scenario.loops), *columns]


def _cases(plan: m.Plan, scenario: m.Scenario) -> list[dict[str, Any]]:
    """Return the parameters of each test case, in pytest's order."""
    tables: list[list[dict[str, Any]]] = []
    for loop in scenario.loops:
        tables.append([{loop.name: value} for value in _loop_values(plan, loop.values)])
    if scenario.cases is not None:
        columns = scenario.cases.columns
        rows = scenario.cases.rows
        tables.append([dict(zip(columns, map(_display, row), strict=True)) for row in rows])
    if not tables:
        return []
    return [{k: v for part in parts for k, v in part.items()} for parts in product(*tables)]


def _loop_values(plan: m.Plan, values: m.Expression) -> list[Any]:
    """Return the values of a loop over a list literal or a `let` that names one."""
    match values:
        case m.ListOf(items=items):
            return [_display(item) for item in items]
        case m.Reference(means="let", key=key):
            named = plan.declaration(key)
            return _loop_values(plan, named.value) if isinstance(named, m.Let) else []
    return []


def _display(cell: m.Expression) -> Any:
    """Return a cell's constant value, the name that it refers to, or None."""
    match cell:
        case m.Constant(value=value):
            return value
        case m.Reference(known=True, value=value):
            return value
        case m.Reference(name=name):
            return name
    return None
