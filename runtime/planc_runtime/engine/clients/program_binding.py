"""Binding of a client's long-lived program to the command, folder and log of a scenario."""

import os
from collections.abc import Callable
from functools import partial

from planc_host.platform_support import ON_LOCAL
from planc_runtime.backend_support.launch import command_coverage
from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.programs.program_transport import ProgramTransport
from planc_runtime.clients.spec import ClientSpec, Endpoint
from planc_runtime.engine.nodes.template_rendering import render_argv
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.node_commands import Unmeasured
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.values.scope import Scope


def program_transport(
    client: Client, scope: Scope, config: ScenarioConfig, world: World
) -> Callable[[ClientSpec], ProgramTransport]:
    """Return the factory of a client's transport. Raises NotSupported in a simulation."""
    if traits_of(world.name).simulated:
        # The program would not reach the simulated nodes, but the real network of this host.
        reason = f"the program of the client {client.name} needs real processes: {ON_LOCAL}"
        raise NotSupported(world.name, "run programs", help=reason)

    folder = config.root / client.folder

    def command(endpoint: Endpoint) -> tuple[str, ...]:
        argv = render_argv(client.program, Scope(endpoint.names, scope.view))
        command_coverage.skip(Unmeasured.CLIENT_PROGRAM, argv, folder, os.environ)
        return argv

    log = config.folder.absolute() / "logs" / f"client-{client.name}.log"
    return partial(ProgramTransport, command=command, folder=folder, log=log)
