"""Runner of a plan's commands in the containers of nodes, as `docker exec` does.

| the node | where a command runs |
| --- | --- |
| runs | in its container |
| is down or paused, or has not started | in a temporary container with its volumes and network |

Some commands are left to a program of this host; see `ContainerCommands.run`.
"""

import asyncio
import errno
import os
import shutil
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from planc_host.project_environment import search_path
from planc_runtime.backend_support.launch import command_line, user_prefix
from planc_runtime.backend_support.launch.node_coverage import HOOK_VARIABLES
from planc_runtime.backends.docker import launcher
from planc_runtime.backends.docker.container import Container, ContainerSpec
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.exec_api import ExecApi, NotExecutable, NotRunning
from planc_runtime.backends.docker.instrumentation import Instrumentation
from planc_runtime.backends.docker.node import DockerNode
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node import Launch, NodeState
from planc_runtime.interfaces.node_commands import CommandResult, NodeCommand, NotStarted

_CANNOT_EXECUTE = 126
"""The status of `docker exec` for a program that cannot be started."""
_NO_COVERAGE = (*HOOK_VARIABLES, "NODE_V8_COVERAGE")
"""A name without a value removes the variable. A command is not part of the node."""
_MAX_LISTED = 3


@dataclass(eq=False, repr=False)
class ContainerCommands:
    """The runner for one world.

    `host_image` is the image of the nodes that run from this host's files. `spec_of` returns the
    settings of a node's container.
    """

    engine: EngineClient
    api: ExecApi
    instrumentation: Instrumentation
    nodes: Mapping[str, DockerNode]
    host_image: str
    has_image: Callable[[Launch], bool]
    spec_of: Callable[[DockerNode, Launch], Awaitable[ContainerSpec]]

    def __post_init__(self) -> None:
        self._absent: set[tuple[str, str]] = set()
        """The pairs of a container and a program that it lacks and this host provides."""
        self.remarks: dict[str, None] = {}

    async def run(self, name: str, command: NodeCommand) -> CommandResult | None:
        """Run a command; see `RunsInNodes`.

        Return None if a program of this host must run instead. That is so if the container lacks
        the program, except for a step on a running node that has an image. It is also so for a node
        without an image while it is not running.
        """
        node, has_image = self.nodes[name], self.has_image(command.launch)
        argv = command.argv if has_image else _resolved(command)
        if not has_image and not _is_mounted(node, argv[0]):
            return None
        argv = argv if has_image else (*user_prefix.of(command.launch), *argv)
        running = node.state is NodeState.RUNNING and node.container is not None
        try:
            if running:
                try:
                    return await self._in_own_container(node, argv)
                except NotRunning:
                    running = False
            if command.probe:
                state = "paused" if node.state is NodeState.PAUSED else "not running"
                return {"exit": 1, "output": "", "errors": f"{name} is {state}"}
            if not has_image:
                return None
            return await self._in_temporary_container(node, command.launch, argv)
        except NotExecutable as error:
            if not has_image:
                return None
            return self._without_program(node, command, str(error), running)

    async def _in_own_container(self, node: DockerNode, argv: tuple[str, ...]) -> CommandResult:
        assert node.container is not None
        if (node.container.id, argv[0]) in self._absent:
            raise NotExecutable(os.strerror(errno.ENOENT))
        return await self._execute(node, node.container, argv)

    async def _execute(
        self, node: DockerNode, container: Container, argv: tuple[str, ...]
    ) -> CommandResult:
        """Run a program in a container, with the clock of a node."""
        clock = node.host_rules.clock() if node.host_rules.clocks else None
        argv = await self.instrumentation.for_command(container.spec, argv, clock)
        result = await self.api.run(container.id, argv, _NO_COVERAGE)
        if result["errors"] == launcher.FAILED:
            raise NotExecutable(os.strerror(errno.ENOENT))
        return result

    def _without_program(
        self, node: DockerNode, command: NodeCommand, reason: str, running: bool
    ) -> CommandResult | None:
        """Handle a program that a node's image lacks. A misspelled name must not pass as a
        rejection.
        """
        name, program = node.placement.name, command.argv[0]
        lacks = f"the image of {name} cannot execute {program!r}"
        if not _is_on_host(command.host_program):
            raise CannotRun(f"{lacks}: {_cause(reason)}")
        if running and not command.probe:
            advice = "add it to the image, or run it on a node without an image"
            self.remarks[f"{lacks}, so `exec` failed without running it; {advice}"] = None
            return {"exit": _CANNOT_EXECUTE, "output": "", "errors": f"{lacks}; {advice}"}
        if running and node.container is not None:
            self._absent.add((node.container.id, program))
        self.remarks[f"{lacks}, so the program of this host ran instead"] = None
        return None

    async def _in_temporary_container(
        self, node: DockerNode, launch: Launch, argv: tuple[str, ...]
    ) -> CommandResult:
        name = node.placement.name
        spec = self.instrumentation.idle(await self.spec_of(node, launch))
        container = await Container.make(self.engine, spec)
        try:
            await node.share_data(container)
            await container.start(node.log.path)
            before = await self._changed_files(container)
            result = await self._execute(node, container, argv)
            if lost := sorted(await self._changed_files(container) - before):
                self.remarks[
                    f"{argv[0]} ran in a temporary container, because {name} was not running; its "
                    f"changes outside the volumes were discarded: {', '.join(lost[-_MAX_LISTED:])}"
                ] = None
            return result
        except NotRunning as error:
            raise CannotRun(f"the temporary container of {name} exited: {error}") from None
        finally:
            await asyncio.shield(container.remove())

    async def _changed_files(self, container: Container) -> set[str]:
        changes = await self.engine.request(self.engine.client.api.diff, container.id)
        return {change["Path"] for change in changes or ()}

    async def run_for_client(self, name: str, argv: tuple[str, ...]) -> CommandResult | None:
        """Run an operation of a client over exec; see `NODE_PROGRAMS`.

        A program of this host that connects to the node's address stays on the client's host,
        where faults on the client's links reach it. This may run in a fork, whose nodes are stale.
        """
        node = self.nodes.get(name)
        if node is None or node.container is None or node.container.spec.image == self.host_image:
            return None
        place = node.placement
        connects = any(
            address in word
            for word in argv[1:]
            for address in filter(None, (place.address, place.address6))
        )
        absent = (node.container.id, argv[0])
        if absent in self._absent or (connects and _is_on_host(argv[0])):
            return None
        try:
            return await self._in_current_container(node.container, argv)
        except NotExecutable:
            if not _is_on_host(argv[0]):
                raise NotStarted(f"{argv[0]}: {os.strerror(errno.ENOENT)}") from None
            self._absent.add(absent)
            return None
        except NotRunning:
            raise NotStarted(f"{name} is not running") from None

    async def _in_current_container(self, known: Container, argv: tuple[str, ...]) -> CommandResult:
        try:
            return await self.api.run(known.id, argv, _NO_COVERAGE)
        except NotRunning:
            # The node may have got a new container since this process was forked.
            current = await self.api.find([f"{k}={v}" for k, v in known.spec.labels.items()])
            if current is None or current == known.id:
                raise
            return await self.api.run(current, argv, _NO_COVERAGE)


def _is_on_host(program: str) -> bool:
    return shutil.which(program, path=search_path(Path.cwd())) is not None


def _is_mounted(node: DockerNode, program: str) -> bool:
    """Return False for a program of this host that a node's container cannot see."""
    if node.container is None or not os.path.isabs(program) or not os.path.exists(program):
        return True
    path = Path(program).resolve()
    return any(map(path.is_relative_to, node.container.spec.provided))


def _cause(reason: str) -> str:
    """Return the cause at the end of the engine's message about a program."""
    return reason.removesuffix(": unknown").rpartition(": ")[2]


def _resolved(command: NodeCommand) -> tuple[str, ...]:
    """Return a command with the path of this host's program, as `local` would find it."""
    launch = replace(command.launch, coverage=False)
    env = command_line.environment(launch, launch.info.data)
    name = command.host_program
    try:
        name = command_line.find_program(name, launch.cwd or launch.info.data, env)
    except CannotRun:
        # The node may have created the program in its own /tmp.
        return command.argv
    return (name, *command.argv[1:])
