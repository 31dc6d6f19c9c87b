"""Reading of a scenario's Compose stacks, with the variables of the current environment."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.compose_lowering import dns_names, lower_service
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.plan.compose_reference import ComposeReference
from planc_runtime.plan.entities import Cluster
from planc_vocabulary.compose.host_access import allowed_access
from planc_vocabulary.compose.loader import Selection, load_stack, read_file
from planc_vocabulary.compose.stack import Stack

Stacks = dict[tuple[str, ...], Stack]


def with_stacks(config: ScenarioConfig) -> ScenarioConfig:
    """Return the settings of a run in which every Compose service is an ordinary service."""
    declaration, backend = config.declaration, config.options.backend
    if backend in ("sim", "local"):
        raise NotSupported(backend, "run a Compose stack", help="run it with `--on docker`")
    stacks = read_stacks(declaration.clusters, config.root)
    clusters = tuple(lower_cluster(cluster, stacks) for cluster in declaration.clusters)
    return replace(config, declaration=replace(declaration, clusters=clusters))


def read_stacks(clusters: Sequence[Cluster], root: Path) -> Stacks:
    """Read each stack that the clusters refer to. Raises CannotRun for its first error."""
    wanted: dict[tuple[str, ...], list[str]] = {}
    for reference in filter(None, map(_reference, clusters)):
        wanted.setdefault(reference.files, []).append(reference.service)
    configs = (read_file(str(root / name)) for name in ("planc.yaml", "planc.yml"))
    allowed = allowed_access(next(filter(None, configs), None))
    stacks = {}
    for files, services in wanted.items():
        stack = load_stack(
            str(root), files, Selection(only=services), environment=os.environ, allowed=allowed
        )
        for problem in stack.errors[:1]:
            at = problem.location
            where = f"{os.path.relpath(at.path, root)}:{at.line}: " if at else ""
            raise CannotRun(where + problem.message, help=problem.help)
        for name in (name for name in services if name not in stack.services):
            message = f"{files[0]} has no service `{name}`"
            raise CannotRun(message, help="run `planc compile` after a change to the file")
        stacks[files] = stack
    return stacks


def lower_cluster(cluster: Cluster, stacks: Stacks) -> Cluster:
    """Return a cluster whose service has the settings of its Compose file."""
    reference = _reference(cluster)
    if reference is None:
        return cluster
    stack, (members,) = stacks[reference.files], cluster.members
    source = stack.services[reference.service]
    if not reference.fixed_replicas and source.replicas != members.count:
        raise CannotRun(
            f"`{source.name}` has {source.replicas} replicas in this environment, but the plan was "
            f"compiled for {members.count}",
            help=f"set the number in .env, or in the plan: extend {cluster.name} {{ replicas N }}",
        )
    return replace(
        cluster,
        members=(replace(members, service=lower_service(members.service, stack, source)),),
        aliases=(*cluster.aliases, *dns_names(stack, source)),
    )


def _reference(cluster: Cluster) -> ComposeReference | None:
    return cluster.members[0].service.compose if cluster.members else None
