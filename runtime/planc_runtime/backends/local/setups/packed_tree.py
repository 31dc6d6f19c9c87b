"""A directory tree as a list of entries, and its contents as aligned ranges of one file.

One file can be published and deleted atomically, and stays readable while it is open. The
ranges are aligned so that Btrfs and XFS can share their blocks with each copy. An archive format
would lose that, and `tarfile` cannot write sparse files.
"""

import contextlib
import errno
import hashlib
import os
import stat
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from planc_runtime.backend_support.sparse_files import PAGE, data_chunks, is_zero

_CHUNK = 1 << 20


class TreeEntry(NamedTuple):
    path: str
    """Relative to the root, which is ".". A directory comes before its contents."""
    mode: int
    owner: int
    group: int
    attributes: dict[str, str]
    size: int
    link: str
    """The target of a symbolic link, or the earlier entry of which a file is a hard link."""
    modified: int
    is_allocated: bool
    ranges: list[list[int]]
    """The offset in the file, the offset in the pack and the length of each part with data."""


class Tree(NamedTuple):
    entries: list[TreeEntry]
    digest: str
    """Equal for trees that differ only in their times and holes."""
    mentions: set[str]
    """The searched texts that occur in a file or a link."""


class NotCopyable(Exception):
    """The message ends the sentence "it ..." about the command that made the tree."""


def scan(
    root: Path,
    limit: int,
    texts: Collection[str] = (),
    pack: int | None = None,
    only: Collection[str] = (),
) -> Tree:
    """Read a tree, and write its contents to the descriptor `pack`, if there is one.

    `only` limits it to some entries of the root.
    Raises OSError, and NotCopyable for a special file or more than `limit` bytes.
    """
    found = list(_walk(root, ".", only))
    if sum(status.st_blocks * 512 for _, status in found) > limit:
        raise NotCopyable(f"leaves more than {limit >> 20} MiB")
    reader, entries = _Reader(texts, pack), []
    names: dict[int, list[str]] = {}
    for path, status in found:
        names.setdefault(status.st_ino, []).append(path)
    for path, status in found:
        file, link, size = root / path, "", 0
        if stat.S_ISLNK(status.st_mode):
            reader.search(os.fsencode(link := os.readlink(file)))
        elif stat.S_ISREG(status.st_mode):
            first, size = names[status.st_ino][0], status.st_size
            link = "" if first == path else first
            if len(names[status.st_ino]) < status.st_nlink:
                raise NotCopyable(f"links {path} to a file outside the node's directory")
        elif not stat.S_ISDIR(status.st_mode):
            raise NotCopyable(f"leaves the special file {path}")
        facts = path, status.st_mode, status.st_uid, status.st_gid, _attributes(file), size, link
        reader.digest.update(ascii(facts).encode())
        ranges = reader.read(file, size) if size and not link else []
        entries.append(
            TreeEntry(*facts, status.st_mtime_ns, status.st_blocks * 512 >= size, ranges)
        )
    return Tree(entries, reader.digest.hexdigest(), reader.mentions)


def _walk(
    root: Path, path: str, only: Collection[str] = ()
) -> Iterator[tuple[str, os.stat_result]]:
    yield path, (status := os.lstat(root / path))
    if stat.S_ISDIR(status.st_mode):
        for name in sorted(only or os.listdir(root / path)):
            yield from _walk(root, name if path == "." else f"{path}/{name}")


def _attributes(file: Path) -> dict[str, str]:
    try:
        names = os.listxattr(file, follow_symlinks=False)
    except OSError as error:
        if error.errno != errno.ENOTSUP:
            raise
        return {}
    # The kernel labels each new file by its place.
    kept = sorted(set(names) - {"security.selinux"})
    return {name: os.getxattr(file, name, follow_symlinks=False).hex() for name in kept}


class _Reader:
    def __init__(self, texts: Collection[str], pack: int | None) -> None:
        self.digest = hashlib.sha256()
        self.mentions: set[str] = set()
        self._texts = {text: os.fsencode(text) for text in texts}
        self._overlap = max(map(len, self._texts.values()), default=1)
        self._pack, self._end = pack, 0

    def search(self, content: bytes) -> None:
        self.mentions.update(text for text, raw in self._texts.items() if raw in content)

    def read(self, file: Path, size: int) -> list[list[int]]:
        ranges: list[list[int]] = []
        tail = b""
        with file.open("rb", buffering=0) as opened:
            for low, high in data_chunks(0, size, opened.fileno()):
                chunk = os.pread(opened.fileno(), high - low, low)
                if not is_zero(chunk):
                    self.search(tail + chunk)
                    self._hash(low, chunk)
                tail = chunk[-self._overlap :]
                if not ranges or ranges[-1][0] + ranges[-1][2] != low:
                    self._end = -(-self._end // PAGE) * PAGE
                    ranges.append([low, self._end, 0])
                if self._pack is not None:
                    _write(self._pack, chunk, self._end)
                ranges[-1][2] += len(chunk)
                self._end += len(chunk)
        return ranges

    def _hash(self, offset: int, chunk: bytes) -> None:
        # Whether preallocated space counts as data depends on the page cache.
        for start in range(0, len(chunk), PAGE):
            if not is_zero(page := chunk[start : start + PAGE]):
                self.digest.update(b"%d:%b" % (offset + start, page))


def unpack(entries: Sequence[TreeEntry], pack: int, root: Path) -> None:
    """Create a tree at `root`. Raises OSError."""
    # For the small files of a database, a `Path` would cost as much as the copy.
    base = os.path.realpath(root)
    files = [(os.path.normpath(f"{base}/{entry.path}"), entry) for entry in entries]
    for file, entry in files:
        if stat.S_ISDIR(entry.mode):
            os.mkdir(file, 0o700)
        elif stat.S_ISLNK(entry.mode):
            os.symlink(entry.link, file)
        elif entry.link:
            os.link(root / entry.link, file)
        else:
            _fill(file, entry, pack)
    for file, entry in reversed(files):
        os.utime(file, ns=(entry.modified, entry.modified), follow_symlinks=False)
        os.chown(file, entry.owner, entry.group, follow_symlinks=False)
        for name, value in entry.attributes.items():
            os.setxattr(file, name, bytes.fromhex(value), follow_symlinks=False)
        if not stat.S_ISLNK(entry.mode):
            os.chmod(file, stat.S_IMODE(entry.mode))


def _fill(file: str, entry: TreeEntry, pack: int) -> None:
    with open(file, "xb", buffering=0) as opened:
        target = opened.fileno()
        if sum(length for _, _, length in entry.ranges) < entry.size:
            os.ftruncate(target, entry.size)
            if entry.is_allocated:
                os.posix_fallocate(target, 0, entry.size)
        for offset, start, length in entry.ranges:
            done = 0
            while done < length:
                done += _copy(pack, start + done, target, offset + done, length - done)


def _copy(source: int, start: int, target: int, offset: int, length: int) -> int:
    # The kernel refuses to copy between file systems, and some builds of Python lack the call.
    with contextlib.suppress(OSError, AttributeError):
        if count := os.copy_file_range(source, target, length, start, offset):
            return count
    if not (chunk := os.pread(source, min(length, _CHUNK), start)):
        raise OSError(errno.EIO, "the prepared result is incomplete")
    _write(target, chunk, offset)
    return len(chunk)


def _write(descriptor: int, content: bytes, offset: int) -> None:
    done = 0
    while done < len(content):
        done += os.pwrite(descriptor, content[done:], offset + done)
