"""Translation of the paths that a process in a container uses to paths of the engine's host."""

import errno
import os
from collections.abc import Mapping

_MAX_LINKS = 40


class ContainerPaths:
    """The mounts of one container: the host's path for each mount point, or None for a mount that
    is of no interest and only hides what is below it.
    """

    def __init__(self, mounts: Mapping[str, str | None]) -> None:
        self._mounts = dict(mounts)
        self._resolved = False

    def on_host(self, root: str, path: str) -> str:
        """Return the host's path for a path without links, or "" if it is in no known mount.

        `root` is a path of the container's root directory.
        """
        if not self._resolved:
            # A mount point can itself lead through a link, such as /var/run.
            self._mounts = {resolve(root, point): host for point, host in self._mounts.items()}
            self._resolved = True
        point = path
        while point not in self._mounts and len(point) > 1:
            point = os.path.dirname(point)
        host = self._mounts.get(point)
        return "" if host is None else host + path[len(point) :]


def resolve(root: str, path: str) -> str:
    """Resolve the links in a path as a process whose root directory is `root` would."""
    resolved, pending, links = "", path.split("/")[::-1], 0
    while pending:
        name = pending.pop()
        if name == "..":
            resolved = resolved.rpartition("/")[0]
        elif name not in ("", "."):
            try:
                target = os.readlink(f"{root}{resolved}/{name}")
            except OSError:
                resolved += f"/{name}"
                continue
            if (links := links + 1) > _MAX_LINKS:
                raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)
            resolved = "" if target.startswith("/") else resolved
            pending += target.split("/")[::-1]
    return resolved or "/"
