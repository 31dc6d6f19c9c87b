"""Client of the tests' fork servers, and the state that a fork shares with its server."""

import hashlib
import json
import os
import socket
import threading
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple
lazy import fcntl
lazy import resource

from planc.execution.runner.forkserver_client import ForkedProcess
from planc_host.system_calls.messages import send_with_descriptors
from planc_runtime.session.request import ForkRequest

_READ_AT_START = ("PYTHON", "LD_", "LANG", "LC_", "TZ", "COVERAGE_")
"""The beginnings of the variables that take effect only when an interpreter starts."""
_INHERITED = ("Umask", "Uid", "Gid", "Groups", "CapEff", "NoNewPrivs", "Seccomp", "Cpus_allowed")
_THREAD = Path("/proc/thread-self")


class Program(NamedTuple):
    module: str
    arguments: list[str]
    folder: str
    has_safe_path: bool
    """Whether the working directory stays off the import path, as with `python -P`."""


def startup_state(environment: Mapping[str, str]) -> str:
    """Return a digest of what a new interpreter would inherit from this thread, and a fork not.

    For example, a test that has entered a network namespace must not fork its program outside.
    """
    status = (_THREAD / "status").read_text().splitlines()
    state = (
        sorted(each for each in environment.items() if each[0].startswith(_READ_AT_START)),
        [line for line in status if line.startswith(_INHERITED)],
        [os.readlink(_THREAD / "ns" / name) for name in ("mnt", "net", "pid", "user")],
    )
    return hashlib.sha256(repr(state).encode()).hexdigest()


class Connection:
    """A connection that a test process shares with the programs that were forked for it."""

    def __init__(self, descriptor: int, state: str) -> None:
        self.socket = socket.socket(fileno=descriptor)
        self.socket.set_inheritable(False)
        self.state = state
        self._lock = threading.Lock()

    def fork(
        self, program: Program, environment: Mapping[str, str], descriptors: Mapping[int, int]
    ) -> ForkedProcess:
        variables = {name: os.fspath(value) for name, value in environment.items()}
        arguments = [json.dumps(program), json.dumps(_resource_limits())]
        message = ForkRequest(arguments, variables, list(descriptors)).encode()
        status, status_writer = os.pipe()
        with self._lock:
            fcntl.lockf(self.socket, fcntl.LOCK_EX)
            try:
                attached = [descriptors[1], status_writer, *descriptors.values()]
                send_with_descriptors(self.socket, message, attached)
            finally:
                fcntl.lockf(self.socket, fcntl.LOCK_UN)
                os.close(status_writer)
        return ForkedProcess(open(status, "rb", buffering=0))


def _resource_limits() -> list[tuple[int, tuple[int, int]]]:
    kinds = (kind for name, kind in vars(resource).items() if name.startswith("RLIMIT_"))
    return [(kind, resource.getrlimit(kind)) for kind in kinds]
