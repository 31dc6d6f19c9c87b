"""Detection of patches with which a project's unit tests would break a scenario.

Fixtures and plug-ins freeze clocks, block sockets and fake files for every test of a session. A
replaced function is refused only if a probe shows that it lacks an effect that the backend needs.
Import this module before the fixtures run, because a fake file system can hide it.
"""

import asyncio
import builtins
import os
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import closing
from pkgutil import resolve_name
from typing import Any, NamedTuple

import pytest

from planc_runtime.errors import CannotRun
lazy from planc_runtime.backends.sim.stdlib_patching import install

REMEDY = (
    "apply that setting only to the unit tests, such as in tests/conftest.py, or put "
    "`pytest: isolated` in planc.yaml, with which `planc run` ignores conftest.py and `addopts`"
)
_CLOCK_READS = 100_000
_LONG = 1000.0
_CLOCK_TOLERANCE = 60.0


def _files_are_real() -> bool:
    with builtins.open(__file__, encoding="utf-8") as file:
        return os.path.isfile(__file__) and __name__.partition(".")[0] in file.read()


def _clock_advances() -> bool:
    """It must move by itself, but not by a fixed step at each reading."""
    before, first = os.times().elapsed, time.monotonic()
    if all(time.monotonic() == first for _ in range(_CLOCK_READS)):
        return False
    last = [time.monotonic() for _ in range(100)][-1]
    return 0 < last - first < os.times().elapsed - before + 0.05


def _sockets_are_real() -> bool:
    with closing(socket.socket()) as created:
        return isinstance(created, socket.SocketType) and created.fileno() >= 0


def _programs_start() -> bool:
    return subprocess.Popen([sys.executable, "-ISc", "raise SystemExit(7)"]).wait() == 7


def _sleep_waits() -> bool:
    delays = []

    class Loop(asyncio.SelectorEventLoop):
        def call_later(self, delay: float, *arguments: Any, **keywords: Any) -> Any:  # type: ignore[override]
            delays.append(delay)
            return self.call_soon(*arguments, **keywords)

    with closing(Loop()) as loop:
        loop.run_until_complete(asyncio.sleep(_LONG))
    return _LONG in delays


def _simulator_installs() -> bool:
    with install():
        return True


class _Need(NamedTuple):
    failure: str
    probe: Callable[[], bool]
    names: Sequence[str]
    """The probe runs only if one of these is replaced."""
    simulated: bool | None = None
    """Restricts the need to one kind of backend."""


_SOCKETS = ("socket:socket", "socket:socket.__init__")
_THREADS = ("threading:Thread", "threading:Thread.start", "threading:get_ident")
_PROGRAMS = ("subprocess:Popen", "subprocess:Popen.__init__")
_NEEDS = (
    _Need("the file system is fake", _files_are_real, ("builtins:open", "io:open", "os:stat")),
    _Need("sockets are blocked or fake", _sockets_are_real, _SOCKETS, simulated=False),
    _Need("the clock is frozen", _clock_advances, ("time:monotonic",), simulated=False),
    _Need("programs cannot start", _programs_start, _PROGRAMS, simulated=False),
    _Need(
        "the simulator cannot take over the standard library",
        _simulator_installs,
        (*_SOCKETS, *_THREADS, *_PROGRAMS, "datetime:datetime", "ssl:SSLContext"),
        simulated=True,
    ),
    _Need("sleeping does not wait", _sleep_waits, ("asyncio:sleep",)),
)
_SUSPECTS = (
    *_SOCKETS, *_PROGRAMS, "socket:socket.connect", "socket:socket.bind", "socket:getaddrinfo",
    "socket:create_connection", "asyncio:open_connection", "asyncio:create_subprocess_exec",
    "asyncio:run", "subprocess:run", "time:sleep",
)  # fmt: skip
"""Replacements whose effect depends on the arguments, so that only the scenario can probe them."""


def require_effects(*, simulated: bool) -> None:
    """Raise CannotRun if a patch would break every scenario on this kind of backend."""
    for need in _NEEDS:
        applies = need.simulated in (None, simulated)
        if applies and (patches := _replaced(need.names)) and not _holds(need.probe):
            raise CannotRun(
                f"{need.failure} under the project's test settings: {', '.join(patches)}",
                help=REMEDY,
            )


def suspicion() -> str:
    """Name the patches that may explain why a scenario on a real backend did not pass."""
    patches = _replaced(_SUSPECTS)
    if not _holds(_date_is_real):
        patches += _replaced(["time:time"]) or ["`time.time` differs from the clock of the nodes"]
    if not patches:
        return ""
    return f"the project's test settings may be the cause ({', '.join(patches)}); {REMEDY}"


def _date_is_real() -> bool:
    """Compare with the kernel's clock, because C extensions patch without replacing anything."""
    try:
        with tempfile.TemporaryFile() as file:
            return abs(os.fstat(file.fileno()).st_mtime - time.time()) < _CLOCK_TOLERANCE
    except OSError:
        return True


def _holds(probe: Callable[[], bool]) -> bool:
    try:
        return probe()
    except Exception, pytest.fail.Exception:
        return False


def _replaced(names: Sequence[str]) -> list[str]:
    """Describe each patch by the first of these names that it has replaced."""
    found: dict[str, str] = {}
    for name in names:
        if name.partition(":")[0] in sys.modules and (origin := _origin(name)):
            found.setdefault(origin, name.replace(":", "."))
    return [f"{origin} replaced `{name}`" for origin, name in found.items()]


def _origin(name: str) -> str:
    """Return the package or the line that defines a replacement, or "" for the original."""
    try:
        value = resolve_name(name)
    except AttributeError:
        return "a fixture or a plug-in"
    # `functools.wraps` copies `__module__`, but not the globals.
    module = getattr(value, "__globals__", {}).get("__name__") or getattr(value, "__module__", None)
    package, *_ = parts = str(module or type(value).__module__).split(".")
    if package in ("unittest", "functools"):
        return "a mock"
    if package in sys.stdlib_module_names:
        return ""
    if parts[-1] != "conftest":
        return package
    code = getattr(value, "__code__", None)
    return f"{code.co_filename}:{code.co_firstlineno}" if code else "conftest.py"
