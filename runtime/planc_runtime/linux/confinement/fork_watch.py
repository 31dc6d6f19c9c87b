"""The guard of a fork's system calls, which a thread of its parent runs.

A thread of the fork would not do: C code that holds the interpreter's lock would wait for it.
"""

import os
import select
import socket
import threading

from planc_host.confinement import Confinement
from planc_host.file_view import hindrances
from planc_runtime.linux.confinement.write_guard import UNWATCHED, WriteGuard
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.fd_passing import send_descriptor
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker


class ForkWatch:
    """Create it before the fork, and close it when the fork has ended."""

    def __init__(self, confinement: Confinement) -> None:
        self._confinement = confinement
        self._refusals = f"{confinement.store}/.planc-refusals"
        self._receiver, self._sender = socket.socketpair()
        self._thread = threading.Thread(target=self._serve, name="planc-guard", daemon=True)
        self._thread.start()

    def enter(self) -> bool:
        """Submit this process to the guard, and return whether the kernel has allowed that."""
        with self._receiver, self._sender:
            try:
                listener = seccomp.listen(syscall_sets.CONFINEMENT, defers_signals=True)
            except OSError:
                hindrances.note(UNWATCHED)
                return False
            send_descriptor(self._sender, listener)
        os.close(listener)
        hindrances.include(self._refusals)
        return True

    def close(self) -> None:
        self._sender.close()
        self._thread.join()
        self._receiver.close()
        self._confinement.claims.remove_entries()

    def _serve(self) -> None:
        for listener in socket.recv_fds(self._receiver, 1, 1)[1]:
            broker = SyscallBroker(listener)
            try:
                seccomp.hand_over_cpu(listener)
                WriteGuard(broker, self._confinement, os.environ, (), self._report)
                self._answer_calls(broker)
            finally:
                broker.close()

    def _answer_calls(self, broker: SyscallBroker) -> None:
        """A program that the fork has started may outlive it, so `close` ends this too."""
        events = select.poll()
        for each in (broker, self._receiver):
            events.register(each, select.POLLIN)
        while self._receiver.fileno() not in dict(events.poll()) and broker.take():
            pass

    def _report(self, clause: str) -> None:
        hindrances.append_to(self._refusals, clause)
