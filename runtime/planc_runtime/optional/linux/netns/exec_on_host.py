"""Script that executes a program inside the network namespace of a test host.

    exec_on_host.py USERS NETWORK PROGRAM ARGUMENT...

USERS and NETWORK are the /proc paths of the user and network namespaces. To start quickly, the
script does not import the package.
"""

import ctypes
import os
import sys

NEWNET = 0x4000_0000
NEWUSER = 0x1000_0000
_FLAGS = os.O_RDONLY | os.O_CLOEXEC


def main() -> None:
    users, network, *program = sys.argv[1:]
    libc = ctypes.CDLL(None, use_errno=True)
    # Open both first, because the owning process is not accessible from inside the user namespace.
    spaces = [(os.open(users, _FLAGS), NEWUSER), (os.open(network, _FLAGS), NEWNET)]
    if os.path.sameopenfile(spaces[0][0], os.open("/proc/self/ns/user", _FLAGS)):
        # Root created the network without a user namespace, and a process cannot re-enter its own.
        del spaces[0]
    for descriptor, kind in spaces:
        if libc.setns(descriptor, kind) != 0:
            sys.exit(f"cannot enter the test network: {os.strerror(ctypes.get_errno())}")
    try:
        os.execvp(program[0], program)
    except OSError as error:
        print(f"{program[0]}: {error.strerror}", file=sys.stderr)
        sys.exit(127)


main()
