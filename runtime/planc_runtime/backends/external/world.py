"""World whose nodes are running servers. Clients, commands and user code run on this host."""

import asyncio
import contextlib
import contextvars
import os
import signal
import time
from collections.abc import Sequence
from pathlib import Path

from planc_host import project_environment
from planc_host.platform_support import LINUX, host_system
from planc_runtime.backends.external.allowed_hosts import AllowedHosts
from planc_runtime.backends.external.audit_filter import (
    guard_environment,
    refused_in_python_processes,
)
from planc_runtime.backends.external.node import RemoteServer
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.interfaces.backend import HOST, FaultHandle, HostCommand, Settings
from planc_runtime.interfaces.fault_evidence import Evidence, installed
from planc_runtime.interfaces.node import Node, NodeState, Placement
from planc_runtime.interfaces.targets import ClusterTarget
from planc_vocabulary.faults import HOOKED_FAULTS
from planc_vocabulary.phrases import some_names
from planc_vocabulary.server_addresses import Address, parse_address

_MAX_LISTED = 5


class ExternalWorld:
    name = "external"
    capabilities = frozenset(HOOKED_FAULTS)
    real_time = True
    shares_data = True
    injects_through_hooks = True

    def __init__(self, settings: Settings, hosts: AllowedHosts) -> None:
        self._directory = settings.directory.absolute()
        self._hosts = hosts
        self._began = time.monotonic()
        self._nodes: dict[str, RemoteServer] = {}
        self.running_systems: set[str] = set()
        self._commands: list[_Command] = []
        self._root = Path.cwd()
        self._refusals = self._directory / "refused.txt"
        self._guard: dict[str, str] = {}
        """The variables for Python processes that do not inherit the guard from the kernel."""
        if host_system() != LINUX:
            self._guard = guard_environment(tuple(settings.allow_hosts), self._refusals)

    def now(self) -> float:
        return time.monotonic() - self._began

    @property
    def broken(self) -> str | None:
        """A refused connection looks like a failure of the system, so the run has no verdict."""
        addresses = [*self._hosts.refused, *refused_in_python_processes(self._refusals)]
        if not (refused := some_names(map(str, addresses), _MAX_LISTED)):
            return None
        return (
            f"planc refused a connection to {refused}, which the command line does not "
            "name\nif the test may reach it, add `--allow-host` for it"
        )

    async def attach(self, target: ClusterTarget) -> Sequence[Node] | None:
        if not target.addresses:
            return None
        if len(target.addresses) != len(target.nodes):
            counts = f"{len(target.nodes)} nodes, but {len(target.addresses)} addresses"
            raise CannotRun(f"the cluster {target.cluster} has {counts}")
        first_port = next(iter(target.ports.items()), None)
        addresses = [_parse(text, first_port and first_port[1]) for text in target.addresses]
        if unnamed := [each for each in addresses if not self._hosts.names(each)]:
            hosts = dict.fromkeys(str(Address(each.host)) for each in unnamed)
            raise CannotRun(
                f"the cluster {target.cluster} is outside the test network, and the command line "
                f"does not name {', '.join(map(str, unnamed))}",
                help=f"if the test may write to it, add `--allow-host {','.join(hosts)}`",
            )
        self._root = target.root
        # Names are not resolved, because one load balancer can stand before many systems.
        self.running_systems.update(map(str, addresses))
        for name, address in zip(target.nodes, addresses, strict=True):
            own_port = {first_port[0]: address.port} if first_port and address.port else {}
            data = self._directory / "data" / name
            self._nodes[name] = RemoteServer(
                Placement(name, address.host, {**target.ports, **own_port}, data)
            )
        return [self._nodes[name] for name in target.nodes]

    async def create_node(self, name: str, ports: dict[str, int]) -> Node:
        help = "every cluster of the scenario needs `addresses`, and it cannot use a mock"
        raise NotSupported(self.name, f"start {name}: it starts nothing", help=help)

    def host(self, name: str) -> contextvars.Context:
        context = contextvars.copy_context()
        context.run(HOST.set, name)
        return context

    async def pause(self, node: str) -> FaultHandle:
        return _Pause(self._nodes[node])

    async def exec_command(self, host: str, command: HostCommand) -> _Command:
        """Start a program on this host. The command of a node runs in the project's root."""
        launch = command.launch
        own = {**project_environment.variables(self._root), **launch.env} if launch else {}
        command.output.parent.mkdir(parents=True, exist_ok=True)
        with (
            command.output.open("ab") as output,
            (command.errors or command.output).open("ab") as errors,
        ):
            try:
                process = await asyncio.create_subprocess_exec(
                    *command.argv,
                    stdin=asyncio.subprocess.DEVNULL,
                    stdout=output,
                    stderr=errors,
                    env={**os.environ, **own, **command.env, **self._guard},
                    cwd=self._root if command.launch else None,
                    # Ctrl-C must not reach the undo of a hook.
                    start_new_session=True,
                )
            except (OSError, ValueError) as error:
                reason = getattr(error, "strerror", None) or error
                raise CannotRun(f"{command.argv[0]} cannot be started: {reason}") from None
        self._commands = [each for each in self._commands if each.is_running]
        self._commands.append(_Command(process))
        return self._commands[-1]

    def open_socket_channel(self) -> int | None:
        return None

    async def close(self) -> None:
        for command in self._commands:
            await command.kill()


def _parse(text: str, default_port: int | None) -> Address:
    try:
        address = parse_address(text)
    except ValueError as error:
        raise CannotRun(f"`{text[:60]}` is not an address: {error}") from None
    return Address(address.host, address.port or default_port)


class _Command:
    """A running program. A server that it has started in the background outlives it."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self._process = process

    @property
    def is_running(self) -> bool:
        return self._process.returncode is None

    async def wait(self) -> int:
        return await self._process.wait()

    async def kill(self) -> None:
        if self.is_running:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self._process.pid, signal.SIGKILL)
            await self._process.wait()


class _Pause:
    def __init__(self, node: RemoteServer) -> None:
        self._node = node
        node.state = NodeState.PAUSED
        self.evidence = installed(f"{node.placement.name} was paused by its hook")

    async def heal(self) -> Evidence:
        if self._node.state is NodeState.PAUSED:
            self._node.state = NodeState.RUNNING
        return self.evidence
