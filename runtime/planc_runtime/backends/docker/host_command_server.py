"""The part of the netns server that starts programs for `host_command_stub`.

A program gets nothing but the network, names and host name of a test host. Its user, groups, mounts
and directory are those that the kernel reports for the stub, so it can do no more than its caller.
"""

import contextlib
import marshal
import os
import select
import signal
import socket
from collections.abc import Callable
from typing import NoReturn

from planc_host.lazy_imports import load_lazy_imports
from planc_host.system_calls import namespaces
from planc_runtime.linux.process import libc, process_tree_signals

SOCKET = "commands.sock"
"""The socket's name in the scenario directory, which no node has mounted."""
_CANNOT_EXECUTE = 127


def in_background(work: Callable[[], object]) -> None:
    """Run a function in a process that the server need not wait for."""
    if child := os.fork():
        os.waitpid(child, 0)
        return
    try:
        if not os.fork():
            work()
    finally:
        os._exit(0)


def accept(listener: socket.socket, enter_host: Callable[[str], None]) -> None:
    """Accept a stub and run its program under a supervisor of its own."""
    load_lazy_imports()  # The program's process gets the files and the user of a container.
    connection, _ = listener.accept()
    with connection:
        in_background(lambda: _supervise(connection, enter_host))


def _supervise(connection: socket.socket, enter_host: Callable[[str], None]) -> None:
    """Run the program and report its status. Kill all its processes if the stub exits first."""
    libc.set_process_name("planc command")
    libc.become_subreaper()
    _, streams, _, _ = socket.recv_fds(connection, 1, 3)
    with connection.makefile("rb") as file:
        request = marshal.load(file)
    if not (program := os.fork()):
        _execute(connection, streams, enter_host, *request)
    libc.close_all_but(connection.fileno())
    children, statuses = libc.ChildSignals(), dict[int, int]()
    libc.reap(statuses.__setitem__)
    while program not in statuses:
        ready, _, _ = select.select([connection.fileno(), children.fileno()], [], [])
        if connection.fileno() in ready:
            process_tree_signals.kill_everything(statuses.__setitem__, program)
            return
        children.drain()
        libc.reap(statuses.__setitem__)
    # A daemon that the program leaves behind ends with the server's container.
    with contextlib.suppress(OSError):
        connection.sendall(str(statuses[program]).encode())


def _execute(
    connection: socket.socket,
    streams: list[int],
    enter_host: Callable[[str], None],
    host: str,
    argv: list[bytes],
    env: dict[bytes, bytes],
    umask: int,
) -> NoReturn:
    step = "cannot enter the test network"
    try:
        for target, source in enumerate(streams):
            os.dup2(source, target)
        os.setsid()
        pid, uid, gid = libc.peer_of(connection)
        with open(f"/proc/{pid}/status") as file:
            groups = next(line.split()[1:] for line in file if line.startswith("Groups:"))
        folder = os.readlink(f"/proc/{pid}/cwd")
        root = os.open(f"/proc/{pid}/root", os.O_PATH)
        namespaces.enter(os.open(f"/proc/{pid}/ns/mnt", os.O_RDONLY), os.CLONE_NEWNS)
        os.fchdir(root)
        os.chroot(".")
        enter_host(host)
        os.chdir(folder)
        libc.close_all_but()
        os.setgroups([*map(int, groups)])
        os.setresgid(gid, gid, gid)
        os.setresuid(uid, uid, uid)
        os.umask(umask)
        for number in (signal.SIGPIPE, signal.SIGXFSZ):
            signal.signal(number, signal.SIG_DFL)
        step = os.fsdecode(argv[0])
        os.execvpe(argv[0], argv, env)
    except OSError as error:
        os.write(2, os.fsencode(f"{step}: {error.strerror}\n"))
    finally:
        os._exit(_CANNOT_EXECUTE)
