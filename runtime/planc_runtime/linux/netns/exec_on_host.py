"""Script that executes a program inside the network namespace of a test host.

    exec_on_host.py USERS NETWORK PROGRAM ARGUMENT...

USERS and NETWORK are the /proc paths of the user and network namespaces. To start quickly, the
script does not import the package.
"""

import os
import sys

_FLAGS = os.O_RDONLY | os.O_CLOEXEC


def main() -> None:
    users, network, *program = sys.argv[1:]
    # Open both first, because the owning process is not accessible from inside the user namespace.
    spaces = [
        (os.open(users, _FLAGS), os.CLONE_NEWUSER),
        (os.open(network, _FLAGS), os.CLONE_NEWNET),
    ]
    if os.path.sameopenfile(spaces[0][0], os.open("/proc/self/ns/user", _FLAGS)):
        # Root created the network without a user namespace, and a process cannot re-enter its own.
        del spaces[0]
    for descriptor, kind in spaces:
        try:
            os.setns(descriptor, kind)
        except OSError as error:
            sys.exit(f"cannot enter the test network: {error.strerror}")
    try:
        os.execvp(program[0], program)
    except OSError as error:
        print(f"{program[0]}: {error.strerror}", file=sys.stderr)
        sys.exit(127)


main()
