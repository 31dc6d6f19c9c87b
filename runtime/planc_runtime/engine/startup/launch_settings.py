"""Builder of each node's launch settings: its command, environment, files and parameters."""

import os
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from planc_host.platform_support import ON_DOCKER, ON_LOCAL
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.import_path import project_path
from planc_runtime.engine.nodes.certificates import SECRET, Certificates
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.program_lookup import (
    check_needs,
    program_folders,
    program_of,
    runs_from_image,
)
from planc_runtime.engine.nodes.template_rendering import (
    commands_in,
    number,
    render_arguments,
    render_argv,
    render_template,
    render_templates,
    with_split_peers,
)
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.image_preparation import prepare_images
from planc_runtime.engine.startup.planted_bug_selection import parameters, planted
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.time_limit import TimeLimit
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.images import PreparesContainers
from planc_runtime.interfaces.node import Launch, NodeInfo, Peer, Placement, Sandbox, StopPolicy
from planc_runtime.interfaces.targets import InjectsThroughHooks
from planc_runtime.plan.declarations.entities import Cluster, PlantedBug, Service
from planc_runtime.plan.declarations.lifecycle_settings import Args
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.values.scope import Scope
lazy from planc_runtime.clients.credentials import credential_variables
lazy from planc_runtime.engine.builds.build_commands import provide_builds, require_own_build
lazy from planc_runtime.engine.secrets.env_file_reader import variables_from_files
lazy from planc_runtime.engine.startup.container_rendering import render_container
lazy from planc_runtime.engine.startup.copied_file_reader import copies_of
lazy from planc_runtime.engine.startup.run_as_user import as_user
lazy from planc_runtime.engine.startup.sandbox_settings import sandbox_of
lazy from planc_runtime.session.lanes import leave_lane


