"""Runner of one confined command that has no node supervisor, such as a build."""

import os
import select
import socket
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import NoReturn

from planc_host.confinement import Confinement
from planc_host.system_calls import landlock
from planc_host.system_calls.parent_death import die_with_parent
from planc_runtime.linux.confinement import policy
from planc_runtime.linux.confinement.write_guard import UNWATCHED, WriteGuard
from planc_runtime.linux.process import libc
from planc_runtime.linux.supervisor.spawn import restore_signals
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.fd_passing import send_descriptor
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

CANNOT_EXECUTE = 126


def run(
    argv: Sequence[str],
    folder: str,
    env: Mapping[str, str],
    confinement: Confinement,
    report: Callable[[str], object],
) -> int:
    """Return the status as a shell would. The caller must end the processes that are left."""
    # A script reopens these through /dev/stdout.
    streams = filter(os.path.isfile, map(os.path.realpath, ("/dev/stdout", "/dev/stderr")))
    confinement = confinement._replace(writable=[*confinement.writable, *streams])
    env, exits = confinement.environment(env), libc.ChildSignals()
    receiver, sender = socket.socketpair()
    if not (child := os.fork()):
        _execute(argv, folder, env, confinement, sender)
    sender.close()
    with receiver:
        _, listeners, _, _ = socket.recv_fds(receiver, 1, 1)
    if not listeners:
        if landlock.is_available():
            report(UNWATCHED)
        return libc.shell_status(os.waitpid(child, 0)[1])
    broker = SyscallBroker(listeners[0])
    seccomp.hand_over_cpu(listeners[0])
    WriteGuard(broker, confinement, env, (), report)
    while not (ended := os.waitpid(child, os.WNOHANG))[0]:
        if exits.fileno() in select.select([exits.fileno(), broker.fileno()], [], [])[0]:
            exits.drain()
        broker.take()
    return libc.shell_status(ended[1])


def report_refusal(clause: str, file: str | None = None) -> None:
    """Add a line to a file, or else to the command's own errors."""
    if file is None:
        print(f"note: {clause}", file=sys.stderr, flush=True)
        return
    with open(file, "ab") as lines:
        lines.write(os.fsencode(f"{clause}\n"))


def _execute(
    argv: Sequence[str],
    folder: str,
    env: Mapping[str, str],
    confinement: Confinement,
    parent: socket.socket,
) -> NoReturn:
    try:
        die_with_parent()
        restore_signals()
        os.chdir(folder)
        policy.restrict(confinement, is_watched=_listen(parent))
        os.execvpe(argv[0], [*argv], env)
    except OSError as error:
        print(f"{error.filename or argv[0]}: {error.strerror}", file=sys.stderr, flush=True)
    finally:
        os._exit(CANNOT_EXECUTE)


def _listen(parent: socket.socket) -> bool:
    try:
        send_descriptor(parent, seccomp.listen(syscall_sets.CONFINEMENT, defers_signals=True))
    except OSError:
        return False
    return True
