"""Inspection of a node's processes and files, by the paths that the node itself uses.

The functions need the privileges of the node's user. A Python process reaches them through
`node_inspector`. They import no third-party package, because they may run in the netns server.

An SQLite file is copied with its log or journal, until the file is the same before and after.
Only `write_database` changes anything, and only a file that ends with the scenario.
"""

import errno
import os
import posixpath
import re
import stat
import subprocess
import sys
import time
from collections import deque
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from planc_host.socket_table import LISTENING, sockets_in

MAX_DATABASE = 512 << 20
"""The size of the largest SQLite file that is copied, in bytes."""
_SQLITE_HEADER, _SMALLEST_PAGE = b"SQLite format 3\0", 512
_SQLITE_SUFFIXES = ("", "-wal", "-journal")
_LOG_HEADER = 32
"""The length of the start of a write-ahead log, which changes whenever the log is reused."""
_COPY_SECONDS, _CLOCK_TICK = 3.0, 0.05
_MAX_ENTRIES, _MAX_LINKS = 200_000, 40
_CODE = {"node_modules", "site-packages", "dist-packages", "__pycache__", ".git", "gems"}
_SYSTEM = re.compile(r"/(proc|sys|dev|usr/(local/)?(s?bin|lib\w*|include|share/(doc|man|locale)))/")


class InspectedNode(NamedTuple):
    """A node as this host sees it."""

    pid: int | None
    volumes: Mapping[str, Path] | None = None
    """The host's path of each mount point. None if the node has this host's file system."""
    changes: Mapping[str, Path] | None = None
    """The folder with the new and changed files below each mount point of a sandbox."""


class Socket(NamedTuple):
    port: int
    peer: str
    peer_port: int
    is_listening: bool


class Process(NamedTuple):
    name: str
    folder: str
    files: tuple[str, ...]
    """The files that it has open."""
    ports: tuple[int, ...]
    """The TCP ports on which it listens."""
    connections: tuple[Socket, ...] = ()


class FoundFile(NamedTuple):
    path: str
    identity: tuple[int, int]
    """It is the same for all nodes that share the file."""


class DatabaseCopy(NamedTuple):
    stamp: object
    """It stays the same while the database does. None just after a write."""
    files: dict[str, bytes] | None
    """The contents by suffix, or None if the caller has them already."""


def processes(node: InspectedNode) -> list[Process]:
    """Return the processes of a node, parents first."""
    found, pending, known = [], deque(filter(None, [node.pid])), _tcp_sockets(node.pid)
    while pending:
        folder = Path(f"/proc/{pending.popleft()}")
        with suppress(OSError):
            for task in (folder / "task").iterdir():
                with suppress(OSError):
                    pending += map(int, (task / "children").read_text().split())
            targets = list(_open_files(folder))
            sockets = [known[each] for each in targets if each in known]
            found.append(
                Process(
                    (folder / "comm").read_text(errors="replace").strip(),
                    os.readlink(folder / "cwd"),
                    tuple(each for each in targets if each.startswith("/")),
                    tuple(sorted({each.port for each in sockets if each.is_listening})),
                    tuple(each for each in sockets if not each.is_listening),
                )
            )
    return found


def sqlite_files(node: InspectedNode, folders: Sequence[str]) -> list[FoundFile]:
    """Return the SQLite databases that a node has open, and then those below some folders."""
    opened = [*each.files for each in processes(node)]
    walked = (path for path, status in _walk(node, folders) if _has_pages(status))
    found: dict[tuple[int, int], FoundFile] = {}
    for path in dict.fromkeys((*opened, *walked)):
        with suppress(OSError):
            file = _host_path(node, path)
            if _has_pages(status := file.stat()) and _read(file, 16) == _SQLITE_HEADER:
                identity = status.st_dev, status.st_ino
                found.setdefault(identity, FoundFile(path, identity))
    return list(found.values())


