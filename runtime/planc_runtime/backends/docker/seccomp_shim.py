"""Launcher that installs a seccomp filter in a container and then executes the node's program.

Only a process itself can install a filter, so this shim runs between the engine and the program. It
is used in scenarios with disk faults, for nodes that have this host's Python. It passes the
listener to the netns server, which handles the calls. If the shim fails, the node exits with the
reason in its log.

    python -I -S -c ... main() FOLDER FILES PROGRAM ARGUMENT...

FOLDER contains the server's socket. FILES is a JSON object for `HostFaultInjector.watch`, or null.
"""

from __future__ import annotations

import os
import socket
import sys

from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.fd_passing import send_descriptor

SOCKET = "watch.sock"
NO_FILES = "null"


def main() -> None:
    folder, files, *program = sys.argv[1:]
    watched = (
        syscall_sets.SYNCS if files == NO_FILES else (*syscall_sets.SYNCS, *syscall_sets.FILES)
    )
    try:
        connection = _call(folder)
        connection.send(files.encode())
        send_descriptor(connection, seccomp.listen(watched))
        os.execv(program[0], program)
    except OSError as error:
        sys.exit(f"planc: cannot intercept the program's system calls: {error}")


def _call(folder: str) -> socket.socket:
    """Connect to the server from inside its directory, because socket paths must be short."""
    cwd_fd = os.open(".", os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    connection = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    os.chdir(folder)
    connection.connect(SOCKET)
    os.fchdir(cwd_fd)
    return connection