@dataclass(frozen=True, slots=True)
class LaunchBuilder:
    """Builder of the `Launch` of each node."""

    config: ScenarioConfig
    world: World
    context: EvalContext
    certificates: Certificates
    time_limit: TimeLimit = field(default_factory=TimeLimit)
    clusters: Mapping[str, Sequence[ClusterNode]] = field(default_factory=dict)
    """The nodes of the clusters that have been placed."""

    def prepare_launches(self, cluster: Cluster, nodes: Sequence[ClusterNode]) -> None:
        """Compute the launch settings of a cluster's nodes. Raises NotInstalled for missing
        programs.
        """
        peers = tuple(_peer(node) for node in nodes)
        services = dict.fromkeys(node.service for node in nodes if not node.external)
        self._require_programs(list(services))
        for node in nodes:
            node.tls_files = self.certificates.paths(node)
            node.launch = self._launch(node, node.service, cluster.settings, peers)
            node.host = _host(node.placement, node.launch)

    async def prepare_images(self, launches: Iterable[tuple[ClusterNode, Launch | None]]) -> None:
        """Build and pull the images of launches, outside the scenario's timeout."""
        by_host = {
            node.machine: launch for node, launch in launches if launch and not node.external
        }
        with self.time_limit.suspended():
            await prepare_images(by_host, self.config, self.world)

    def launch_of(self, node: ClusterNode, service: Service, settings: Mapping[str, Any]) -> Launch:
        """Return the launch of another version of a prepared node. Raises NotInstalled."""
        assert node.launch is not None
        self._require_programs([] if node.external else [service])
        return self._launch(node, service, settings, node.launch.info.peers)

    def _require_programs(self, services: Sequence[Service]) -> None:
        # A hand-written body may start a service that its declaration does not list.
        if not traits_of(self.world.name).simulated and any(
            each.build_command is not None for each in services
        ):
            with self.time_limit.suspended():
                build_programs(services, self.config)
        check_needs(services, self.config, self.world)

    def _launch(
        self,
        node: ClusterNode,
        service: Service,
        settings: Mapping[str, Any],
        peers: tuple[Peer, ...],
    ) -> Launch:
        plant = planted(service, self.config.options.plants)
        params = parameters(settings, service, plant, self.context.scope())
        info = NodeInfo(
            name=node.name,
            address=node.placement.address,
            ports=dict(node.placement.ports),
            data=node.placement.data,
            cluster=node.cluster,
            index=node.index,
            peers=peers,
            params=params,
            planted=frozenset(self.config.options.plants).intersection(service.plants),
            seed=self.context.rng("node", node.machine).getrandbits(32),
            address6=node.placement.address6,
            tls=node.tls_files if isinstance(node.tls_files, dict) else {},
        )
        tls_files = self.certificates.files(node)
        scope = self.context.scope().with_names(**template_variables(node, info))
        folder = self.config.root / service.folder
        if node.external:
            # Clients take their credentials from the environment that the plan states.
            env = self._environment(service, render_templates(service.env, scope))
            # A bundled library leaves the credentials empty that no parameter sets.
            unset = {name for name, value in credential_variables(env).items() if not value}
            env = {name: value for name, value in env.items() if name not in unset}
            if isinstance(self.world, InjectsThroughHooks):
                # The password of a running server must not have to be in the plan.
                env = credential_variables(os.environ) | env
            return Launch(info, env=env, service=service.name)
        argv = self._argv(service, scope)
        copied_texts: dict[str, str] = {}
        copied_modes: dict[str, int] = {}
        if service.copies:
            copied_texts, copied_modes = copies_of(service, self.config.root)
        sandbox = self._sandbox(node, service)
        container = None
        if service.container and isinstance(self.world, PreparesContainers):
            container = render_container(service.container, scope, folder)
        launch = Launch(
            info=info,
            argv=with_user(service, argv, node, scope, self.world),
            entry=service.python if argv is None else None,
            path=tuple(
                dict.fromkeys([folder, self.config.plan_folder, *project_path(self.config.root)])
            ),
            env=self._environment(
                service, render_templates({**service.env, **(plant.env if plant else {})}, scope)
            ),
            files={
                **render_templates(service.files, scope),
                **copied_texts,
                **tls_files,
            },
            modes={
                **copied_modes,
                **{name: int(mode, 8) for name, mode in service.modes.items()},
                **dict.fromkeys(tls_files, SECRET),
            },
            stop=StopPolicy(
                service.stop.signal, number(service.stop.kill_after, scope), service.stop.declared
            ),
            coverage=self.config.options.coverage,
            service=service.name,
            sandbox=sandbox,
            cwd=(sandbox.project if sandbox else None)
            if service.cwd is None
            else _cwd(render_template(service.cwd, scope), folder, self.config.root),
            programs=()
            if traits_of(self.world.name).simulated
            else program_folders(service, self.config.root),
            container=container,
            user="" if service.user is None else render_template(service.user, scope),
        )
        launch = _with_args(launch, service, plant, scope)
        if self.config.builds.services:
            require_own_build(launch, service, self.config)
        return launch

    def _sandbox(self, node: ClusterNode, service: Service) -> Sandbox | None:
        if not service.sandbox:
            return None
        return sandbox_of(node, service, self.world, self.clusters, self.config)

    def _environment(self, service: Service, declared: dict[str, str]) -> dict[str, str]:
        from_files = {}
        if service.env_files:
            from_files = variables_from_files(service, declared, self.config)
        return {**service.compose_env, **from_files, **declared}

    def _argv(self, service: Service, scope: Scope) -> tuple[str, ...] | None:
        if service.command is None:
            has_program = service.python or service.container or service.compose
            if not has_program and not runs_from_image(service, self.world):
                raise NotSupported(
                    self.world.name,
                    f"start the service {service.name!r}, which has no program",
                    help="run it --on kubernetes or --on external, or give it a `command`",
                )
            if service.python is None and not runs_from_image(service, self.world):
                raise NotSupported(
                    self.world.name,
                    f"run the image of service {service.name!r}; run it {ON_DOCKER}",
                    help="a service that also has `command` or `python` runs without its image",
                )
            return None
        if traits_of(self.world.name).simulated:
            if service.python is None:
                raise NotSupported(
                    self.world.name,
                    f"run the program of service {service.name!r}",
                    help=f'give it a `python "module:main"` form, or run it {ON_LOCAL}',
                )
            return None
        argv = render_argv(service.command, scope)
        if runs_from_image(service, self.world):
            return argv
        return (program_of(service, argv[0], self.config.root), *argv[1:])


