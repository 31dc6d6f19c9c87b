"""Forks that do not outlive their parent."""

import os
import sys
import warnings

lazy from planc_host.system_calls.parent_death import die_with_parent


def fork_quietly() -> int:
    """Fork a process that dies with this one, where the kernel can see to that."""
    parent = os.getpid()
    with warnings.catch_warnings():
        # The warning is about threads such as the session's watchdog, which only wait for a pipe.
        warnings.simplefilter("ignore", DeprecationWarning)
        child = os.fork()
    if not child and sys.platform == "linux":
        die_with_parent()
        if os.getppid() != parent:
            os._exit(1)
    return child
