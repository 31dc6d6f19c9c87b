"""A process that has loaded all that a run needs, and forks for each run that it is asked for.

`planc run --watch` and `planc mutate` start many runs, and to load pytest, the engine and the
simulator takes longer than a small plan does. Nothing of the project is imported here.

    python -m planc_runtime.forkserver FD

FD is a Unix socket. A request is JSON: `arguments` of pytest, `environment`, and `places`, the
numbers that the descriptors sent with it must have. Before those come two more, for the run's
output and for what is told of it: the number of its process, then its status, a line each.
"""

from __future__ import annotations

import array
import contextlib
import fcntl
import gc
import importlib
import os
import selectors
import signal
import socket
import sys
from pathlib import Path
from types import SimpleNamespace

from planc_runtime.backends.sim.code_cache import CODE_CACHE
from planc_runtime.backends.sim.stdlib_patching import install
from planc_runtime.report.html import compile_templates
from planc_runtime.request import REQUEST_OPTION, ForkRequest, SessionRequest
from planc_runtime.run_direct import run_direct

PRELOADED = (
    "pytest",
    "planc_runtime.api",
    "planc_runtime.checkers",
    "planc_runtime.clients.connect",
    "planc_runtime.clients.http",
    "planc_runtime.backends.sim",
    "planc_runtime.backends.sim.stdlib_patching",
    "planc_runtime.engine.options",
    "planc_runtime.engine.run",
    "planc_runtime.parent_watchdog",
    "planc_runtime.power",
    "planc_runtime.pytest_plugin",
    "planc_runtime.report",
)
_MAX_MESSAGE = 1 << 20
"""Bytes of a request."""
_MAX_DESCRIPTORS = 16
"""Descriptors of a request."""
_FIRST_SPARE = 64
"""Descriptors wait from this number on while others get the numbers that they must have."""


class ForkServer:
    def __init__(self, requests: socket.socket) -> None:
        self._requests = requests
        self._status_pipes: dict[int, int] = {}
        """Process -> where its end is told."""

    def serve(self) -> list[str] | None:
        """Fork for each request; returns its arguments in the fork, and None here at the end."""
        reading, writing = os.pipe()
        os.set_blocking(writing, False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(writing, warn_on_full_buffer=False)
        with selectors.DefaultSelector() as selector:
            selector.register(self._requests, selectors.EVENT_READ)
            selector.register(reading, selectors.EVENT_READ)
            forked = self._fork(selector, reading)
        # The selector is closed first: its descriptor may have a number that the run must have.
        if forked is None:
            return None
        signal.set_wakeup_fd(-1)
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        return _enter_session(*forked)

    def _fork(
        self, selector: selectors.BaseSelector, ends: int
    ) -> tuple[ForkRequest, list[int]] | None:
        """Return, in the process of a run, what was asked for and the descriptors sent with it."""
        while True:
            for key, _ in selector.select():
                if key.fd == ends:
                    os.read(ends, 4096)
                    self._report_exits()
                    continue
                data, descriptors = _receive(self._requests)
                if not data:
                    return None
                request = ForkRequest.decode(data)
                if self._begin(descriptors):
                    return request, descriptors

    def _begin(self, descriptors: list[int]) -> bool:
        """Fork; return whether this is the process of the run."""
        output, status_pipe, *others = descriptors
        preload_node_packages()
        process = os.fork()
        if process:
            os.write(status_pipe, b"%d\n" % process)
            self._status_pipes[process] = status_pipe
            for each in (output, *others):
                os.close(each)
            return False
        # A group of its own, as that of a run that is started.
        os.setpgid(0, 0)
        self._requests.close()
        for each in (status_pipe, *self._status_pipes.values()):
            os.close(each)
        return True

    def _report_exits(self) -> None:
        while self._status_pipes:
            process, status = os.waitpid(-1, os.WNOHANG)
            if not process:
                return
            status_pipe = self._status_pipes.pop(process)
            try:
                os.write(status_pipe, b"%d\n" % os.waitstatus_to_exitcode(status))
            except BrokenPipeError:
                """Nobody waits for it any more."""
            os.close(status_pipe)


def _enter_session(request: ForkRequest, descriptors: list[int]) -> list[str]:
    """Give this process what its run must have; return the arguments of pytest."""
    output, _, *others = descriptors
    _arrange([os.open(os.devnull, os.O_RDONLY), output, output, *others],
             [0, 1, 2, *request.descriptors])  # fmt: skip
    os.environ.clear()
    os.environ.update(request.environment)
    sys.dont_write_bytecode = True
    return list(request.arguments)


def _receive(requests: socket.socket) -> tuple[bytes, list[int]]:
    numbers = array.array("i")
    data, extra, _, _ = requests.recvmsg(
        _MAX_MESSAGE, socket.CMSG_SPACE(_MAX_DESCRIPTORS * numbers.itemsize)
    )
    for level, kind, content in extra:
        if level == socket.SOL_SOCKET and kind == socket.SCM_RIGHTS:
            numbers.frombytes(content[: len(content) - len(content) % numbers.itemsize])
    return data, list(numbers)


def _arrange(descriptors: list[int], numbers: list[int]) -> None:
    """Give descriptors their numbers, whatever stands there now."""
    waiting = [fcntl.fcntl(each, fcntl.F_DUPFD, _FIRST_SPARE) for each in descriptors]
    for each in set(descriptors) - set(numbers):
        os.close(each)
    for each, number in zip(waiting, numbers, strict=True):
        os.dup2(each, number)
        os.close(each)


def prepare() -> None:
    """Load all that runs need, and let them share what they compile."""
    for name in PRELOADED:
        importlib.import_module(name)
    compile_templates()
    # What the simulator replaces is imported where it is replaced.
    with install():
        CODE_CACHE.share()


def preload_node_packages() -> None:
    """Import the well-known packages that earlier runs have imported for their simulated nodes.

    They are those that keep nothing a program could tell, so that a run finds them as a second
    scenario does.
    """
    for name in CODE_CACHE.wanted():
        if name not in sys.modules:
            with contextlib.suppress(Exception):
                importlib.import_module(name)
                gc.freeze()


def _session_request(arguments: list[str]) -> SessionRequest:
    options = SimpleNamespace()
    for name, _, path in (each.partition("=") for each in arguments):
        if name == REQUEST_OPTION:
            SessionRequest.load_into(options, Path(path))
    return SessionRequest.from_options(options)


def main() -> None:
    requests = socket.socket(fileno=int(sys.argv[1]))
    # As `python -m pytest` does, where the run's own process would be started.
    sys.path[0] = os.getcwd()
    prepare()
    gc.freeze()
    arguments = ForkServer(requests).serve()
    if arguments is not None:
        import pytest

        request = _session_request(arguments)
        if request.direct:
            run_direct(request, Path(arguments[-1]))
        gc.unfreeze()
        sys.argv[:] = ["pytest", *arguments]
        sys.exit(pytest.console_main())


if __name__ == "__main__":
    main()
