"""Patches that make `select.select`, `poll`, `epoll` and `selectors` wait in virtual time."""

import errno
import math
import select
import selectors
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass
from select import POLLERR, POLLHUP, POLLIN, POLLNVAL, POLLOUT, POLLPRI
from typing import Any, Self

from planc_runtime.backends.sim.networking.socket_table import descriptor_number
from planc_runtime.backends.sim.networking.sockets import FIRST_DESCRIPTOR, os_error
from planc_runtime.backends.sim.patches.patcher import Patches, per_process
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.loop_scheduling import QUANTUM
from planc_runtime.backends.sim.scheduling.readiness import Watch
from planc_runtime.backends.sim.unsupported import unsupported_function

_DEFAULT_EVENTS = POLLIN | POLLPRI | POLLOUT
_SELECTED = ((POLLIN, POLLHUP | POLLERR), (POLLOUT, POLLERR), (POLLPRI, 0))
"""The requested and the implied events of the three sets of select(2)."""
_EPOLLET, _EPOLLONESHOT = 1 << 31, 1 << 30
real_epoll: Any = getattr(select, "epoll", None)


def apply(patches: Patches) -> None:
    patches.function(select, "poll", per_process(select.poll, Poll))
    patches.function(select, "select", per_process(select.select, _select, nodes_only=True))
    _patch_selector(patches, selectors.PollSelector, "_selector_cls", Poll)
    _patch_selector(patches, selectors.SelectSelector, "_select", _select)
    if real_epoll is not None:
        patches.function(select, "epoll", per_process(real_epoll, Epoll, nodes_only=True))
        _patch_selector(patches, vars(selectors)["EpollSelector"], "_selector_cls", Epoll)
        return
    # A node's default selector must report events in the same order as on Linux.
    patches.set(selectors, "DefaultSelector", _DefaultSelector)
    if (kqueue := getattr(select, "kqueue", None)) is not None:
        refusal = unsupported_function("use kqueue", "use `selectors.DefaultSelector`")
        patches.function(select, "kqueue", per_process(kqueue, refusal, nodes_only=True))


def _patch_selector(patches: Patches, selector: type, name: str, simulated: Any) -> None:
    patches.held(selector, name, per_process(vars(selector)[name], simulated, nodes_only=True))


def _await_events[T](
    process: Process, numbers: Collection[int], scan: Callable[[], T], timeout: float | None
) -> T:
    """Return the result of `scan` as soon as it is true, or after the timeout in seconds."""
    loop = process.loop
    real = [number for number in numbers if loop.is_real_descriptor(number)]
    network = len(real) < len(numbers)
    if timeout == 0 or not process.is_node or scan():
        process.readiness.polled(network=network)
    else:
        seconds = None if timeout is None else timeout + QUANTUM
        process.readiness.wait(Watch(scan, real=bool(real)), seconds, "poll", network=network)
    return scan()


def _select(
    process: Process,
    reading: Iterable[Any],
    writing: Iterable[Any],
    exceptional: Iterable[Any],
    timeout: float | None = None,
) -> tuple[list[Any], ...]:
    if timeout is not None and timeout < 0:
        raise ValueError("timeout must be non-negative")
    groups = [
        [(each, descriptor_number(each)) for each in files]
        for files in (reading, writing, exceptional)
    ]
    numbers = {number: None for group in groups for _, number in group}
    events = process.loop.sockets.events
    if any(events(number, 0) & POLLNVAL for number in numbers):
        raise os_error(errno.EBADF)

    def scan() -> tuple[list[Any], ...]:
        found = tuple(
            [each for each, number in group if events(number, event) & (event | implied)]
            for group, (event, implied) in zip(groups, _SELECTED, strict=True)
        )
        return found if any(found) else ()

    return _await_events(process, numbers, scan, timeout) or ([], [], [])


