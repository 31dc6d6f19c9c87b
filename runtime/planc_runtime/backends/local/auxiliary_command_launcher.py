"""Launcher of supervised auxiliary commands, such as setup steps and probes, on the `local`
backend.

Each has its own node supervisor, so all its processes exit with it, or with the world at the
latest.
"""

import asyncio
import itertools
import os
from collections import defaultdict
from collections.abc import Awaitable, Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_runtime.backend_support.launch import command_line
from planc_runtime.backends.local.network_setup import NAMES
from planc_runtime.backends.local.private_project import PrivateProject
from planc_runtime.interfaces.backend import HostCommand, RunningCommand, Settings
from planc_runtime.interfaces.node import Launch
from planc_runtime.linux.host_faults.fault_rule_merging import State
from planc_runtime.linux.supervisor.client import Incarnation, SupervisorClient
lazy from planc_runtime.backends.local.setups.configuration import Configuration
lazy from planc_runtime.backends.local.setups.runner import SetupRunner

RecordSync = Callable[[str | None], Awaitable[None]]
_LAST_EXIT = 1.0
"""The seconds to wait for the report that a finished command has left no process."""


class SupervisedCommand:
    """A command under a node supervisor; see `interfaces.backend.RunningCommand`."""

    def __init__(self, supervisor: SupervisorClient, incarnation: Incarnation) -> None:
        self._supervisor = supervisor
        self._incarnation = incarnation

    @property
    def pid(self) -> int:
        return self._incarnation.started.result().pid

    async def wait(self) -> int:
        return await asyncio.shield(self._incarnation.done)

    async def kill(self) -> None:
        await self._supervisor.send(self._incarnation, "kill", save=0)
        await asyncio.shield(self._incarnation.ended)


class CommandLauncher:
    """The launcher of a world's commands."""

    def __init__(
        self, supervisor: SupervisorClient, settings: Settings, private: PrivateProject
    ) -> None:
        self._supervisor, self._private = supervisor, private
        self._directory, self._faults = settings.directory, settings.faults
        self._numbers = itertools.count(1)
        self._ends: defaultdict[str, set[asyncio.Future[Any]]] = defaultdict(set)
        """For each host, the ends of the commands that still have a process."""

    async def run(
        self,
        host: str,
        command: HostCommand,
        clock: list[State],
        proxy: dict[str, Any] | None,
        record_sync: RecordSync | None = None,
    ) -> RunningCommand:
        """Start a program on a host. Raises CannotRun if the exec fails.

        `clock` is the host's clock fault, if any, and `proxy` is the host's proxy configuration.
        `record_sync` receives each sync of the program before that takes effect. A command
        with a launch or `is_private` sees the files of the nodes, and any other the real ones.
        """
        launch, private = command.launch, self._private
        if launch is None:
            env = {**os.environ, **command_line.temporary_variables(), **command.env}
            argv, folder, root = [*command.argv], Path.cwd(), command_line.HOST_ROOT
            if command.is_private:
                env, argv = private.environment(env), [*map(private.text, argv)]
                folder, root = private.locate(folder).named, private.root
        else:
            # The command is not part of the node, so its coverage is not measured.
            launch = replace(launch, coverage=False)
            env = private.environment(self._environment(private.launch(launch), command))
            argv, root = [*map(private.text, command.argv)], private.root
            folder = private.launch(launch).cwd or launch.info.data
        argv[0] = command_line.find_program(argv[0], folder, env, root=root)
        is_sandboxed = launch is not None and launch.sandbox is not None
        is_private = launch is not None or command.is_private

        def empty_outputs() -> None:
            for output in filter(None, (command.output, command.errors)):
                output.write_bytes(b"")

        async def start(report: Path | None) -> SupervisedCommand:
            files: dict[str, Any] = {} if record_sync is None else {"command_syncs": True}
            if command.setup is not None:
                empty_outputs()
            if report is not None and launch is not None:
                files["accesses"] = {"directory": str(launch.info.data), "report": str(report)}
                files["defers_signals"] = True
            incarnation = await self._supervisor.start(
                f"{host}#command-{next(self._numbers)}",
                argv,
                env,
                folder,
                command.output,
                False,
                clock,
                files=files or None,
                proxy=proxy,
                errors=command.errors,
                auxiliary=True,
                view=is_private and private.view is not None,
                sandbox=is_sandboxed,
                confinement=private.confinement if is_private else None,
            )
            self._ends[host].add(incarnation.ended)
            incarnation.ended.add_done_callback(self._ends[host].discard)
            if record_sync is not None:
                relay = asyncio.ensure_future(self._relay_syncs(incarnation, record_sync))
                incarnation.ended.add_done_callback(lambda _: relay.cancel())
            return SupervisedCommand(self._supervisor, incarnation)

        if command.setup is None or launch is None:
            return await start(None)
        empty_outputs()  # The caller reads them even if a copy replaces the command.
        file = self._directory / NAMES / f"{host}.hosts"
        hosts = file.read_text("utf-8") if file.exists() else ""
        # The path of a copy of the project differs in each scenario, and must not be in the key.
        declared = [argv[0], *command.argv[1:]], self._environment(launch, command)
        config = Configuration(command.setup, *declared, launch, self._directory, hosts, root)
        obstacle = await self._obstacle(host, bool(clock), is_sandboxed)
        return await SetupRunner(config, start, self._faults).run(obstacle)

    def _environment(self, launch: Launch, command: HostCommand) -> dict[str, str]:
        return {**command_line.environment(launch, self._directory), **command.env}

    async def _obstacle(self, host: str, has_wrong_clock: bool, is_sandboxed: bool) -> str:
        """Return why no result of a `setup` command may be kept or used, if there is a reason."""
        if has_wrong_clock:
            return "a fault has changed the node's clock"
        if is_sandboxed:
            return "the files of a `sandbox` belong to one scenario"
        if "slow_disk" not in self._supervisor.capabilities:
            return "this host does not let planc observe system calls"
        # Such a process would keep the files of the directory that a copy replaces.
        if await self.has_left_process(host):
            return "an earlier command has left a process"
        return ""

    async def has_left_process(self, host: str) -> bool:
        """Return whether a command that has ended on a host still has a process."""
        ends = self._ends[host]
        return bool(ends and (await asyncio.wait(ends, timeout=_LAST_EXIT))[1])

    async def _relay_syncs(self, command: Incarnation, record_sync: RecordSync) -> None:
        while True:
            await record_sync(await command.syncs.get())
            await self._supervisor.send(command, "synced")
