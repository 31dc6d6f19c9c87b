"""Registry of launchers for the backends whose pytest sessions run on another host.

A command registers a launcher while it lasts. Every executor then uses it for that backend, so
`planc run`, `planc mutate` and `planc hunt` share one implementation.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Protocol

from planc.execution.runner.request import RunRequest


class SessionProcess(Protocol):
    """The methods of `subprocess.Popen` that the supervisor of a session uses."""

    @property
    def pid(self) -> int: ...

    def poll(self) -> int | None: ...

    def wait(self, timeout: float | None = None, /) -> int: ...

    def send_signal(self, number: int, /) -> None: ...

    def terminate(self) -> None: ...

    def kill(self) -> None: ...


Launcher = Callable[[RunRequest, int], SessionProcess]
"""Starts a session that writes its progress lines to a descriptor."""

_LAUNCHERS: dict[str, Launcher] = {}


def launcher_for(backend: str) -> Launcher | None:
    return _LAUNCHERS.get(backend)


@contextmanager
def registered(backend: str, launcher: Launcher) -> Iterator[None]:
    _LAUNCHERS[backend] = launcher
    try:
        yield
    finally:
        del _LAUNCHERS[backend]