class Poll:
    """Replacement for `select.poll`."""

    def __init__(self, process: Process) -> None:
        self._process = process
        self._masks: dict[int, int] = {}

    def register(self, fd: Any, eventmask: int = _DEFAULT_EVENTS) -> None:
        self._masks[descriptor_number(fd)] = eventmask

    def modify(self, fd: Any, eventmask: int) -> None:
        if descriptor_number(fd) not in self._masks:
            raise os_error(errno.ENOENT)
        self.register(fd, eventmask)

    def unregister(self, fd: Any) -> None:
        del self._masks[descriptor_number(fd)]

    def poll(self, timeout: float | None = None) -> list[tuple[int, int]]:
        table, masks = self._process.loop.sockets, dict(self._masks)

        def scan() -> list[tuple[int, int]]:
            found = ((number, table.events(number, mask)) for number, mask in masks.items())
            return [each for each in found if each[1]]

        seconds = None if timeout is None or timeout < 0 else math.ceil(timeout) / 1000
        return _await_events(self._process, masks, scan, seconds)


@dataclass(slots=True)
class _Interest:
    mask: int
    endpoint: Any
    """The simulated socket, or None for a real descriptor."""
    reported: int | None = None
    """The endpoint's count of changes at the last report."""


class Epoll:
    """Replacement for `select.epoll`. A real instance validates the calls and polls pipes."""

    def __init__(self, process: Process, sizehint: int = -1, flags: int = 0) -> None:
        self._process = process
        self._real = real_epoll(sizehint, flags) if real_epoll else _NoKernel()
        self._interests: dict[int, _Interest] = {}

    @property
    def closed(self) -> bool:
        return bool(self._real.closed)

    def fileno(self) -> int:
        return int(self._real.fileno())

    def close(self) -> None:
        self._real.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def register(self, fd: Any, eventmask: int = _DEFAULT_EVENTS) -> None:
        self._set(self._real.register, descriptor_number(fd), eventmask)

    def modify(self, fd: Any, eventmask: int) -> None:
        self._set(self._real.modify, descriptor_number(fd), eventmask)

    def _set(self, validate: Callable[[int, int], None], number: int, mask: int) -> None:
        if number < FIRST_DESCRIPTOR:
            validate(number, mask)
        self._interests[number] = _Interest(mask, self._process.loop.endpoint_at(number))
        self._process.descriptors_changed()

    def unregister(self, fd: Any) -> None:
        if (number := descriptor_number(fd)) < FIRST_DESCRIPTOR:
            self._real.unregister(number)
        self._interests.pop(number, None)

    def poll(self, timeout: float | None = None, maxevents: int = -1) -> list[tuple[int, int]]:
        self.fileno()
        if maxevents < 1 and maxevents != -1:
            raise ValueError(f"maxevents must be greater than 0, got {maxevents}")
        seconds = None if timeout is None or timeout < 0 else math.ceil(timeout * 1000) / 1000
        found = _await_events(self._process, self._interests, self._scan, seconds)
        found = found if maxevents < 0 else found[:maxevents]
        for number, _ in found:
            # Linux moves a reported descriptor to the end of its list, so that none starves.
            interest = self._interests[number] = self._interests.pop(number)
            interest.reported = getattr(interest.endpoint, "changes", 0)
        return found

    def _scan(self) -> list[tuple[int, int]]:
        table, found = self._process.loop.sockets, []
        for number, interest in list(self._interests.items()):
            endpoint, mask = table.at(number), interest.mask
            events = table.events(number, mask)
            if events & POLLNVAL or interest.endpoint not in (None, endpoint):
                del self._interests[number]  # Closing a descriptor removes it.
                continue
            interest.endpoint = endpoint
            if interest.reported is not None and mask & _EPOLLONESHOT:
                continue
            if not events and endpoint is None:
                interest.reported = None
            if events and not (
                mask & _EPOLLET and interest.reported == getattr(endpoint, "changes", 0)
            ):
                found.append((number, events))
        return found


class _NoKernel:
    """Replaces the real instance of an `Epoll` on a system without epoll."""

    closed = False

    def fileno(self) -> int:
        return -1

    def close(self) -> None:
        self.closed = True

    def register(self, number: int, mask: int = 0) -> None:
        """Do nothing, because the selector has validated the call."""

    modify = unregister = register


class _EpollAsPoll(Epoll):
    """An `Epoll` whose timeouts are in milliseconds."""

    def poll(self, timeout: float | None = None, maxevents: int = -1) -> list[tuple[int, int]]:
        return super().poll(None if timeout is None else timeout * 1e-3, maxevents)


class _DefaultSelector(selectors.PollSelector):
    _selector_cls = staticmethod(per_process(select.poll, _EpollAsPoll, nodes_only=True))
