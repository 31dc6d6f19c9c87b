"""Evaluation of a cluster's pods, release and addresses for a world that deploys or adopts it."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.engine.nodes.template_rendering import (
    plain,
    render_arguments,
    render_template,
    render_templates,
)
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.planted_bug_selection import parameters, planted
from planc_runtime.interfaces.targets import POD_VARIABLES, ClusterTarget, Release
from planc_runtime.plan.declarations.entities import Cluster
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope


def render_target(
    cluster: Cluster, nodes: Sequence[str], config: ScenarioConfig, scope: Scope
) -> ClusterTarget:
    """Evaluate a cluster that has pods or addresses. `nodes` are the host names of its nodes."""
    pods = cluster.pods
    if pods is not None:
        container = None if pods.container is None else render_template(pods.container, scope)
        pods = replace(pods, name=render_template(pods.name, scope), container=container)
    return ClusterTarget(
        cluster.name,
        tuple(nodes),
        dict(cluster.members[0].service.ports),
        pods,
        render_release(cluster, cluster.settings, config, scope),
        tuple(render_template(address, scope) for address in cluster.addresses),
        config.root,
        config.declaration.fault_targets,
    )


def unplanted_reason(
    cluster: Cluster, config: ScenarioConfig, scope: Scope, *, deployed: bool
) -> str | None:
    """Return why an enabled planted bug would not reach nodes that planc does not start.

    A run without the bug would pass, and `planc mutate` would blame the scenario.
    """
    service = cluster.members[0].service
    if planted(service, config.options.plants) is None:
        return None
    if not deployed:
        return "its nodes are already running"
    healthy = replace(config, options=replace(config.options, plant=None))
    try:
        versions = [render_release(cluster, cluster.settings, c, scope) for c in (config, healthy)]
    except Missing as error:
        return f"{error.message}; a pod knows only `node.name` and `node.ip`"
    return "it changes no `values`, `env` or `args`" if versions[0] == versions[1] else None


def render_release(
    cluster: Cluster, settings: Mapping[str, Any], config: ScenarioConfig, scope: Scope
) -> Release | None:
    """Evaluate a cluster's release with some parameter settings and the enabled planted bugs."""
    release, service = cluster.release, cluster.members[0].service
    if release is None:
        return None
    plant = planted(service, config.options.plants)
    scope = scope.with_names(
        param=parameters(settings, service, plant, scope),
        port=dict(service.ports),
        node={field: f"$({variable})" for field, variable in POD_VARIABLES.items()},
    )
    default_name = cluster.name.lower().replace("_", "-").strip("-")
    return Release(
        None if release.chart is None else str(config.root / release.chart),
        default_name if release.name is None else render_template(release.name, scope),
        tuple(str(config.root / path) for path in release.manifests),
        tuple(str(config.root / path) for path in release.values_files),
        plain(dict(release.values), scope),
        render_templates(plant.env, scope) if plant else {},
        render_arguments(plant.args, scope) if plant and plant.args is not None else (),
    )
