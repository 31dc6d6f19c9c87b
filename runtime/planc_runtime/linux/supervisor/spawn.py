"""Fork and exec of a node's program, with its own session, directory, log and parent-death signal.

`subprocess` is not used, because the steps between fork and exec matter here, and because importing
it costs more than everything else in this process.
"""

import os
import resource
import select
import signal
import socket
from collections.abc import Callable
from typing import NamedTuple, NoReturn

from planc_host.system_calls.parent_death import die_with_parent
from planc_runtime.linux.process import libc
from planc_runtime.linux.syscalls import seccomp
from planc_runtime.linux.syscalls.fd_passing import send_descriptor, send_unfiltered
from planc_runtime.linux.syscalls.syscall_sets import SyscallRule

_SIGNALS_TO_RESET = (
    signal.SIGCHLD,
    signal.SIGHUP,
    signal.SIGINT,
    signal.SIGPIPE,
    signal.SIGTERM,
    signal.SIGXFSZ,
)


class Program(NamedTuple):
    argv: list[str]
    """The first argument is the path of the executable."""
    env: dict[str, str]
    cwd: str
    log: str
    listen: tuple[SyscallRule, ...] = ()
    """The system calls that the node supervisor intercepts."""
    held: Callable[[int], None] | None = None
    """Called with the pid after the exec and before the program's first instruction."""
    errors: str | None = None
    """The file for standard error. The default is the log."""
    descriptors: int | None = None
    """The soft limit on open files. The default is that of this process."""
    defers_signals: bool = False
    """See `seccomp.filter_flags`."""
    restrict: Callable[[], None] | None = None
    """Called in the new process, to take away its right to change the user's files."""


class Spawned(NamedTuple):
    pid: int
    listener: int | None
    """The seccomp listener on which intercepted calls arrive."""


class SpawnError(Exception):
    """The program could not be started. The message names the failed step and the reason."""


def spawn(program: Program) -> Spawned:
    """Start a program and return after its exec has succeeded.

    Raises SpawnError with the step that failed in the parent or the child.
    """
    node_supervisor = os.getpid()
    try:
        receiver, sender = socket.socketpair()
        pid = os.fork()
    except OSError as error:
        raise SpawnError(f"cannot fork its process: {error.strerror}") from None
    if pid == 0:
        _exec_child(program, node_supervisor, sender)
    sender.close()
    with receiver:
        message, listener = _report(receiver, SyscallRule("execve") in program.listen)
    if message:
        os.waitpid(pid, 0)
        raise SpawnError(message.decode(errors="replace"))
    if program.held is not None:
        _detach_after(program.held, pid)
    return Spawned(pid, listener)


def _report(receiver: socket.socket, holds_exec: bool) -> tuple[bytes, int | None]:
    """Return the child's error message, which is empty on success, and its seccomp listener."""
    message, listener = b"", None
    while True:
        chunk, passed, _, _ = socket.recv_fds(receiver, 4096, 1)
        if passed:
            listener = passed[0]
            if holds_exec:
                _continue_exec(listener, receiver)
        elif not chunk:
            return message, listener
        else:
            message += chunk


def _continue_exec(listener: int, receiver: socket.socket) -> None:
    """Answer the child's first intercepted call, its exec, unless it fails before that."""
    sources = select.poll()
    for source in (listener, receiver):
        sources.register(source, select.POLLIN)
    while sources.poll() == [(listener, select.POLLIN)]:
        if (call := seccomp.receive(listener)) is not None and seccomp.respond(listener, call):
            return


def _detach_after(held: Callable[[int], None], pid: int) -> None:
    """Wait for the stop at the exec, call `held`, and detach from the process."""
    _, status = os.waitpid(pid, 0)
    if not os.WIFSTOPPED(status):
        raise SpawnError("it was terminated externally before its first instruction")
    try:
        held(pid)
    except Exception as error:
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        raise SpawnError(f"cannot apply the active faults: {error}") from None
    libc.end_trace(pid)


def _exec_child(program: Program, node_supervisor: int, report: socket.socket) -> NoReturn:
    step = "prepare the process"
    try:
        die_with_parent()
        if os.getppid() != node_supervisor:
            os._exit(1)
        os.setsid()
        restore_signals()
        step = f"open the log {program.log}"
        flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT
        log = os.open(program.log, flags, 0o644)
        errors = log if program.errors is None else os.open(program.errors, flags, 0o644)
        null = os.open(os.devnull, os.O_RDONLY)
        for target, source in ((0, null), (1, log), (2, errors)):
            os.dup2(source, target, inheritable=True)
        step = f"enter the directory {program.cwd}"
        os.chdir(program.cwd)
        if program.descriptors is not None:
            hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
            resource.setrlimit(resource.RLIMIT_NOFILE, (min(program.descriptors, hard), hard))
        if program.restrict is not None:
            step = "protect your files from it"
            program.restrict()
        if program.listen:
            step = "intercept its system calls"
            # The descriptor closes at the exec, when the node supervisor already has a copy.
            send_descriptor(report, seccomp.listen(program.listen, program.defers_signals))
        if program.held is not None:
            step = "stop at its first instruction"
            libc.trace_me()
        step = f"execute {program.argv[0]}"
        os.execve(program.argv[0], program.argv, program.env)
    except OSError as error:
        send_unfiltered(report, f"cannot {step}: {error.strerror}".encode())
    except BaseException as error:
        send_unfiltered(report, f"cannot {step}: {error!r}".encode())
    os._exit(1)


def restore_signals() -> None:
    """Reset all signal dispositions and the signal mask, because ignored signals survive an exec.

    A run in the background of a shell or under nohup ignores signals that servers use for
    reloading.
    """
    signal.set_wakeup_fd(-1)
    for number in signal.valid_signals():
        if number in _SIGNALS_TO_RESET or signal.getsignal(number) is signal.SIG_IGN:
            signal.signal(number, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_SETMASK, set())
