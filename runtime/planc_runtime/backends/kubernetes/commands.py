"""Runners of commands: in the container of a node, and in the runner pod itself."""

import asyncio
import os
import shutil
import signal
from collections.abc import Mapping
from contextlib import ExitStack, suppress
from dataclasses import dataclass

from planc_runtime.backends.kubernetes.image_nodes.node import ImageNode
from planc_runtime.backends.kubernetes.pod_state import exit_status
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.backends.kubernetes.release_node import ReleaseNode
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.interfaces.backend import HostCommand
from planc_runtime.interfaces.node import NodeState
from planc_runtime.interfaces.node_commands import (
    MAX_OUTPUT,
    CommandResult,
    NodeCommand,
    NotStarted,
)
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import ApiError, Forbidden, Unreachable

_NOT_EXECUTABLE = ("executable file not found", "no such file or directory", "permission denied")


@dataclass(frozen=True, slots=True)
class PodCommands:
    client: Client
    tracker: PodTracker
    nodes: Mapping[str, ReleaseNode | ImageNode]

    async def run(self, name: str, command: NodeCommand) -> CommandResult:
        """See `RunsInNodes`. A missing program is NotSupported, so that it is no rejection."""
        node = self.nodes[name]
        try:
            if node.state is NodeState.RUNNING:
                return await self._exec(name, command.argv)
            if command.probe or isinstance(node, ReleaseNode):
                return {"exit": 1, "output": "", "errors": f"{name} is {node.state.value}"}
            return await node.run_beside(command.launch, command.argv)
        except ApiError as error:
            if _lacks_program(error):
                raise CannotRun(f"the image of {name} cannot execute {command.argv[0]!r}") from None
            if isinstance(error, Forbidden):
                raise NotSupported("kubernetes", f"run commands: {error.message}") from None
            if command.probe:
                # The container may have exited, which kubelet has yet to report.
                return {"exit": 1, "output": "", "errors": error.message}
            raise

    async def run_for_client(self, name: str, argv: tuple[str, ...]) -> CommandResult | None:
        """See `NODE_PROGRAMS`."""
        if name not in self.nodes:
            return None
        if (state := self.nodes[name].state) is not NodeState.RUNNING:
            raise NotStarted(f"{name} is {state.value}")
        try:
            return await self._exec(name, argv)
        except ApiError as error:
            if _lacks_program(error) and shutil.which(argv[0]):
                return None
            if _lacks_program(error) or isinstance(error, Forbidden):
                raise NotStarted(error.message) from None
            raise

    async def _exec(self, name: str, argv: tuple[str, ...]) -> CommandResult:
        node, pod = self.nodes[name], self.tracker[name]
        container = pod.container
        if isinstance(node, ImageNode) and node.incarnation is not None:
            container = node.incarnation.container
        result = await self.client.run(pod.pod, container, argv)
        output, errors = (
            each[:MAX_OUTPUT].decode(errors="replace") for each in (result.stdout, result.stderr)
        )
        return {"exit": exit_status(result.exit_code), "output": output, "errors": errors}


def _lacks_program(error: ApiError) -> bool:
    about_exec = "exec: " in error.message and not isinstance(error, Unreachable)
    return about_exec and any(text in error.message for text in _NOT_EXECUTABLE)


@dataclass(frozen=True, slots=True)
class RunnerCommand:
    """A program in the runner pod, such as a Python process for user code; see `RunningCommand`."""

    process: asyncio.subprocess.Process

    @classmethod
    async def start(cls, command: HostCommand) -> RunnerCommand:
        with ExitStack() as files:
            output = files.enter_context(command.output.open("ab"))
            errors = files.enter_context(command.errors.open("ab")) if command.errors else output
            try:
                process = await asyncio.create_subprocess_exec(
                    *command.argv,
                    stdin=asyncio.subprocess.DEVNULL,
                    stdout=output,
                    stderr=errors,
                    env={**os.environ, **command.env},
                    start_new_session=True,
                )
            except OSError as error:
                message = f"the runner image cannot execute {command.argv[0]!r}: {error.strerror}"
                raise CannotRun(message) from None
        return cls(process)

    async def wait(self) -> int:
        return await self.process.wait()

    async def kill(self) -> None:
        if self.process.returncode is None:
            with suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
        await self.process.wait()
