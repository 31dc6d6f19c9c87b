"""Runner of a plan's commands on a node's host, with the node's directory and environment."""

import asyncio
import contextlib
import glob
import itertools
import os
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_host.output_folders import COMMAND_OUTPUT
from planc_runtime.clients.errors import NotSent
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.program_lookup import program_of
from planc_runtime.engine.nodes.template_rendering import number, render_argv
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.interfaces.backend import CanExec, ControlsWriteBack, HostCommand, World
from planc_runtime.interfaces.exact_json import parse_json
from planc_runtime.interfaces.targets import InjectsThroughHooks
from planc_runtime.plan.declarations.requests import Command
from planc_vocabulary.rolled_back import FLUSH
lazy from planc_runtime.backend_support.launch import command_coverage, command_line
lazy from planc_runtime.clients.programs.command_transport import run
lazy from planc_runtime.interfaces.node_commands import (
    MAX_OUTPUT,
    NodeCommand,
    RunsInNodes,
    Unmeasured,
)
lazy from planc_runtime.interfaces.setups import SetupStep

_TIMED_OUT = 124
_numbers = itertools.count(1)


def probe_fields(result: dict[str, Any]) -> dict[str, Any]:
    """Return the result of a probe's command, whose output is also its `text` and its `json`."""
    try:
        parsed = parse_json(result["output"])
    except ValueError, RecursionError:
        parsed = None
    return {**result, "text": result["output"], "json": parsed}


@dataclass(frozen=True, slots=True)
class NodeCommands:
    """Runner of programs on a node's host."""

    config: ScenarioConfig
    world: World
    context: EvalContext

    async def run_command(self, node: ClusterNode, command: Command) -> dict[str, Any]:
        """Run the command of a readiness, status or metrics probe. See `run_on_node`.

        One that exceeds its `timeout` is killed, and exits as it would under coreutils' `timeout`.
        """
        if command.timeout is None:
            return await self._run_probe(node, command)
        seconds = number(command.timeout, self.context.scope().with_names(**node.names()))
        try:
            async with asyncio.timeout(seconds):
                return await self._run_probe(node, command)
        except TimeoutError:
            return {"exit": _TIMED_OUT, "output": "", "errors": f"no exit within {seconds:g} s"}

    async def _run_probe(self, node: ClusterNode, command: Command) -> dict[str, Any]:
        argv = render_argv(command.text, self.context.scope().with_names(**node.names()))
        if command.on is not None:
            command_coverage.skip(Unmeasured.PROBE, argv, Path.cwd(), os.environ)
            return await run_locally(argv, is_measured=False)
        return await self.run_on_node(node, argv, unmeasured=Unmeasured.PROBE)

    async def run_on_node(
        self,
        node: ClusterNode,
        argv: tuple[str, ...],
        *,
        unmeasured: Unmeasured | None = None,
        setup: SetupStep | None = None,
    ) -> dict[str, Any]:
        """Run a program on a node's host and return its `exit`, `output` and `errors`.

        `unmeasured` is the kind of a command that is neither a step nor a hook. Raises StepFailed
        if it cannot be started. Cancellation kills all of its processes.
        """
        world = self.world
        if argv == (FLUSH,) and isinstance(world, ControlsWriteBack):
            await world.flush_disk(node.machine)
            node.was_flushed = True
            return {"exit": 0, "output": "", "errors": ""}
        program = (self._program(node, argv[0]), *argv[1:])
        if node.launch is None:
            return await run_locally(program, is_measured=unmeasured is None)
        if isinstance(world, RunsInNodes):
            try:
                inside = NodeCommand(argv, node.launch, program[0], unmeasured is Unmeasured.PROBE)
                if (result := await world.run_in_node(node.machine, inside)) is not None:
                    self._prepare_coverage(node, program, unmeasured or Unmeasured.CONTAINER)
                    return result
            except CannotRun as error:
                raise StepFailed(f"{argv[0]} on {node.display_name}: {error.message}") from None
        if not isinstance(world, CanExec):
            # The program cannot enter the node's host, but it must act on that node's files.
            return await run_locally(program, node.launch.cwd or node.placement.data)
        with _output_files(self.config.folder) as (output, errors):
            try:
                env = self._prepare_coverage(node, program, unmeasured)
                command = HostCommand(program, output, errors, env, node.launch, setup)
                running = await world.exec_command(node.machine, command)
            except CannotRun as error:
                raise StepFailed(f"{argv[0]} on {node.display_name}: {error.message}") from None
            try:
                status = await running.wait()
            except BaseException:
                await running.kill()
                raise
            return {"exit": status, "output": _read_output(output), "errors": _read_output(errors)}

    def _prepare_coverage(
        self, node: ClusterNode, argv: tuple[str, ...], unmeasured: Unmeasured | None
    ) -> dict[str, str]:
        """Return the variables that measure a command, or record that it is not measured."""
        if node.launch is None or not self.config.options.coverage:
            return {}
        env = command_line.environment(replace(node.launch, coverage=False), self.config.folder)
        folder = node.launch.cwd or node.placement.data
        if unmeasured is None:
            return command_coverage.measure(argv, folder, env)
        # The commands with which a bundled library sets up and probes its server are not ours.
        if node.service.folder != BUNDLED_FOLDER or unmeasured is Unmeasured.CONTAINER:
            command_coverage.skip(unmeasured, argv, folder, env)
        return {}

    def _program(self, node: ClusterNode, name: str) -> str:
        """Locate a program through the service's `needs`, in the node's directory, or in the
        project.
        """
        program_path = program_of(node.service, name, self.config.root)
        if os.sep not in program_path or node.launch is None:
            return program_path
        if isinstance(self.world, InjectsThroughHooks):
            return program_path  # The node has no directory, and the command runs in the project.
        if os.path.isabs(program_path) or not Path(program_path).exists():
            return program_path
        if node.launch.cwd is not None:
            in_node_directory = (node.launch.cwd / program_path).exists()
        else:
            in_node_directory = bool(node.files.glob(glob.escape(os.path.normpath(program_path))))
        return program_path if in_node_directory else str(Path(program_path).absolute())


async def run_locally(
    argv: tuple[str, ...], folder: Path | None = None, *, is_measured: bool = True
) -> dict[str, Any]:
    """Run a program on the host of the current context. See `run_on_node`."""
    try:
        return await run(argv, folder=folder, is_measured=is_measured)
    except NotSent as refusal:
        raise StepFailed(str(refusal)) from None


@contextlib.contextmanager
def _output_files(folder: Path) -> Iterator[tuple[Path, Path]]:
    """Provide temporary paths for a program's standard output and standard error."""
    name = f"{COMMAND_OUTPUT}{next(_numbers)}"
    paths = folder.absolute() / f"{name}.out", folder.absolute() / f"{name}.err"
    try:
        yield paths
    finally:
        for path in paths:
            path.unlink(missing_ok=True)


def _read_output(file: Path) -> str:
    with file.open("rb") as written:
        return written.read(MAX_OUTPUT).decode("utf-8", "replace")
