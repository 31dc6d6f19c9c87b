"""Launcher that runs a program as a given test host, with its connections redirected to the fault
proxy.

    python -c ... main() PREFIX ADDRESS PROGRAM ARGUMENT...

The launcher stays alive to handle the program's calls and exits with its status. If the launcher
dies, the program is killed.
"""

import os
import select
import signal
import socket
import sys
from typing import NoReturn

from planc_host.system_calls.parent_death import die_with_parent
from planc_runtime.linux.process import libc
from planc_runtime.linux.proxy.route_resolver import RouteResolver
from planc_runtime.linux.proxy.syscall_redirector import Redirector
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.fd_passing import send_descriptor
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

_NOT_FOUND = 127


def main() -> None:
    prefix, address, *program = sys.argv[1:]
    parent_socket, child_socket = socket.socketpair()
    pid = os.fork()
    if pid == 0:
        _exec_child(program, child_socket)
    child_socket.close()
    _, passed, _, _ = socket.recv_fds(parent_socket, 1, 1)
    if passed:
        _handle_calls(pid, SyscallBroker(passed[0]), RouteResolver(prefix, address))
    _, status = os.waitpid(pid, 0)
    code = os.waitstatus_to_exitcode(status)
    if code < 0:
        signal.signal(-code, signal.SIG_DFL)
        os.kill(os.getpid(), -code)
    sys.exit(code)


def _handle_calls(pid: int, broker: SyscallBroker, resolver: RouteResolver) -> None:
    """Handle intercepted calls until the program exits."""
    Redirector(broker, resolver)
    ended = libc.watch_process(pid)
    poll = select.poll()
    poll.register(ended, select.POLLIN)
    poll.register(broker, select.POLLIN)
    while True:
        ready = {descriptor for descriptor, _ in poll.poll()}
        if ended in ready:
            return
        if broker.fileno() in ready and not broker.take():
            poll.unregister(broker)


def _exec_child(program: list[str], report: socket.socket) -> NoReturn:
    die_with_parent()
    try:
        send_descriptor(report, seccomp.listen(syscall_sets.CONNECTIONS))
        os.execvp(program[0], program)
    except OSError as error:
        os.write(2, f"{program[0]}: {error.strerror}\n".encode())
    os._exit(_NOT_FOUND)
