"""Naming of a node's file calls by their paths on its disk."""

from collections.abc import Iterable, Mapping, Sequence

from planc_host.path_containment import is_below
from planc_runtime.backend_support.io_steps.attempt import MAX_CONTENT, Attempt
from planc_vocabulary.io_steps import Verb

_MAX_FILES = 64
"""The number of files whose last writes are remembered."""


class FileSteps:
    """The namer for one node. `folders` are the resolved directories of its disk.

    `mounts` has the path of some of them in the node's container, which also names their files.
    """

    def __init__(self, folders: Iterable[str], mounts: Mapping[str, str] | None = None) -> None:
        self._folders = tuple(folders)
        self._mounts = mounts or {}
        self._written: dict[str, bytes] = {}

    def name(self, path: str) -> str | None:
        """Return a path relative to its directory of the disk, or None if it is elsewhere."""
        for folder in self._folders:
            if is_below(path, folder, or_same=True):
                return path[len(folder) + 1 :].removesuffix(" (deleted)") or "."
        return None

    def attempt(self, verb: Verb, paths: Sequence[str], data: bytes = b"") -> Attempt | None:
        """Describe a call on absolute paths. Return None if it does not touch the disk."""
        names = tuple(name for path in paths if (name := self.name(path)) is not None)
        if not names:
            return None
        names += tuple(
            point + path[len(folder) :]
            for folder, point in self._mounts.items()
            for path in paths
            if is_below(path, folder)
        )
        if verb in (Verb.SYNCS, Verb.RENAMES):
            return Attempt(verb, names, self._written.get(paths[0], b""))
        earlier = self._written.pop(paths[0], b"")
        if verb is Verb.WRITES:
            self._written[paths[0]] = (earlier + data)[-MAX_CONTENT:]
            if len(self._written) > _MAX_FILES:
                del self._written[next(iter(self._written))]
        return Attempt(verb, names, data)