def copy_database(node: InspectedNode, path: str, known: object) -> DatabaseCopy:
    """Return the files of an SQLite database as a crash at one instant would leave them.

    It takes no lock and writes nothing. `known` is the stamp of the caller's copy.
    """
    file = _host_path(node, path)
    files = {suffix: file.with_name(file.name + suffix) for suffix in _SQLITE_SUFFIXES}
    if file.stat().st_size > MAX_DATABASE:
        raise OSError(errno.EFBIG, f"it is larger than {MAX_DATABASE >> 20} MiB", path)
    deadline = time.monotonic() + _COPY_SECONDS
    while True:
        stamp = _stamp(files.values())
        if stamp is not None and stamp == known:
            return DatabaseCopy(stamp, None)
        contents = {suffix: _read_if_any(each) for suffix, each in files.items()}
        # A log may grow meanwhile, because its checksums end it after a whole transaction.
        is_same_log = _read_if_any(files["-wal"], _LOG_HEADER) == contents["-wal"][:_LOG_HEADER]
        if is_same_log and _read(file) == contents[""]:
            return DatabaseCopy(stamp, contents)
        if time.monotonic() > deadline:
            raise OSError(errno.EBUSY, "it changed during each attempt to copy it", path)


def foreign_path(node: InspectedNode, path: str, own: Sequence[str]) -> str | None:
    """Return a path, at or below the given one, that is not proven to end with the scenario.

    `own` are the folders that planc has made: that of the scenario, or each tmpfs of a container.
    """
    mounts = _mounts(node if node.volumes is not None else InspectedNode(os.getpid()))
    if node.volumes is None or node.changes is not None:
        layers, folders = [*(node.changes or ())], [os.path.realpath(each) for each in own]
    else:
        layers, folders = ["/"], [_resolved(node, each) for each in (*own, *node.volumes)]
    if node.pid and not mounts:
        return path
    pending, seen, points = [_resolved(node, path)], set(), [*mounts, *layers, *folders]
    while pending:
        if (each := pending.pop()) in seen:
            continue
        seen.add(each)
        point = _innermost(each, points)
        if (file := _outside(node, each)) is None or point not in (*layers, *folders):
            return each
        with suppress(FileNotFoundError):
            status = file.lstat()
            if stat.S_ISLNK(status.st_mode):
                pending.append(_resolved(node, each))
            elif stat.S_ISDIR(status.st_mode):
                pending += (posixpath.join(each, name) for name in os.listdir(file))
            elif status.st_nlink > 1 and point not in layers:
                # Its other name may be the user's. A layer would copy it before a write.
                return each
    return None


def write_database(node: InspectedNode, path: str, own: Sequence[str], changes: str) -> None:
    """Change the rows of an SQLite database; see `sqlite_writer`."""
    if foreign_path(node, path, own) is not None:
        raise OSError(errno.EPERM, "planc has not created it", path)
    file, writer = _host_path(node, path), Path(__file__).with_name("sqlite_writer.py")
    folder = os.open(file.parent, os.O_RDONLY | os.O_DIRECTORY)
    try:
        view = "host" if node.volumes is None else "node"
        done = subprocess.run(
            [sys.executable, "-I", "-S", writer, str(folder), file.name, view],
            input=bytes.fromhex(changes),
            capture_output=True,
            pass_fds=[folder],
            check=False,
        )
    finally:
        os.close(folder)
    if done.returncode:
        raise OSError(errno.EIO, done.stderr.decode(errors="replace").strip(), path)


OPERATIONS: dict[str, Callable[..., Any]] = {
    each.__name__: each
    for each in (
        processes,
        sqlite_files,
        copy_database,
        foreign_path,
        write_database,
    )
}


def _stamp(files: Collection[Path]) -> object:
    found = []
    for each in files:
        with suppress(FileNotFoundError):
            found.append(each.stat())
    # A further write within one tick of the kernel's clock would not change the time.
    if any(abs(time.time() - each.st_mtime) < _CLOCK_TICK for each in found):
        return None
    return [[each.st_ino, each.st_size, each.st_mtime_ns] for each in found]


def _has_pages(status: os.stat_result) -> bool:
    size = status.st_size
    return stat.S_ISREG(status.st_mode) and size > 0 and size % _SMALLEST_PAGE == 0


