"""Launcher of supervised auxiliary commands, such as setup steps and probes, on the `local`
backend.

Each has its own node supervisor, so all its processes exit with it, or with the world at the
latest.
"""

from __future__ import annotations

import asyncio
import itertools
import os
from collections.abc import Awaitable, Callable
from dataclasses import replace
from pathlib import Path

from planc_runtime.backend_support.launch import command_line
from planc_runtime.interfaces.backend import HostCommand
from planc_runtime.linux.host_faults.fault_rule_merging import State
from planc_runtime.linux.supervisor.client import Incarnation, SupervisorClient

RecordSync = Callable[[str | None], Awaitable[None]]


class SupervisedCommand:
    """A command under a node supervisor; see `interfaces.backend.RunningCommand`."""

    def __init__(self, control: SupervisorClient, incarnation: Incarnation) -> None:
        self._control = control
        self._incarnation = incarnation

    @property
    def pid(self) -> int:
        return self._incarnation.started.result().pid

    async def wait(self) -> int:
        return await asyncio.shield(self._incarnation.done)

    async def kill(self) -> None:
        await self._control.send(self._incarnation, "kill", save=0)
        await asyncio.shield(self._incarnation.ended)


class CommandLauncher:
    """The launcher of a world's commands. `directory` is the scenario directory."""

    def __init__(self, control: SupervisorClient, directory: Path) -> None:
        self._control = control
        self._directory = directory
        self._numbers = itertools.count(1)

    async def run(
        self,
        host: str,
        command: HostCommand,
        clock: list[State],
        proxy: dict[str, str] | None,
        record_sync: RecordSync | None = None,
        root: Path = command_line.HOST_ROOT,
    ) -> SupervisedCommand:
        """Start a program on a host. Raises CannotRun if the exec fails.

        `clock` is the host's clock fault, if any, and `proxy` is the host's proxy configuration.
        `record_sync` receives each sync of the program before that takes effect. `root` leads to
        the files that it sees.
        """
        launch, (name, *arguments) = command.launch, command.argv
        if launch is None:
            env = {**os.environ, **command_line.temporary_variables(), **command.env}
            folder = Path.cwd()
        else:
            # The command is not part of the node, so its coverage is not measured.
            launch = replace(launch, coverage=False)
            env = {**command_line.environment(launch, self._directory), **command.env}
            folder = launch.cwd or launch.info.data
        program = command_line.find_program(name, folder, env, root=root)
        incarnation = await self._control.start(
            f"{host}#command-{next(self._numbers)}",
            [program, *arguments],
            env,
            folder,
            command.output,
            False,
            clock,
            files=None if record_sync is None else {"command_syncs": True},
            proxy=proxy,
            errors=command.errors,
            auxiliary=True,
            sandbox=launch is not None and launch.sandbox is not None,
        )
        if record_sync is not None:
            relay = asyncio.ensure_future(self._relay_syncs(incarnation, record_sync))
            incarnation.ended.add_done_callback(lambda _: relay.cancel())
        return SupervisedCommand(self._control, incarnation)

    async def _relay_syncs(self, command: Incarnation, record_sync: RecordSync) -> None:
        while True:
            await record_sync(await command.syncs.get())
            await self._control.send(command, "synced")
