"""Generated sequences of file calls. This module runs unchanged on Linux, on sim and on local.

Every sequence has its own folder. It runs in stages, so that a test can make syncs fail during one
of them.
"""

import errno
import fcntl
import io
import mmap
import os
import pathlib
import re
import shutil
import stat
import tempfile
import zlib
from collections.abc import Callable
from random import Random
from typing import Any

FILES = ["a", "b", "d/a", "e/a", "d/e/a"]
FOLDERS = ["d", "e", "d/e"]
FLAGS = [0, 0, os.O_TRUNC, os.O_APPEND, os.O_EXCL]


class Sequence:
    def __init__(self, seed: int, *, faults: bool) -> None:
        self.draw = Random(seed)
        self.home = f"s{seed}"
        self.faults = faults
        """Whether syncs will fail. On local that does not reach O_DSYNC, and mmap is uncertain."""
        self.maps = not faults and seed % 2 == 1
        self.syncing_writes = not faults and not self.maps
        """The local backend does not see a write through memory after a synchronous write."""
        self.results: list[Any] = []
        os.makedirs(f"{self.home}/d")
        self.handles = [os.open(f"{self.home}/a", os.O_RDWR | os.O_CREAT)]

    def play(self, steps: int) -> None:
        calls: list[Callable[[], Any]] = [self.open, self.write, self.fsync] * 4
        calls += [self.rename, self.sync_folder] * 2
        calls += [self.dup, self.truncate, self.by_object, self.read, self.temporary, self.copy]
        calls += [self.link, self.symlink, self.unlink, self.mkdir, self.move_folder, self.rmdir]
        calls += [self.fsync, self.write] * 4 if self.faults else [self.map] * 2 * self.maps
        for _ in range(steps):
            call = self.draw.choice(calls)
            try:
                self.results.append([call.__name__, call()])
            except OSError as error:
                self.results.append([call.__name__, errno.errorcode[error.errno or 0]])

    def close(self) -> None:
        for handle in self.handles:
            os.close(handle)

    def path(self, names: list[str] = FILES) -> str:
        return f"{self.home}/{self.draw.choice(names)}"

    def handle(self) -> int:
        return self.draw.choice(self.handles[-3:])

    def data(self) -> bytes:
        return bytes([65 + len(self.results)]) * self.draw.choice((3, 3, 700, 5000))

    def offset(self) -> int:
        return self.draw.choice((0, 2, 4090, 9000))

    def relative(self, call: Callable[..., Any], *names: str, **keywords: Any) -> Any:
        """Make a call by path, or relative to a descriptor of the folder."""
        if self.draw.random() < 0.6:
            return call(*(f"{self.home}/{name}" for name in names), **keywords)
        folder = os.open(self.home, os.O_RDONLY)
        try:
            keys = ["dir_fd"] if len(names) == 1 else ["src_dir_fd", "dst_dir_fd"]
            return call(*names, **dict.fromkeys(keys, folder), **keywords)
        finally:
            os.close(folder)

    def open(self) -> str:
        extra = self.draw.choice([*FLAGS, os.O_SYNC, os.O_DSYNC] if self.syncing_writes else FLAGS)
        name = self.draw.choice(FILES)
        self.handles.append(self.relative(os.open, name, flags=os.O_RDWR | os.O_CREAT | extra))
        return f"{name} {extra:o}"

    def dup(self) -> None:
        old = self.handle()
        by_fcntl = self.draw.random() < 0.5
        self.handles.append(fcntl.fcntl(old, fcntl.F_DUPFD, 3) if by_fcntl else os.dup(old))

    def write(self) -> Any:
        handle, data, offset = self.handle(), self.data(), self.offset()
        halves = [data[:1], data[1:]]
        flag = getattr(os, "RWF_DSYNC", 0) * self.syncing_writes  # conda's Python lacks it.
        ways: dict[str, Callable[[], Any]] = {
            "write": lambda: os.write(handle, data),
            "pwrite": lambda: os.pwrite(handle, data, offset),
            "writev": lambda: os.writev(handle, halves),
            "pwritev": lambda: os.pwritev(handle, halves, offset),
            "pwritev2": lambda: os.pwritev(handle, halves, offset, flag),
            "fallocate": lambda: os.posix_fallocate(handle, offset, len(data)),
        }
        way = self.draw.choice(list(ways))
        return way, self.handles.index(handle), offset, ways[way]()

    def truncate(self) -> int:
        size = self.offset()
        os.truncate(self.handle() if self.draw.random() < 0.5 else self.path(), size)
        return size

    def fsync(self) -> int:
        handle = self.handle()
        self.draw.choice((os.fsync, os.fdatasync))(handle)
        return self.handles.index(handle)

    def sync_folder(self) -> str:
        folder = os.open(path := self.path([".", ".", *FOLDERS]), os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)
        return path

    def map(self) -> None:
        handle = self.handle()
        if os.fstat(handle).st_size >= 3:
            with mmap.mmap(handle, 0) as memory:
                memory[:3] = self.data()[:3]
                if self.draw.random() < 0.5:
                    memory.flush()

    def by_object(self) -> str:
        path, mode = self.path(), self.draw.choice(("wb", "ab", "r+b", "xb"))
        ways: list[Callable[[], Any]] = [
            lambda: pathlib.Path(path).open(mode),  # noqa: SIM115
            lambda: io.FileIO(path, mode),
            lambda: open(path, mode, opener=os.open),  # noqa: SIM115
        ]
        with self.draw.choice(ways)() as file:
            file.write(self.data())
            if self.draw.random() < 0.5:
                file.flush()
                os.fsync(file.fileno())
        return f"{path} {mode}"

    def temporary(self) -> str:
        with tempfile.NamedTemporaryFile(dir=self.home, prefix="tmp", delete=False) as file:
            file.write(self.data())
            file.flush()
            os.rename(file.name, name := f"{self.home}/t{len(self.results)}")
            if self.draw.random() < 0.7:
                os.fsync(file.fileno())
        os.replace(name, path := self.path())
        return path

    def copy(self) -> Any:
        source, target = self.path(["a", "b"]), self.path(FILES[2:])
        try:
            return shutil.copyfile(source, target)
        except shutil.SameFileError:
            return "same"

    def read(self) -> Any:
        path = pathlib.Path(self.path())
        return path.stat().st_size, zlib.crc32(path.read_bytes()), sorted(os.listdir(path.parent))

    def two(self, call: Callable[..., None], names: list[str]) -> list[str]:
        pair = [self.draw.choice(names), self.draw.choice(names)]
        self.relative(call, *pair)
        return pair

    def rename(self) -> list[str]:
        return self.two(os.rename, FILES)

    def link(self) -> list[str]:
        return self.two(os.link, FILES)

    def move_folder(self) -> list[str]:
        return self.two(os.rename, FOLDERS)

    def symlink(self) -> list[str]:
        pair = [self.draw.choice(("a", "b", "d/a")), self.path()]
        os.symlink(pair[0], pair[1])
        return pair

    def one(self, call: Callable[..., None], names: list[str]) -> str:
        self.relative(call, name := self.draw.choice(names))
        return name

    def unlink(self) -> str:
        return self.one(os.unlink, FILES)

    def mkdir(self) -> str:
        return self.one(os.mkdir, FOLDERS)

    def rmdir(self) -> str:
        return self.one(shutil.rmtree if self.draw.random() < 0.5 else os.rmdir, FOLDERS)


def snapshot(root: pathlib.Path) -> dict[str, Any]:
    """Return everything below a folder: links by their target, files by their runs of bytes."""
    found: dict[str, Any] = {}
    for path in sorted(root.rglob("*")):
        mode, name = path.lstat().st_mode, path.relative_to(root).as_posix()
        if stat.S_ISREG(mode):
            runs = re.finditer(rb"(?s)(.)\1*", path.read_bytes())
            found[name] = [(run[1], len(run[0])) for run in runs]
        else:
            found[name] = os.readlink(path) if stat.S_ISLNK(mode) else "folder"
    return found
