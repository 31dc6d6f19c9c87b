"""Fork server that imports the runtime once and forks a child for each test session, to avoid
repeated startup cost.

`planc run --watch`, `planc mutate` and `planc hunt` start many sessions, and importing pytest, the
engine and the simulator takes longer than a small plan runs. The server imports nothing from the
project.

    python -m planc_runtime.forkserver.server FD [--once]

FD is a Unix socket that receives `ForkRequest` messages with descriptors attached. The first
descriptor receives the session's output. The second receives two lines: the process id, and later
the exit status. The others are renumbered as the request specifies.

With `--once`, the process itself becomes the only session, and writes no status. `planc run` starts
it first of all, so that the imports of the command and of the session run on two CPUs.
"""

import contextlib
import fcntl
import gc
import importlib
import os
import select
import selectors
import signal
import socket
import sys
from pathlib import Path
from types import SimpleNamespace

lazy import pytest

from planc_host.dataclass_cache import cache_dataclasses
from planc_host.lazy_imports import loaded_names
from planc_host.startup_tuning import ONCE_OPTION, postpone_collections
from planc_host.system_calls.messages import receive_with_descriptors
from planc_host.system_calls.processes import STOP_SIGNALS
from planc_runtime.session.request import REQUEST_OPTION, ForkRequest, SessionRequest
lazy from planc_runtime.backends.sim.backend import SimBackend
lazy from planc_runtime.checkers.measures.registry import implementations
lazy from planc_runtime.forkserver.single_scenario_runner import run_direct
lazy from planc_runtime.report.html import compile_templates
lazy from planc_runtime.results.json_record import build_validators

PRELOADED = (
    "pytest",
    "planc_runtime.api",
    "planc_runtime.checkers",
    "planc_runtime.clients.connect",
    "planc_runtime.clients.http.transport",
    "planc_runtime.clients.redis.transport",
    "planc_runtime.clients.sql.transport",
    "planc_runtime.backends.sim",
    "planc_runtime.backends.sim.faults.node_steps",
    "planc_runtime.backends.sim.stdlib_patching",
    "planc_runtime.engine.options",
    "planc_runtime.engine.run",
    "planc_runtime.engine.saved_findings",
    "planc_runtime.engine.usercode.remote_transport",
    "planc_runtime.engine.watches.cross_service_checks",
    "planc_runtime.pytest_plugin.parent_watchdog",
    "planc_runtime.detection_power",
    "planc_runtime.pytest_plugin",
    "planc_runtime.report",
    "planc_runtime.results.failure_points",
    "planc_runtime.results.merge",
    "planc_runtime.forkserver.single_scenario_runner",
    # The engine imports these lazily, but most sessions or each failed trial would need them.
    "planc_runtime.engine.calls.target_node_resolver",
    "planc_runtime.engine.judge.conditions",
    "planc_runtime.engine.summary.early_endings",
    "planc_runtime.plan.expressions.call_results",
    "planc_runtime.results.failure_text",
    # `planc mutate --controls` starts a session for each defect, and a hunt for each trial.
    "planc_runtime.mutate.wiring",
    "planc_runtime.hunt.trial_strategy",
)
_IN_EVERY_SESSION = (
    "pytest",
    "planc_runtime.pytest_plugin",
    "planc_runtime.api",
    "planc_runtime.results.manifest",
    "planc_runtime.engine.run",
)
_OTHER_PLUGINS = (
    "anyio.pytest_plugin", "planc.pytest_collector", "xdist.looponfail", "xdist.newhooks",
    "xdist.plugin",
)  # fmt: skip
_FIRST_SPARE = 64
"""The first number for temporary copies of descriptors while they are renumbered."""


def __dir__() -> list[str]:
    """Keep pytest from loading the lazy imports while it searches this plug-in for fixtures."""
    return loaded_names(globals())


