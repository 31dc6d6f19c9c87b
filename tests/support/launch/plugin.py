"""A pytest plug-in that keeps the fork servers of a test process, and sees what its tests start."""

import json
import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
lazy import fcntl

import pytest

from planc_host.platform_support import host_system
from planc_host.startup_tuning import session_variables
from support.launch import forking
from support.launch.client import Connection, startup_state

_IN_SESSIONS = (
    "planc_runtime.backends.local.backend",
    "planc_runtime.checkers.logged_errors",
    "planc_runtime.engine.explain.story_details",
    "planc_runtime.engine.startup.project_remarks",
    "planc_runtime.engine.summary.replay",
)
_IN_COMMANDS = (
    *_IN_SESSIONS,
    "planc.cli.verbs.compile",
    "planc.cli.verbs.run",
    # The verbs import these lazily, which would take most of the time of a command.
    "planc.config.schema",
    "planc.emit.module_renderer",
    "planc.pipeline.build",
    "planc.pipeline.scenario_index",
    "planc.syntax.parser",
    "rich.console",
    "rich.table",
)
_SERVERS = ((session_variables(), _IN_SESSIONS), ({}, _IN_COMMANDS))
"""The variables and the modules of each server. Only planc's sessions have a fixed hash seed."""
_FIRST_DESCRIPTOR = 512
"""A child keeps the connections, so they must not have a number that its caller passes to it."""

_connections: list[Connection] = []
_processes: list[subprocess.Popen[bytes]] = []
_cleanup = ExitStack()


def pytest_configure() -> None:
    forking.install()


def pytest_unconfigure() -> None:
    _cleanup.close()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    is_cold = item.get_closest_marker("cold") or item.get_closest_marker("unit")
    if not is_cold and host_system() == "Linux" and not _are_servers_usable():
        forking.servers.clear()
        _cleanup.close()
        _start_servers()
    forking.servers[:] = [] if is_cold else _connections


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Iterator[None]:
    """Warn about a test that belongs in a slower tier, so that `make test` stays fast."""
    forking.started.clear()
    result = yield
    if forking.started and item.get_closest_marker("unit"):
        advice = f"a unit test started {forking.started[0]}; mark it `process` or `system`"
        item.warn(pytest.PytestWarning(advice))
    return result


def forked_cpu_seconds() -> float:
    """Return the CPU time of the forked programs that have ended, which `os.times` omits."""
    ticks = 0
    for server in _processes:
        fields = Path(f"/proc/{server.pid}/stat").read_text().rpartition(")")[2].split()
        children_user, children_system = fields[13:15]
        ticks += int(children_user) + int(children_system)
    return ticks and ticks / os.sysconf("SC_CLK_TCK")


def _are_servers_usable() -> bool:
    """An earlier test may have killed a server, or changed this process for good."""
    is_current = startup_state(os.environ) in (each.state for each in _connections)
    return is_current and all(each.poll() is None for each in _processes)


def _start_servers() -> None:
    """Start each server with connections to the earlier ones, so a command can fork its session."""
    _cleanup.callback(_connections.clear)
    _cleanup.callback(_processes.clear)
    for variables, modules in _SERVERS:
        environment = os.environ | variables
        earlier = [(each.socket.fileno(), each.state) for each in _connections]
        ours, theirs = socket.socketpair()
        with ours, theirs:
            arguments = [str(theirs.fileno()), json.dumps(earlier), *modules]
            server = subprocess.Popen(
                [sys.executable, "-m", "support.launch.server", *arguments],
                cwd=Path(__file__).parents[2],
                env=environment,
                # A child inherits Python's view of these streams, and a pipe suits any file.
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                pass_fds=[theirs.fileno(), *(descriptor for descriptor, _ in earlier)],
                process_group=0,
            )
            descriptor = fcntl.fcntl(ours, fcntl.F_DUPFD_CLOEXEC, _FIRST_DESCRIPTOR)
        _processes.append(_cleanup.enter_context(server))
        _connections.append(Connection(descriptor, startup_state(environment)))
        _cleanup.callback(_connections[-1].socket.close)
        _cleanup.callback(server.kill)
