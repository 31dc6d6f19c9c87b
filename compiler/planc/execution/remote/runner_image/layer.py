"""One layer of an image: a list of files, written as a tar archive and cached by that list."""

import hashlib
import importlib.util
import io
import marshal
import os
import posixpath
import sys
import tarfile
import tempfile
import time
import warnings
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from planc_host.cache_files import user_cache

_FORMAT = 1
"""Part of each cache key. Increase it when the same list would give another archive."""
_UNCHECKED_BYTECODE = importlib.util.MAGIC_NUMBER + b"\1\0\0\0" + bytes(8)
"""The header of bytecode that is used without comparing it with its source (PEP 552)."""
_CACHE_SECONDS = 7 * 24 * 3600
_LAYERS_KEPT = 12


@dataclass(frozen=True)
class Link:
    target: str


@dataclass
class Layer:
    entries: dict[str, Path | bytes | Link] = field(default_factory=dict)
    """The content of each absolute path in the image."""

    def add(self, path: str, content: Path | bytes | Link) -> None:
        self.entries.setdefault(posixpath.normpath(path), content)

    def add_tree(self, path: str, folder: Path, without: Collection[str] = ()) -> None:
        """Add the files below a folder, except its direct children in `without`."""
        for parent, folders, files in os.walk(folder):
            omitted = ("__pycache__", *(without if parent == str(folder) else ()))
            folders[:] = [name for name in folders if name not in omitted]
            for source in (Path(parent, name) for name in files if name not in omitted):
                if source.is_file():
                    self.add(f"{path}/{source.relative_to(folder).as_posix()}", source)

    def archive(self, cache: Path) -> Path:
        """Return the tar archive, whose name ends with its SHA-256 digest."""
        key = self._key()
        for cached in cache.glob(f"{key}-*.tar"):
            cached.touch()
            return cached
        (cache / "bytecode").mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cache) as scratch:
            with open(written := Path(scratch, "layer"), "w+b") as file:
                with tarfile.open(fileobj=file, mode="w", format=tarfile.GNU_FORMAT) as archive:
                    self._write(archive, cache / "bytecode")
                file.seek(0)
                digest = hashlib.file_digest(file, "sha256").hexdigest()
            return written.replace(cache / f"{key}-{digest}.tar")

    def _key(self) -> str:
        digest = hashlib.sha256(repr((_FORMAT, sys.version)).encode())
        for path, content in sorted(self.entries.items()):
            status = content.stat() if isinstance(content, Path) else None
            identity = (status.st_size, status.st_mtime_ns, status.st_ino) if status else content
            digest.update(repr((path, identity)).encode())
        return digest.hexdigest()[:24]

    def _write(self, archive: tarfile.TarFile, bytecode_cache: Path) -> None:
        folders = {"/"}

        def add(path: str, kind: bytes, mode: int, data: bytes = b"", link: str = "") -> None:
            if (parent := posixpath.dirname(path)) not in folders:
                folders.add(parent)
                add(parent, tarfile.DIRTYPE, 0o1777 if parent == "/tmp" else 0o755)
            entry = tarfile.TarInfo(path[1:])
            entry.type, entry.mode, entry.size, entry.linkname = kind, mode, len(data), link
            archive.addfile(entry, io.BytesIO(data))

        for path, content in sorted(self.entries.items()):
            if isinstance(content, Link):
                add(path, tarfile.SYMTYPE, 0o777, link=content.target)
                continue
            data = content if isinstance(content, bytes) else content.read_bytes()
            executable = data.startswith((b"#!", b"\x7fELF"))
            add(path, tarfile.REGTYPE, 0o755 if executable else 0o644, data)
            # The pod cannot write bytecode, and would compile each module in every process.
            if path.endswith(".py") and (code := _bytecode(path, data, bytecode_cache)):
                folder, name = posixpath.split(path.removesuffix(".py"))
                tag = sys.implementation.cache_tag
                add(f"{folder}/__pycache__/{name}.{tag}.pyc", tarfile.REGTYPE, 0o644, code)


def _bytecode(path: str, source: bytes, cache: Path) -> bytes | None:
    cached = cache / hashlib.sha256(sys.version.encode() + source).hexdigest()
    with suppress(FileNotFoundError):
        return cached.read_bytes()
    try:
        with warnings.catch_warnings(action="ignore"):
            code = compile(source, path, "exec", dont_inherit=True, optimize=0)
    except SyntaxError, ValueError:
        return None
    content = _UNCHECKED_BYTECODE + marshal.dumps(code)
    partial = cached.with_suffix(f".{os.getpid()}")
    partial.write_bytes(content)
    partial.replace(cached)
    return content


def cache_folder() -> Path:
    return Path(user_cache("image"))


def prune(cache: Path) -> None:
    """Remove old bytecode, and all but the most recently used layers."""
    with suppress(FileNotFoundError):
        layers = sorted(cache.glob("*.tar"), key=lambda path: -path.stat().st_mtime)
        for path in layers[_LAYERS_KEPT:]:
            path.unlink()
        for path in (cache / "bytecode").iterdir():
            if path.stat().st_mtime < time.time() - _CACHE_SECONDS:
                path.unlink()