def _with_args(launch: Launch, service: Service, plant: PlantedBug | None, scope: Scope) -> Launch:
    """Append the `args` that apply to a node, and then those of the planted bug."""
    lines = [
        replace(each, text=with_split_peers(each.text))
        for each in service.args
        if value_of(each.when, scope)
    ]
    if plant is not None and plant.args is not None:
        lines.append(Args(plant.args))

    def extended(chosen: Iterable[Args]) -> Launch:
        words = tuple(word for each in chosen for word in render_arguments(each.text, scope))
        if launch.argv:
            return replace(launch, argv=launch.argv + words)
        return replace(launch, extra_args=words)

    first_start = extended(lines) if any(each.once for each in lines) else None
    return replace(extended(each for each in lines if not each.once), first_start=first_start)


def build_programs(services: Iterable[Service], config: ScenarioConfig) -> None:
    """Run the build commands that this backend needs. Raises BuildFailed or NotInstalled."""
    built = [each for each in services if commands_in(each.build_command)]
    if not built or not (traits := traits_of(config.options.backend)).builds:
        return
    if traits.simulated:
        # A simulation replaces the built program with the service's Python form.
        built = [each for each in built if each.python and each.command is None]
    if built:
        leave_lane()
    provide_builds(built, config)


def _host(placement: Placement, launch: Launch) -> str:
    """Return the address to connect to: IPv6 if the node is configured with only that, else
    IPv4.
    """
    settings = "\n".join([*(launch.argv or ()), *launch.env.values(), *launch.files.values()])
    address6 = placement.address6
    if (
        address6 is None
        or not _is_named(address6, settings)
        or _is_named(placement.address, settings)
    ):
        return placement.address
    return address6


def _is_named(address: str, text: str) -> bool:
    """Return whether a string contains this address, not merely as the prefix of a longer one."""
    longer = r"\w:" if ":" in address else r"\w."
    return re.search(rf"(?<![{longer}]){re.escape(address)}(?![{longer}])", text) is not None


def _peer(node: ClusterNode) -> Peer:
    placement = node.placement
    return Peer(
        node.name,
        placement.address,
        dict(placement.ports),
        node.zone,
        placement.address6,
        node.spare,
        str(placement.data),
    )


def _cwd(path: str, folder: Path, root: Path) -> Path:
    """Resolve a directory like other paths: from the service's file, then from the root."""
    from_root = not (folder / path).exists() and (root / path).is_dir()
    return (root if from_root else folder) / path


def template_variables(node: ClusterNode, info: NodeInfo) -> dict[str, Any]:
    peers = [
        {
            "name": p.name,
            "ip": p.address,
            "ip6": p.address6 or node.ip6,
            "port": dict(p.ports),
            "zone": p.zone,
            "index": index,
            "spare": p.spare,
            "data": p.data,
        }
        for index, p in enumerate(info.peers, start=1)
    ]
    return {
        "node": node,
        "port": dict(info.ports),
        "param": dict(info.params),
        "peers": peers,
        "first": next((each for each in peers if not each["spare"]), peers[0]),
        "tls": node.tls_files,
    }


def with_user(
    service: Service, argv: tuple[str, ...] | None, node: ClusterNode, scope: Scope, world: World
) -> tuple[str, ...] | None:
    """Return a command that runs as the service's user. The engine sets the user of an image."""
    uses_this_host = traits_of(world.name).local_programs and not runs_from_image(service, world)
    if argv is None or service.user is None or not uses_this_host:
        return argv
    return as_user(render_template(service.user, scope), argv, node.placement.data, node.files)
