"""A replacement for the step of `subprocess.Popen` that starts a program, which forks it instead.

It applies to the commands of `launch`, and to the programs of planc that planc itself starts.
Pipes, timeouts and signals remain those of `Popen`.
"""

import inspect
import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from typing import Any

from planc.execution.runner.forkserver_client import ForkedProcess
from planc_host.startup_tuning import session_variables
from support.launch.client import Connection, Program, startup_state

STARTED_BY_PLANC = frozenset(
    {
        "planc.execution.runner.pytest_main",
        "planc_runtime.doctor.linux_report",
        "planc_runtime.engine.inputs.generator_process",
        "planc_runtime.forkserver.server",
        "planc_runtime.recheck.command",
    }
)
_NEED_A_NEW_PROCESS = ("executable", "preexec_fn", "uid", "gid", "gids")

servers: list[Connection] = []
"""The servers from which this process may fork. Without any, every program starts as usual."""
started: list[str] = []
"""The programs that this process has started, in either way."""

_execute_child = subprocess.Popen._execute_child
_SIGNATURE = inspect.signature(_execute_child)


class ForkableCommand(list[str]):
    """The command line `python -m MODULE ...` of a program that needs no new interpreter."""


class _ForkedPopen(subprocess.Popen):
    """A child of the server, for which only the server can wait."""

    forked: ForkedProcess

    def _internal_poll(self, **_: object) -> int | None:
        self.returncode = self.forked.poll()
        return self.returncode

    def _wait(self, timeout: float | None) -> int:
        self.returncode = self.forked.wait(timeout)
        return self.returncode


def install() -> None:
    subprocess.Popen._execute_child = _fork_or_execute


def _fork_or_execute(process: subprocess.Popen, command: Any, *others: Any) -> None:
    started.append(str(command[0] if isinstance(command, list | tuple) else command))
    options = _SIGNATURE.bind(process, command, *others).arguments
    if servers and (program := _program(command, options)):
        environment = os.environ if options["env"] is None else options["env"]
        if server := _server_for(program, environment):
            _adopt(process, server.fork(program, environment, _descriptors(options)), options)
            return
    _execute_child(process, command, *others)


def _server_for(program: Program, environment: Mapping[str, str]) -> Connection | None:
    by_state = {server.state: server for server in servers}
    server = by_state.get(startup_state(environment))
    if server is None and program.module in STARTED_BY_PLANC:
        # A forked command reaches only the server of sessions. Its hash seed is as good as any.
        return by_state.get(startup_state({**session_variables(), **environment}))
    return server


def _program(command: Sequence[Any], options: Mapping[str, Any]) -> Program | None:
    """Describe the program, unless it is another one or needs what only a new process can get."""
    match command:
        case [sys.executable, "-m", module, *arguments]:
            has_safe_path = False
        case [sys.executable, "-P", "-m", module, *arguments]:
            has_safe_path = True
        case _:
            return None
    if not (isinstance(command, ForkableCommand) or module in STARTED_BY_PLANC):
        return None
    if any(options[name] is not None for name in _NEED_A_NEW_PROCESS):
        return None
    folder = os.path.abspath(options["cwd"] or ".")
    if options["start_new_session"] or options["umask"] != -1 or not os.path.isdir(folder):
        return None
    return Program(module, list(map(os.fspath, arguments)), folder, has_safe_path)


def _descriptors(options: Mapping[str, Any]) -> dict[int, int]:
    """Map each descriptor of the child to one of this process."""
    streams = enumerate(options[name] for name in ("p2cread", "c2pwrite", "errwrite"))
    standard = {number: number if stream == -1 else stream for number, stream in streams}
    return standard | {each: each for each in options["pass_fds"]}


def _adopt(process: subprocess.Popen, forked: ForkedProcess, options: Mapping[str, Any]) -> None:
    process.__class__ = _ForkedPopen
    process.forked, process.pid = forked, forked.pid
    pipes = ("p2cread", "p2cwrite", "c2pread", "c2pwrite", "errread", "errwrite")
    process._close_pipe_fds(*(options[name] for name in pipes))
