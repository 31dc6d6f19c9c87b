"""What a view is made of, and what the host has at the same paths."""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from planc_host.path_containment import is_below

KERNEL_FOLDERS = ("/proc", "/sys", "/dev")


class Layout(NamedTuple):
    """The paths that its methods take are absolute, and have no links."""

    layers: Mapping[str, str]
    """The folder with the changes below each mount point, relative to the store."""
    real: str
    """The folder that the view shares with the host."""
    host_mounts: Sequence[str]
    has_all_owners: bool
    """False in a user namespace, which knows only the user and the user's primary group."""

    def mount_of(self, path: str) -> str:
        return _innermost((*self.layers, self.real, *KERNEL_FOLDERS), path)

    def separates(self, first: str, second: str) -> bool:
        """Return whether two folders are on one mount of the host, but on two of the view."""
        if self.mount_of(first) == self.mount_of(second):
            return False
        return _innermost(self.host_mounts, first) == _innermost(self.host_mounts, second)

    def copy_of(self, path: str) -> str | None:
        """Return where the store has a path once it has changed, or None for a real one."""
        point = self.mount_of(path)
        layer = self.layers.get(point)
        return layer and f"{layer}/{path.removeprefix(point).lstrip('/')}".rstrip("/")


def _innermost(points: Iterable[str], path: str) -> str:
    return max((e for e in points if e == path or is_below(path, e)), key=len, default="/")
