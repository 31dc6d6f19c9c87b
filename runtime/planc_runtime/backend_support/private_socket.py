"""A listening Unix socket in a directory whose path may be too long for a socket address."""

import os
import socket


def listen(folder: str, name: str) -> socket.socket:
    """Listen in a directory, for its owner only."""
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    place = os.open(folder, os.O_PATH | os.O_DIRECTORY)
    try:
        path, owner = f"/proc/self/fd/{place}/{name}", os.fstat(place)
        listener.bind(path)
        os.chmod(path, 0o600)
        os.chown(path, owner.st_uid, owner.st_gid)
    finally:
        os.close(place)
    listener.listen(socket.SOMAXCONN)
    return listener
