"""Launcher of this host's programs on the hosts of the test network, such as the Python processes
that run SQL drivers and the plan's Python.
"""

import asyncio
import contextlib
import os
import sys
from dataclasses import replace
from pathlib import Path

from planc_runtime.backend_support.launch import command_line
from planc_runtime.backends.docker import host_command_server
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import HostCommand

_STUB = Path(__file__).with_name("host_command_stub.py")


def prefix(directory: Path, host: str) -> tuple[str, ...]:
    """Return the command prefix that runs a program on a host. `directory` is the scenario's."""
    socket = directory.absolute() / host_command_server.SOCKET
    return (sys.executable, "-I", "-S", str(_STUB), str(socket), host)


class StubProcess:
    """A command behind its stub; see `interfaces.backend.RunningCommand`."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self._process = process

    async def wait(self) -> int:
        return await self._process.wait()

    async def kill(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            self._process.kill()
        await self._process.wait()


async def start(directory: Path, host: str, command: HostCommand) -> StubProcess:
    """Start a program on a host. Raises CannotRun if it does not exist."""
    launch, (name, *arguments) = command.launch, command.argv
    if launch is None:
        env, folder = {**os.environ, **command.env}, Path.cwd()
    else:
        # The command is not part of the node, so its coverage is not measured.
        launch = replace(launch, coverage=False)
        env = {**command_line.environment(launch, directory), **command.env}
        folder = launch.cwd or launch.info.data
    program = command_line.find_program(name, folder, env)
    try:
        with (
            command.output.open("ab") as output,
            (command.errors or command.output).open("ab") as errors,
        ):
            process = await asyncio.create_subprocess_exec(
                *prefix(directory, host),
                program,
                *arguments,
                stdin=asyncio.subprocess.DEVNULL,
                stdout=output,
                stderr=errors,
                env=env,
                cwd=folder,
                start_new_session=True,
            )
    except (OSError, ValueError) as error:
        raise CannotRun(f"cannot execute {name}: {error}") from None
    return StubProcess(process)
