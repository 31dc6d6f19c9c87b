"""Execution of a plan's commands on a node: on its host, in its directory, with its environment.

Commands marked `on host` run on the controller's host instead.
"""

from __future__ import annotations

import contextlib
import itertools
import os
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

from planc_runtime.clients.errors import NotSent
from planc_runtime.engine.nodes.dependencies import program_of
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.templates import render_argv
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.interfaces.backend import CanExec, HostCommand
from planc_runtime.plan.requests import Command

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

_MAX_OUTPUT = 1 << 20
"""The maximum number of bytes that are kept of each output stream."""
_numbers = itertools.count(1)


async def run_command(node: ClusterNode, command: Command, stage: Stage) -> dict[str, Any]:
    """Run the command of a readiness, status or metrics probe. See `run_on_node`."""
    argv = render_argv(command.text, stage.scope().with_names(**node.names()))
    return await (run_on_node(node, argv, stage) if command.on is None else run_locally(argv))


async def run_on_node(node: ClusterNode, argv: tuple[str, ...], stage: Stage) -> dict[str, Any]:
    """Run a program on a node's host and return its `exit`, `output` and `errors`.

    Raises StepFailed if it cannot be started. Cancellation kills all of its processes.
    """
    world = stage.world
    program = (_program(node, argv[0], stage), *argv[1:])
    if node.launch is None:
        return await run_locally(program)
    if not isinstance(world, CanExec):
        # The program cannot enter the node's host, but it must act on that node's files.
        return await run_locally(program, node.launch.cwd or node.placement.data)
    with _files(stage.folder) as (output, errors):
        try:
            errand = HostCommand(program, output, errors, launch=node.launch)
            running = await world.exec_command(node.machine, errand)
        except CannotRun as trouble:
            raise StepFailed(f"{argv[0]} on {node.name}: {trouble.message}") from None
        try:
            status = await running.wait()
        except BaseException:
            await running.kill()
            raise
        return {"exit": status, "output": _text(output), "errors": _text(errors)}


def _program(node: ClusterNode, name: str, stage: Stage) -> str:
    """Locate a program through the service's `needs`, in the node's directory, or in the
    project.
    """
    found = program_of(node.service, name, stage.root)
    if os.sep not in found or node.launch is None:
        return found
    beside = (node.launch.cwd or node.placement.data) / found
    return found if beside.exists() or not Path(found).exists() else str(Path(found).absolute())


async def run_locally(argv: tuple[str, ...], folder: Path | None = None) -> dict[str, Any]:
    """Run a program on the host of the current context. See `run_on_node`."""
    from planc_runtime.clients.subprocesses import run

    try:
        return await run(argv, folder=folder)
    except NotSent as refusal:
        raise StepFailed(str(refusal)) from None


@contextlib.contextmanager
def _files(folder: Path) -> Iterator[tuple[Path, Path]]:
    """Provide temporary paths for a program's standard output and standard error."""
    name = f".command-{next(_numbers)}"
    paths = folder.absolute() / f"{name}.out", folder.absolute() / f"{name}.err"
    try:
        yield paths
    finally:
        for path in paths:
            path.unlink(missing_ok=True)


def _text(file: Path) -> str:
    with file.open("rb") as written:
        return written.read(_MAX_OUTPUT).decode("utf-8", "replace")
