"""The first process of a sandbox, which holds its mount and PID namespaces.

A program in the sandbox has no number for a process outside it. A start script that runs
`kill $(cat server.pid)` or `pkill node` therefore finds nothing of the developer's. A seccomp
filter could refuse such signals too, but would make `kill` fail with EINTR in healthy servers.
"""

import errno
import json
import os
import select
import signal
from contextlib import ExitStack
from pathlib import Path
from typing import NoReturn

from planc_host.file_view.builder import FileView
from planc_host.file_view.changes import Change
from planc_host.file_view.withheld import WithheldChanges, restore
from planc_host.lazy_imports import load_lazy_imports
from planc_host.system_calls import namespaces
from planc_host.system_calls.parent_death import die_with_parent
from planc_runtime.interfaces.sandboxes import SandboxHolder
from planc_runtime.linux.process import libc


def start(view: FileView, project: str, real: str, withheld: str | None) -> SandboxHolder:
    """Start the holder of a view, which gets the changes in the store `withheld`. Raises OSError.

    `real` is the folder that the view shares with the host, which gets none of them.
    The caller must be a subreaper, and becomes its parent. The holder exits with the caller, and
    the kernel then kills everything in its PID namespace.
    """
    load_lazy_imports()  # The view may hide planc's files.
    with ExitStack() as stack:
        stored = []
        if withheld is not None:
            stored = stack.enter_context(WithheldChanges(project, withheld).reading())
        changes = [each for each in stored if not Path(each.path).is_relative_to(real)]
        gap = _pid_namespace_gap()
        return SandboxHolder(_start(view, changes, hides_processes=not gap), gap)


def enter(holder: int) -> None:
    """Continue in a child process inside a sandbox, with private mounts. Raises OSError.

    Only children enter a PID namespace, so the calling process stays to pass the exit status on.
    """
    load_lazy_imports()  # The sandbox may hide planc's files.
    # Afterwards, /proc has no entry for this process.
    last_descriptor = max(map(int, os.listdir("/proc/self/fd")))
    namespaces.join(holder, "ipc", "pid", "mnt")
    if child := os.fork():
        os.closerange(3, last_descriptor + 1)
        os._exit(libc.shell_status(os.waitpid(child, 0)[1]))
    die_with_parent()
    namespaces.private_mounts()


def _pid_namespace_gap() -> str:
    """Try the namespaces in a child process, and return the reason if they are refused."""
    if not (child := os.fork()):
        code = errno.EINTR
        try:
            namespaces.private_mounts()
            namespaces.unshare(os.CLONE_NEWPID)
            if first := os.fork():
                os._exit(libc.shell_status(os.waitpid(first, 0)[1]))
            namespaces.mount_proc()
            code = 0
        except OSError as error:
            code = error.errno or errno.EPERM
        finally:
            os._exit(code)
    code = libc.shell_status(os.waitpid(child, 0)[1])
    return os.strerror(code) if code else ""


def _start(view: FileView, changes: list[Change], *, hides_processes: bool) -> int:
    creator = libc.watch_process(os.getpid())
    reading, writing = os.pipe()
    if not (child := os.fork()):
        _hold(view, changes, hides_processes, creator, writing)
    os.close(creator)
    os.close(writing)
    with open(reading, "rb") as pipe:
        reply = json.loads(pipe.read() or '[0, "it was terminated", "the first process"]')
    os.waitpid(child, 0)
    if not isinstance(reply, int):
        raise OSError(*reply)
    return reply


def _hold(
    view: FileView, changes: list[Change], hides_processes: bool, creator: int, reply: int
) -> NoReturn:
    try:
        view.enter()
        libc.close_all_but(creator, reply)
        namespaces.private_mounts()
        if hides_processes:
            namespaces.unshare(os.CLONE_NEWPID)
        if os.fork():
            os._exit(0)
        outer_pid = os.readlink("/proc/self")
        if hides_processes:
            namespaces.mount_proc()
        restore(changes)
        os.setsid()
        libc.set_process_name("planc sandbox")
        # With this, the kernel reaps the orphans that the process adopts.
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_IGN)
        os.write(reply, outer_pid.encode())
        os.close(reply)
        exit_of_creator = select.poll()
        exit_of_creator.register(creator, select.POLLIN)
        exit_of_creator.poll()
    except OSError as error:
        os.write(reply, json.dumps([error.errno, error.strerror, str(error.filename)]).encode())
    finally:
        os._exit(0)
