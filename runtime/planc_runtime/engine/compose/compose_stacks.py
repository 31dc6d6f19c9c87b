"""Reading of a scenario's Compose stacks, with the variables of the current environment."""

import os
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from planc_formats.compose.file_selection import VARIABLE, listed_files
from planc_formats.compose.host_access import allowed_access
from planc_formats.compose.loader import Selection, load_stack, read_file
from planc_formats.compose.secret_values import secret_values
from planc_formats.compose.stack import Stack
from planc_host.platform_support import with_backend
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.compose.compose_lowering import dns_names, lower_service
from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.plan.declarations.compose_reference import ComposeReference
from planc_runtime.plan.declarations.entities import Cluster
from planc_runtime.results.known_secrets import SECRETS
from planc_vocabulary.phrases import first_few

Stacks = dict[tuple[str, ...], Stack]


def with_stacks(config: ScenarioConfig, run_results: RunResults) -> ScenarioConfig:
    """Turn every Compose service of a run into an ordinary service, and note its secrets."""
    declaration, backend = config.declaration, config.options.backend
    if not traits_of(backend).compose:
        raise NotSupported(
            backend, "run a Compose stack", help=f"run it with {with_backend('docker')}"
        )
    stacks = read_stacks(declaration.clusters, config.root)
    SECRETS.add(value for each in stacks.values() for value in secret_values(each, read_file))
    clusters = tuple(
        replace(
            lower_cluster(cluster, stacks),
            network_of=_network_owner(cluster, declaration.clusters, stacks),
        )
        for cluster in declaration.clusters
    )
    for stack in stacks.values():
        run_results.remark(
            *_unset_variables(stack, config.root), *_unused_files(stack, config.root)
        )
    declaration = replace(declaration, clusters=clusters)
    return replace(config, declaration=declaration)


def _unset_variables(stack: Stack, root: Path) -> list[str]:
    """Return a remark on the variables that are empty because they are not set."""
    if not stack.unset:
        return []
    first = next(iter(stack.unset.values()))
    names = first_few(stack.unset, 8)
    where = f"{os.path.relpath(first.path, root)}:{first.line}"
    return [f"{where}: not set in the environment or in .env, and therefore empty: {names}"]


def _unused_files(stack: Stack, root: Path) -> list[str]:
    """Return a remark if Compose would read other files in this environment."""
    folders = (str(root.absolute()), os.path.dirname(stack.files[0]))
    lists = (listed_files(folder, os.environ, read_file) for folder in folders)
    if not os.environ.get(VARIABLE) or stack.files in lists:
        return []
    files = ", ".join(os.path.relpath(each, root) for each in stack.files)
    return [f"{VARIABLE} is not applied, because the plan names other files: {files}"]


def _require_same_services(stack: Stack, files: Sequence[str], root: Path) -> None:
    """Raise CannotRun if the environment's COMPOSE_FILE adds services that would not start."""
    if VARIABLE not in os.environ:
        return
    compiled = load_stack(str(root), files, Selection(only=()))
    added = [n for n, own in stack.inactive.items() if not own and n not in compiled.inactive]
    if added and compiled.files != stack.files:
        raise CannotRun(
            f"{VARIABLE} in the environment adds the service `{added[0]}`, which the plan lacks",
            help=f"set {VARIABLE} in .env, or name the files in the plan: "
            'use "compose.yaml" with "other.yaml"',
        )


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
        _require_same_services(stack, files, root)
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


def _network_owner(cluster: Cluster, clusters: Sequence[Cluster], stacks: Stacks) -> str | None:
    """Return the name of the cluster that `network_mode: service:NAME` refers to."""
    own = _reference(cluster)
    if own is None or (owner := stacks[own.files].network_owner(own.service)) == own.service:
        return None
    return next(
        each.name
        for each in clusters
        if (other := _reference(each)) and (other.files, other.service) == (own.files, owner)
    )


def _reference(cluster: Cluster) -> ComposeReference | None:
    return cluster.members[0].service.compose if cluster.members else None
