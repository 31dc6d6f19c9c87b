"""Transfer of the project's files to a runner. Only changed files are sent again."""

import os
import stat
from abc import ABC, abstractmethod
from collections.abc import Iterator
from pathlib import Path

from planc.execution.runner.request import RunRequest
from planc_runtime.remote import protocol


class Upload(ABC):
    def __init__(self) -> None:
        self._sent: dict[str, tuple[Path, tuple[int, ...]]] = {}

    @abstractmethod
    def files(self, request: RunRequest) -> dict[str, Path]:
        """Return what a session needs, by its names in the runner. Raises UsageError."""

    def messages(self, request: RunRequest) -> Iterator[bytes]:
        """Yield the messages that bring the runner's copy up to date. The caller may stop early."""
        changed, removed = self.changes(request)
        pending = {name: self._sent.pop(name) for name in changed}
        if removed:
            yield b"".join(protocol.encode("remove", path=name) for name in removed)
        for name, path in changed.items():
            yield from self.messages_of(name, path)
            self._sent[name] = pending[name]

    def messages_of(self, name: str, path: Path) -> Iterator[bytes]:
        status = path.stat()
        mode = 0o755 if status.st_mode & stat.S_IXUSR else 0o644
        return protocol.file_messages(name, path, mode=mode, mtime=status.st_mtime_ns)

    def changes(self, request: RunRequest) -> tuple[dict[str, Path], list[str]]:
        """Return the files to send by their names in the runner, and the names to remove there.

        A file that only this session does not need stays, because another one may be using it.
        """
        files = self.files(request)
        others = (each for each in self._sent.items() if each[0] not in files)
        removed = [name for name, (path, _) in others if not os.path.lexists(path)]
        for name in removed:
            del self._sent[name]
        changed = {}
        for name, path in files.items():
            if self._sent.get(name) != (sent := (path, _version(path))):
                changed[name], self._sent[name] = path, sent
        return changed, removed


def _version(path: Path) -> tuple[int, ...]:
    """A link is sent either as a link or as its target, so both count."""
    statuses = [path.lstat(), *([path.stat()] if path.is_symlink() and path.is_file() else [])]
    if stat.S_ISDIR(statuses[0].st_mode):
        return (statuses[0].st_mode,)
    return tuple(n for each in statuses for n in (each.st_mode, each.st_size, each.st_mtime_ns))
