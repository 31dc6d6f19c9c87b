"""Script that runs a program of this host on a host of the test network, without privileges.

    host_command_stub.py SOCKET HOST PROGRAM ARGUMENT...

The container engine owns the network namespaces, so an ordinary user cannot enter them. The netns
server starts the program instead (see `host_command_server`), with this script's user, files,
directory, environment and standard streams. The script exits like the program, and the program is
killed when the script is. To start quickly, the script does not import the package.
"""

import _signal  # type: ignore[import-not-found]
import _socket
import marshal
import os
import sys


def main() -> None:
    path, host, *program = sys.argv[1:]
    # Python changes its own environment at start-up, so read the original one.
    with open("/proc/self/environ", "rb") as file:
        variables = [entry.partition(b"=") for entry in file.read().split(b"\0")]
    env = {name: value for name, _, value in variables if name}
    request = marshal.dumps((host, [*map(os.fsencode, program)], env, os.umask(0)))
    streams = b"".join(number.to_bytes(4, sys.byteorder) for number in (0, 1, 2))
    connection = _socket.socket(_socket.AF_UNIX, _socket.SOCK_STREAM)
    try:
        # A socket path is limited to 107 bytes.
        connection.connect(f"/proc/self/fd/{os.open(path, os.O_PATH)}")
        connection.sendmsg([b"!"], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, streams)])
        connection.sendall(request)
        response = connection.recv(16)
    except OSError as error:
        sys.exit(f"cannot enter the test network: {error.strerror}")
    status = int(response or -_signal.SIGKILL)
    if status < 0:
        if status != -_signal.SIGKILL:
            _signal.signal(-status, _signal.SIG_DFL)
        os.kill(os.getpid(), -status)
    os._exit(status)


if __name__ == "__main__":
    main()
