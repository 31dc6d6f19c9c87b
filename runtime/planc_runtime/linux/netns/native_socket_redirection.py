"""Seccomp handler that creates the sockets of C libraries inside a test host's network namespace.

C libraries such as libpq and librdkafka bypass Python's `socket`. A thread that acts as a host
therefore installs a seccomp filter on the `socket` call, which its child threads inherit. The netns
server creates each socket on the host and passes it back. This needs no privilege, no thread enters
a namespace, and other threads are not affected.
"""

import errno
import os
import select
import socket

from planc_host.system_calls import namespaces
from planc_runtime.linux.netns.rpc_client import NetnsClient
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.seccomp import Call

_FAMILIES = (socket.AF_INET, socket.AF_INET6)


def redirect_thread(rpc: NetnsClient, name: str) -> bool:
    """Create all future sockets of this thread on a host.

    Return False if the kernel does not allow it, in which case native code stays outside the test
    network. Without CAP_SYS_ADMIN, the thread can no longer gain privileges (`sudo`) afterwards.
    """
    try:
        listener = seccomp.listen(syscall_sets.SOCKETS)
    except OSError:
        return False
    try:
        rpc.request_with_fd("redirect_thread", listener, name=name)
    finally:
        os.close(listener)
    return True


class NativeSocketHandler:
    """The server-side handler for the `socket` calls of one thread and its child threads."""

    def __init__(self, listener: int, network: int) -> None:
        self._listener = listener
        self._network = network
        self._poll = select.poll()
        self._poll.register(listener, select.POLLIN)

    def serve(self) -> bool:
        """Handle a pending call. Return False if all filtered threads have exited."""
        for _, event in self._poll.poll(0):
            if not event & select.POLLIN:
                return False
            if (call := seccomp.receive(self._listener)) is not None:
                self._respond(call)
        return True

    def close(self) -> None:
        os.close(self._listener)

    def _respond(self, call: Call) -> None:
        family, kind, protocol = call.arguments[:3]
        if family not in _FAMILIES:
            seccomp.respond(self._listener, call)
            return
        try:
            with namespaces.inside(self._network):
                new_socket = socket.socket(family, kind, protocol)
        except OSError as error:
            seccomp.respond(self._listener, call, error.errno or errno.EACCES)
            return
        with new_socket:
            try:
                inherited = not kind & socket.SOCK_CLOEXEC
                seccomp.return_descriptor(
                    self._listener, call, new_socket.fileno(), inherited=inherited
                )
            except OSError:
                # Linux before 5.14 cannot pass the descriptor, so the thread creates the socket
                # itself.
                seccomp.respond(self._listener, call)
