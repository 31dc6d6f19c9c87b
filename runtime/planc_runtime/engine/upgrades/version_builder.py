"""Builder of a node's next version from its current one and the changes of an `upgrade`."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from planc_host.platform_support import ON_DOCKER
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.node_version import NodeVersion, version_name
from planc_runtime.engine.nodes.template_rendering import plain, render_template, render_templates
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.launch_settings import LaunchBuilder
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.container import Build, Container
from planc_runtime.interfaces.images import IdentifiesImages, PreparesContainers
from planc_runtime.interfaces.node import Launch
from planc_runtime.plan.declarations.entities import Service
from planc_runtime.plan.statements.upgrades import Version
from planc_runtime.plan.values.scope import Scope


@dataclass(frozen=True, slots=True)
class VersionBuilder:
    config: ScenarioConfig
    world: World
    context: EvalContext
    user_code: UserCode
    launch_builder: LaunchBuilder

    async def build(self, node: ClusterNode, changes: Version) -> NodeVersion:
        """Return a node's next version, with its image built or pulled.

        Raises CannotRun or NotSupported.
        """
        scope = self.context.scope()
        service = changes.service or node.service
        _check_compatible(node, service, changes)
        service = replace(
            service,
            env={**service.env, **render_templates(changes.env, scope)},
            container=self._container(service, changes),
        )
        settings = {**node.settings, **{k: plain(v, scope) for k, v in changes.params.items()}}
        launch = self.launch_builder.launch_of(node, service, settings)
        await self.user_code.import_all([service])
        await self.launch_builder.prepare_images([(node, launch)])
        return NodeVersion(
            name_of_version(node, service, changes, scope), service, settings, launch
        )

    async def differs(self, node: ClusterNode, new: NodeVersion) -> bool:
        """Return whether a node would run anything else than it does now."""
        old = node.current_version()
        return await self._essence(old.launch) != await self._essence(new.launch)

    async def _essence(self, launch: Launch) -> tuple[Any, ...]:
        """Return what a node's program can observe. Two tags of one image are the same."""
        world = self.world
        image = await world.image_id(launch) if isinstance(world, IdentifiesImages) else None
        container = launch.container or Container()
        if image is not None:
            container = replace(container, image=image, build=None, pull_policy="missing")
        python = launch.entry and (launch.entry, launch.info.params, launch.info.planted)
        # The search paths matter only if the node runs this host's files.
        paths = (launch.path, launch.programs) if image is None or python else ()
        program = (launch.argv, launch.extra_args, python, paths, launch.cwd, launch.user)
        return (*program, launch.env, launch.files, launch.modes, launch.sandbox, container)

    def _container(self, service: Service, changes: Version) -> Container | None:
        container, scope = service.container, self.context.scope()
        if changes.image is None and changes.build is None and not changes.args:
            return container
        if not isinstance(self.world, PreparesContainers):
            raise NotSupported(self.world.name, "upgrade to an image", help=f"run it {ON_DOCKER}")
        container = container or Container()
        if changes.image is not None:
            image = render_template(changes.image, scope)
            return replace(container, image=image, build=None, pull_policy="missing")
        build = container.build
        if changes.build is not None:
            build = replace(build or Build(), context=str(self.config.root / changes.build))
        if build is None:
            raise CannotRun(
                f"`arg` sets a build argument, but the service {service.name} is not built",
                help='write `to build "DIRECTORY"`, or set a variable with `env`',
            )
        args = {**build.args, **render_templates(changes.args, scope)}
        # The new build must not take the tag of the old one, which a rollback needs.
        return replace(container, image=None, build=replace(build, args=args))


def name_of_version(node: ClusterNode, service: Service, changes: Version, scope: Scope) -> str:
    if changes.name is not None:
        return render_template(changes.name, scope)
    replaced = changes.service or changes.image is not None
    base = changes.build or (version_name(service) if replaced else node.version)
    settings = (f"{name}={render_template(v, scope)}" for _, name, v in changes.settings())
    return " ".join([base, *settings])


def _check_compatible(node: ClusterNode, service: Service, changes: Version) -> None:
    ports: Mapping[str, int] = node.service.ports
    if service.ports != ports or set(service.tls) != set(node.service.tls):
        raise CannotRun(
            f"{node.display_name} cannot be upgraded from {node.service.name} to {service.name}, "
            "because the two services declare different ports",
            help="a node keeps its address and ports; declare the same `ports` in both",
        )
    for name in changes.params:
        if name not in service.params:
            raise CannotRun(
                f"{node.display_name} runs the service {service.name}, "
                f"which has no parameter `{name}`",
                help=f"declare it with `param {name} = DEFAULT`, or set a variable with `env`",
            )
