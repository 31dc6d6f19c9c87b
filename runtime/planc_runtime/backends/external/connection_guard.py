"""Seccomp guard that lets a scenario connect only to the allowed hosts.

The scenario's event loop runs in a thread with a filter, which every thread and process that it
starts inherits. So the guard also covers SQL drivers, commands and the plan's Python code, whatever
address a redirect or a leader hint gives them. It prevents mistakes, and is no sandbox for hostile
code. The other threads of the process are not affected.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import errno
import os
import select
import signal
import socket
import struct
import sys
import threading
from collections.abc import Callable, Coroutine, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from functools import cache
from pathlib import Path
from typing import Any, TypeVar

import planc_runtime
from planc_runtime.backends.external.allowed_hosts import AllowedHosts, plain_ip
from planc_runtime.errors import CannotRun
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_vocabulary.server_addresses import Address

T = TypeVar("T")

_WATCHED = tuple(each for each in syscall_sets.CONNECTIONS if each.call != "bind")
_MESSAGE = struct.Struct("=QI")
"""The head of a msghdr: the address and its length."""
_LARGEST_ADDRESS = 28
_SIGNAL_CHECK_INTERVAL = 0.05
"""The kernel may deliver a signal to another thread, which does not end this thread's wait."""
_RELEASE = (
    "import sys; sys.path.insert(0, sys.argv[1]);"
    "from planc_runtime.backends.external.guard_release import main; main()"
)


@cache
def process_guard() -> ConnectionGuard:
    """Return the guard of this process. A filter cannot be removed, so scenarios share one."""
    return ConnectionGuard()


class ConnectionGuard:
    def __init__(self) -> None:
        self._hosts = AllowedHosts(())
        self._thread = ThreadPoolExecutor(1, "planc-external")
        try:
            self._listener = self._thread.submit(seccomp.listen, _WATCHED).result()
        except OSError as error:
            raise CannotRun(
                f"planc cannot confine the run to the allowed hosts: seccomp: {error.strerror}",
                help="the backend `external` needs Linux 5.8 with seccomp user notifications",
            ) from None
        self._calls = syscall_sets.numbers(_WATCHED)
        threading.Thread(target=self._serve, name="planc-guard", daemon=True).start()
        _start_release(self._listener)

    def run(self, hosts: AllowedHosts, main: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Run a coroutine under the guard. Ctrl-C cancels it once, and then waits for its end."""
        self._hosts = hosts
        loop = asyncio.new_event_loop()
        interrupted: asyncio.Future[None] = loop.create_future()

        async def cancellable() -> T:
            task = asyncio.current_task()
            assert task is not None
            interrupted.add_done_callback(lambda _: task.cancel())
            return await main()

        def run_loop() -> T:
            with asyncio.Runner(loop_factory=lambda: loop) as runner:
                return runner.run(cancellable())

        def interrupt() -> None:
            if not interrupted.done():
                interrupted.set_result(None)

        with _on_signals(lambda: loop.call_soon_threadsafe(interrupt)) as signals:
            running = self._thread.submit(contextvars.copy_context().run, run_loop)
            while not wait([running], _SIGNAL_CHECK_INTERVAL).done:
                pass
        self._hosts = AllowedHosts(())
        if signals:
            raise KeyboardInterrupt
        return running.result()

    def _serve(self) -> None:
        poll = select.poll()
        poll.register(self._listener, select.POLLIN)
        while poll.poll()[0][1] & select.POLLIN:
            if (call := seccomp.receive(self._listener)) is not None:
                seccomp.respond(self._listener, call, 0 if self._permits(call) else errno.EACCES)

    def _permits(self, call: Call) -> bool:
        caller = Caller(call.thread)
        try:
            address = _destination(caller, self._calls[call.number], call.arguments)
            if address is None or self._hosts.permits(address):
                return True
            # Resolvers connect datagram sockets to compare routes, which sends nothing.
            protocol = os.getxattr(caller.opened(call.arguments[0]), "system.sockprotoname")
            if not protocol.startswith(b"UDP") or self._calls[call.number] != "connect":
                self._hosts.refused[address] = None
        except (OSError, ValueError, OverflowError, struct.error):
            pass  # An address that cannot be read is refused.
        return False


def _destination(caller: Caller, name: str, arguments: tuple[int, ...]) -> Address | None:
    """Return the IP address and port that a call names, or None if it names none."""
    if name == "sendmsg":
        pointer, length = _MESSAGE.unpack(caller.memory(arguments[1], _MESSAGE.size))
    else:
        pointer, length = arguments[1:3] if name == "connect" else arguments[4:6]
    raw = caller.memory(pointer, min(length, _LARGEST_ADDRESS)) if pointer and length else b""
    family = int.from_bytes(raw[:2], sys.byteorder)
    if family not in (socket.AF_INET, socket.AF_INET6):
        return None
    packed = raw[4:8] if family == socket.AF_INET else raw[8:24]
    return Address(plain_ip(packed), int.from_bytes(raw[2:4], "big"))


@contextlib.contextmanager
def _on_signals(interrupt: Callable[[], object]) -> Iterator[list[int]]:
    """Call a function instead of exiting, so that the hooks are undone. Yields the signals."""
    received: list[int] = []

    def handle(number: int, _frame: object) -> None:
        received.append(number)
        with contextlib.suppress(RuntimeError):  # The loop may have ended.
            interrupt()

    is_main = threading.current_thread() is threading.main_thread()
    numbers = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP) if is_main else ()
    wanted = [each for each in numbers if signal.getsignal(each) not in (signal.SIG_IGN, None)]
    previous = {each: signal.signal(each, handle) for each in wanted}
    try:
        yield received
    finally:
        for number, handler in previous.items():
            signal.signal(number, handler)


def _start_release(listener: int) -> None:
    """Start the process that lifts the guard when this one exits. See `guard_release`."""
    lifeline, _held_until_exit = os.pipe()
    packages = str(Path(planc_runtime.__file__).parent.parent)
    actions = [
        (os.POSIX_SPAWN_DUP2, lifeline, 0),
        (os.POSIX_SPAWN_DUP2, listener, 1),
        (os.POSIX_SPAWN_OPEN, 2, os.devnull, os.O_WRONLY, 0),
    ]
    argv = [sys.executable, "-I", "-S", "-c", _RELEASE, packages]
    os.posix_spawn(sys.executable, argv, {}, file_actions=actions, setsid=True)
    os.close(lifeline)
