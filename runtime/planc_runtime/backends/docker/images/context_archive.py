"""Writer of a build context as a tar archive, and the digest of what that archive holds."""

import hashlib
import io
import os
import stat
import tarfile
from collections.abc import Callable, Collection
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from planc_formats.build_context import IgnoreRules, walk

_ADDED_DOCKERFILE = ".planc.Dockerfile"
_TYPES = {stat.S_IFREG: tarfile.REGTYPE, stat.S_IFDIR: tarfile.DIRTYPE}


@dataclass(frozen=True, slots=True)
class ContextArchive:
    folder: Path
    dockerfile: Path | None
    """The file that `text` was read from, if the text is unchanged."""
    text: str
    rules: IgnoreRules
    outputs: Collection[Path]
    check: Callable[[], None]
    """Called for each file. It raises an exception to stop the work."""
    is_own: Callable[[Path], bool]
    """Selects the files of planc, which a Dockerfile can copy but the digest does not cover."""

    @property
    def dockerfile_name(self) -> str:
        """The path of the Dockerfile inside the archive."""
        if self.dockerfile is not None and self.dockerfile.is_relative_to(self.folder):
            name = self.dockerfile.relative_to(self.folder).as_posix()
            if not self.rules.ignores(name) and self.dockerfile == self.dockerfile.resolve():
                return name
        return _ADDED_DOCKERFILE

    def digest(self) -> str:
        """Return the digest that `write` would return. Raises OSError."""
        return self.write(None)

    def write(self, file: IO[bytes] | None) -> str:
        """Write the archive and return the digest of its names, modes and contents."""
        text = self.text.encode("utf-8", "surrogateescape")
        digest = hashlib.sha256(text)
        with tarfile.open(fileobj=file or io.BytesIO(), mode="w") as archive:
            # `docker` recognizes an archive only if its first header is a plain one.
            root = tarfile.TarInfo(".")
            root.type, root.mode = tarfile.DIRTYPE, 0o755
            archive.addfile(root)
            for name in walk(self.folder, self.rules, self.outputs):
                self.check()
                path = os.path.join(self.folder, name)
                if (entry := _entry(name, path)) is None:
                    continue
                hashed = hashlib.sha256() if self.is_own(Path(path)) else digest
                hashed.update(repr((name, entry.type, entry.mode, entry.linkname)).encode())
                if entry.isreg():
                    with open(path, "rb") as content:
                        # A file that is edited while it is read must not be cached, so the
                        # digest becomes random if its time has changed.
                        hashed.update(hashlib.file_digest(content, "sha256").digest())
                        if file is not None:
                            content.seek(0)
                            archive.addfile(entry, content)
                            if os.fstat(content.fileno()).st_mtime != entry.mtime:
                                hashed.update(os.urandom(16))
                elif file is not None:
                    archive.addfile(entry)
            if self.dockerfile_name == _ADDED_DOCKERFILE:
                entry = tarfile.TarInfo(_ADDED_DOCKERFILE)
                entry.size = len(text)
                archive.addfile(entry, io.BytesIO(text))
        return digest.hexdigest()


def _entry(name: str, path: str) -> tarfile.TarInfo | None:
    """Describe a file, which root owns as in every build. Sockets and devices are left out."""
    status, entry = os.lstat(path), tarfile.TarInfo(name)
    entry.mode, entry.mtime = stat.S_IMODE(status.st_mode), status.st_mtime
    if stat.S_ISLNK(status.st_mode):
        entry.type, entry.linkname = tarfile.SYMTYPE, os.readlink(path)
    elif (kind := _TYPES.get(stat.S_IFMT(status.st_mode))) is None:
        return None
    else:
        entry.type, entry.size = kind, status.st_size if kind == tarfile.REGTYPE else 0
    return entry