def _read(file: Path, size: int = -1) -> bytes:
    """Read a regular file. A node may have put a link or a pipe in its place."""
    with open(os.open(file, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as stream:
        return stream.read(size) if stat.S_ISREG(os.fstat(stream.fileno()).st_mode) else b""


def _read_if_any(file: Path, size: int = -1) -> bytes:
    try:
        return _read(file, size)
    except FileNotFoundError:
        return b""


def _open_files(process: Path) -> Iterator[str]:
    for descriptor in (process / "fd").iterdir():
        with suppress(OSError):
            yield os.readlink(descriptor)


def _tcp_sockets(pid: int | None) -> dict[str, Socket]:
    """Return the sockets of a process's network, by the targets of their descriptors."""
    found = {}
    for name in ("tcp", "tcp6"):
        with suppress(OSError):
            for row in sockets_in(Path(f"/proc/{pid}/net/{name}").read_text()):
                found[f"socket:[{row.inode}]"] = Socket(
                    row.port, row.peer_address, row.peer_port, row.state == LISTENING
                )
    return found


def _mounts(node: InspectedNode) -> dict[str, bool]:
    """Return whether each mount point of a node is writable."""
    found = {}
    with suppress(OSError):
        text = os.fsdecode(Path(f"/proc/{node.pid}/mountinfo").read_bytes())
        for words in (line.split(" ") for line in text.splitlines()):
            point = re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), words[4])
            found[point] = words[5].startswith("rw")
    return found


def _walk(node: InspectedNode, folders: Sequence[str]) -> Iterator[tuple[str, os.stat_result]]:
    """Yield the regular files that a node can write below some folders, without installed code.

    In a sandbox, those that were written anywhere come first.
    """
    for point, changes in (node.changes or {}).items():
        for path, status in _walk_folders(InspectedNode(None, {"/": changes}), ["/"]):
            yield point.rstrip("/") + path, status
    yield from _walk_folders(node, folders)


def _walk_folders(
    node: InspectedNode, folders: Sequence[str]
) -> Iterator[tuple[str, os.stat_result]]:
    mounts = _mounts(node) if node.volumes is not None else {}
    below = [point for point in mounts if _innermost(point, folders) and not _is_system(point)]
    pending = deque(e for e in dict.fromkeys((*folders, *below)) if mounts.get(e, True))
    seen, budget = {*pending, *mounts}, _MAX_ENTRIES
    while pending and budget > 0:
        folder = pending.popleft()
        with suppress(OSError):
            if (start := _host_path(node, folder)).is_file():
                yield folder, start.stat()
                continue
            for entry in sorted(os.scandir(start), key=lambda each: each.name):
                path, budget = posixpath.join(folder, entry.name), budget - 1
                if path in seen:
                    continue
                with suppress(OSError):
                    if entry.is_file(follow_symlinks=False):
                        yield path, entry.stat()
                    elif entry.is_dir(follow_symlinks=False) and entry.name not in _CODE:
                        pending += [] if _is_system(path) else [path]


def _is_system(path: str) -> bool:
    return _SYSTEM.match(f"{path}/") is not None


def _innermost(path: str, folders: Collection[str]) -> str | None:
    # The first test is the quick one, and this runs for each file of a database.
    inside = f"{path}/"
    near = filter(inside.startswith, folders)
    around = (each for each in near if inside.startswith(each.rstrip("/") + "/"))
    return max(around, key=len, default=None)


def _host_path(node: InspectedNode, path: str) -> Path:
    found = _outside(node, _resolved(node, path))
    if found is None:
        raise OSError(
            errno.ENOENT, "the node is down, and the file is in none of its volumes", path
        )
    return found


def _outside(node: InspectedNode, path: str) -> Path | None:
    """Return this host's name of a path without links."""
    if node.volumes is None:
        return Path(path)
    if node.pid and node.changes is None:
        return Path(f"/proc/{node.pid}/root{path}")
    point = _innermost(path, node.volumes)
    return None if point is None else node.volumes[point] / path[len(point) :].lstrip("/")


def _resolved(node: InspectedNode, path: str) -> str:
    """Follow links as the node would. The kernel would lead an absolute one to this host."""
    if node.volumes is None:
        return os.path.realpath(path)
    found, pending, links = "/", deque(path.split("/")), 0
    while pending:
        candidate = posixpath.normpath(posixpath.join(found, pending.popleft()))
        file = _outside(node, candidate)
        if candidate == "/" or file is None or not file.is_symlink():
            found = candidate
            continue
        if (links := links + 1) > _MAX_LINKS:
            raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)
        target = os.readlink(file)
        found = "/" if target.startswith("/") else found
        pending.extendleft(reversed(target.split("/")))
    return found