class ForkServer:
    def __init__(self, requests: socket.socket) -> None:
        self._requests = requests
        self._status_pipes: dict[int, int] = {}
        """The pipe that receives the exit status of each child, by process id."""

    def serve(self) -> list[str] | None:
        """Fork for each request. Return pytest's arguments in a child, and None on shutdown."""
        read_fd, write_fd = os.pipe()
        os.set_blocking(write_fd, False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(write_fd, warn_on_full_buffer=False)
        with selectors.DefaultSelector() as selector:
            selector.register(self._requests, selectors.EVENT_READ)
            selector.register(read_fd, selectors.EVENT_READ)
            forked = self._fork(selector, read_fd)
        # The selector must be closed first, because the session may need its descriptor number.
        if forked is None:
            return None
        signal.set_wakeup_fd(-1)
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        sys.dont_write_bytecode = True
        return _enter_session(*forked)

    def _fork(
        self, selector: selectors.BaseSelector, wakeup_fd: int
    ) -> tuple[ForkRequest, list[int]] | None:
        """Serve requests. Return the request and its descriptors in a child, or None on
        shutdown.
        """
        while True:
            for key, _ in selector.select():
                if key.fd == wakeup_fd:
                    os.read(wakeup_fd, 4096)
                    self._report_exits()
                    continue
                data, descriptors = receive_with_descriptors(self._requests)
                if not data:
                    return None
                request = ForkRequest.decode(data)
                if self._fork_session(descriptors):
                    return request, descriptors

    def _fork_session(self, descriptors: list[int]) -> bool:
        """Fork, and return whether this is the child."""
        output, status_pipe, *others = descriptors
        SimBackend().warm_up()
        gc.freeze()
        process = os.fork()
        if process:
            os.write(status_pipe, b"%d\n" % process)
            self._status_pipes[process] = status_pipe
            for each in (output, *others):
                os.close(each)
            return False
        # The session gets its own process group, as it does in a new process.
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
                """The runner no longer waits for the status."""
            os.close(status_pipe)


def _await_only_request(requests: socket.socket) -> list[str] | None:
    """Import until the request arrives. Return pytest's arguments, or None on shutdown."""
    postpone_collections()
    with requests:
        for name in _IN_EVERY_SESSION:
            if not select.select([requests], [], [], 0)[0]:
                importlib.import_module(name)
        data, descriptors = receive_with_descriptors(requests)
    return _enter_session(ForkRequest.decode(data), descriptors) if data else None


def _enter_session(request: ForkRequest, descriptors: list[int]) -> list[str]:
    """Set up the descriptors and environment of a session, and return pytest's arguments."""
    output, _, *others = descriptors
    _renumber_descriptors([os.open(os.devnull, os.O_RDONLY), output, output, *others],
             [0, 1, 2, *request.descriptors])  # fmt: skip
    os.environ.clear()
    os.environ.update(request.environment)
    return list(request.arguments)


def _renumber_descriptors(descriptors: list[int], numbers: list[int]) -> None:
    """Renumber the descriptors, replacing whatever has those numbers now."""
    copies = [fcntl.fcntl(each, fcntl.F_DUPFD, _FIRST_SPARE) for each in descriptors]
    for each in set(descriptors) - set(numbers):
        os.close(each)
    for each, number in zip(copies, numbers, strict=True):
        os.dup2(each, number)
        os.close(each)


def prepare() -> None:
    """Import everything that sessions need, and let them share compiled code."""
    for name in PRELOADED:
        importlib.import_module(name)
    _preload_pytest_plugins()
    compile_templates()
    build_validators()
    implementations()
    SimBackend().warm_up()


def _preload_pytest_plugins() -> None:
    """Import the plug-ins of pytest, planc and its dependencies, which every session loads."""
    built_in = getattr(sys.modules["_pytest.config"], "default_plugins", ())
    for name in (*(f"_pytest.{each}" for each in built_in), *_OTHER_PLUGINS):
        with contextlib.suppress(ImportError):
            importlib.import_module(name)


def pytest_unconfigure() -> None:
    """Hide all objects from pytest's last collections, which would copy every page of the fork."""
    gc.freeze()


def _session_request(arguments: list[str]) -> SessionRequest:
    options = SimpleNamespace()
    for name, _, path in (each.partition("=") for each in arguments):
        if name == REQUEST_OPTION:
            SessionRequest.load_into(options, Path(path))
    return SessionRequest.from_options(options)


def main() -> None:
    cache_dataclasses("session")
    requests = socket.socket(fileno=int(sys.argv[1]))
    # `python -m pytest` also puts the working directory first on the path.
    sys.path[0] = os.getcwd()
    # A shell ignores SIGINT in a background job, but the runner stops a session with it.
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    if ONCE_OPTION in sys.argv:
        arguments = _await_only_request(requests)
    else:
        gc.disable()  # Imports create many objects and little garbage.
        prepare()
        gc.freeze()
        gc.enable()
        arguments = ForkServer(requests).serve()
    if arguments is not None:
        request = _session_request(arguments)
        if request.direct:
            run_direct(request, Path(arguments[-1]))
        sys.argv[:] = ["pytest", *arguments]
        pytest.hookimpl(tryfirst=True)(pytest_unconfigure)
        sys.exit(pytest.main(plugins=[sys.modules[__name__]]))


if __name__ == "__main__":
    main()
