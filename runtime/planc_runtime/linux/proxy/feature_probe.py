"""Probe that checks whether this host allows redirecting a child process's connections with
seccomp.
"""

import errno
import os
import signal
import socket

from planc_host.system_calls.parent_death import die_with_parent
from planc_runtime.linux.proxy import sockaddr
from planc_runtime.linux.proxy.syscall_redirector import read_address, rewrite
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.fd_passing import send_descriptor
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

_PROBE_ADDRESS = ("127.64.0.254", 9)
"""The address that the child connects to, on which nothing listens."""
_TIMEOUT = 20.0


def probe() -> None:
    """Raise OSError, with the failed step as its `filename`, if connections cannot be
    redirected.
    """
    listener = socket.create_server(("127.0.0.1", 0))
    listener.settimeout(_TIMEOUT)
    parent_socket, child_socket = socket.socketpair()
    parent_socket.settimeout(_TIMEOUT)
    pid = os.fork()
    if pid == 0:
        _run_child(child_socket)
    child_socket.close()
    try:
        message, passed, _, _ = socket.recv_fds(parent_socket, 64, 1)
        if not passed:
            raise OSError(int(message or errno.EPERM), "", "seccomp notifications")
        _redirect(SyscallBroker(passed[0]), listener.getsockname())
        code = int(parent_socket.recv(64) or errno.ECONNREFUSED)
        if code:
            raise OSError(code, os.strerror(code), "a redirected connection")
    except TimeoutError:
        raise OSError(errno.ETIMEDOUT, "", "a redirected connection") from None
    finally:
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        parent_socket.close()
        listener.close()


def _redirect(broker: SyscallBroker, destination: tuple[str, int]) -> None:
    """Handle the child's single call."""
    refused: list[OSError] = []

    def answer(call: seccomp.Call) -> None:
        try:
            rewrite(broker, call, sockaddr.encode(read_address(call), *destination))
        except OSError as error:
            refused.append(error)
        broker.respond(call)

    broker.handle(syscall_sets.CONNECTIONS, answer)
    if not broker.wait(_TIMEOUT):
        raise OSError(errno.ETIMEDOUT, "", "seccomp notifications")
    broker.take()
    broker.close()
    if refused:
        raise OSError(refused[0].errno, refused[0].strerror, "the memory of a child")


def _run_child(report: socket.socket) -> None:
    try:
        die_with_parent()
        try:
            send_descriptor(report, seccomp.listen(syscall_sets.CONNECTIONS))
        except OSError as error:
            report.sendall(str(error.errno).encode())
            return
        code = socket.socket().connect_ex(_PROBE_ADDRESS)
        report.sendall(str(code).encode())
    finally:
        os._exit(0)
