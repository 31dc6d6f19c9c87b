"""Process that lifts the connection guard after planc has exited.

A server that a hook has started keeps the seccomp filter. Without a listener, all of its later
connections would fail. This process permits them, and exits with the last filtered process.
"""

import os
import select

from planc_runtime.linux.syscalls import seccomp

_LIFELINE, _LISTENER = 0, 1


def main() -> None:
    os.chdir("/")
    # An inherited lock or pipe must not outlive planc.
    os.closerange(3, os.sysconf("SC_OPEN_MAX"))
    os.read(_LIFELINE, 1)
    poll = select.poll()
    poll.register(_LISTENER, select.POLLIN)
    while poll.poll()[0][1] & select.POLLIN:
        if (call := seccomp.receive(_LISTENER)) is not None:
            seccomp.respond(_LISTENER, call)
