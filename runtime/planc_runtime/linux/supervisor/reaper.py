"""Last-resort subreaper process that kills orphaned node processes if their supervisors die.

The orphans of a node go to its node supervisor, or else to the supervisor. If both die at once, a
daemon would be left running, so one more subreaper waits above them. If any two of the three are
killed, the third kills all remaining processes.
"""

import os
from typing import NoReturn

from planc_runtime.linux.process import libc, process_tree_signals


def fork_reaper(*passed_on: int) -> int | None:
    """Fork and continue in the child. The parent closes `passed_on` and becomes the reaper.

    Return a descriptor that becomes readable when the reaper exits, or None without pidfd support.
    """
    reaper = os.getpid()
    if (supervisor := os.fork()) != 0:
        _run_reaper(supervisor, passed_on)
    return watch(reaper)


def watch(parent: int) -> int | None:
    """Return a descriptor that becomes readable when the parent exits, or None without pidfd
    support.

    Exit immediately if the parent is already gone.
    """
    try:
        watched = libc.watch_process(parent)
    except OSError:
        watched = None
    if os.getppid() != parent:
        os._exit(0)
    return watched


def _run_reaper(supervisor: int, passed_on: tuple[int, ...]) -> NoReturn:
    """Run the reaper. It closes the supervisor's sockets, so that peers see the supervisor exit."""
    status = 1
    try:
        libc.become_subreaper()
        for descriptor in passed_on:
            os.close(descriptor)
        libc.set_process_name("planc reaper")
        _, ended = os.waitpid(supervisor, 0)
        status = libc.shell_status(ended)
    finally:
        process_tree_signals.kill_everything(lambda pid, status: None)
        os._exit(status)
