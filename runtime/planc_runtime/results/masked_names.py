"""Redaction of the names of a scenario's files, as in the `sess_TOKEN` of a session store."""

import os
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from itertools import count
from pathlib import Path

from planc_host.output_folders import COVERAGE
from planc_runtime.results.redaction import Redactor

_MASK = b"masked"
"""A store of CI artifacts rejects `*` in a name."""
_MAX_STEM_BYTES = 240


class MaskedNames:
    """The new names of the entries below a folder. Its links must lead to entries of it."""

    def __init__(self, root: Path, redactor: Redactor) -> None:
        self._root = root.resolve()
        self._links: dict[Path, Path] = {}
        """The targets of the links. All paths are relative to the root."""
        secret_bytes: dict[Path, set[int]] = defaultdict(set)
        paths = list(self._entries()) if redactor else []
        if redactor.search.is_in(b"\n".join(map(os.fsencode, paths))):
            for path in paths:
                for part, offsets in _secret_bytes(path, redactor):
                    secret_bytes[part] |= offsets
        self.renamed = self._choose_names(secret_bytes)
        self._stale_links = {
            link
            for link in self._links
            if self.renamed or redactor.search.is_in(os.fsencode(os.readlink(self._root / link)))
        }

    def new_path(self, path: Path) -> Path:
        parts = (*reversed(path.parents), path)
        return Path(*(self.renamed.get(each, each.name) for each in parts))

    def apply(self) -> None:
        """What this user cannot rename is in a folder that is not published either."""
        for link in self._stale_links:
            target = self.new_path(self._links[link])
            with suppress(OSError):
                (self._root / link).unlink()
                (self._root / link).symlink_to(os.path.relpath(target, self.new_path(link).parent))
        for path in sorted(self.renamed, key=lambda each: -len(each.parts)):
            with suppress(OSError):
                (self._root / path).rename((self._root / path).with_name(self.renamed[path]))

    def _entries(self) -> Iterator[Path]:
        for parent, folders, files in self._root.walk():
            for path in (parent / name for name in (*folders, *files)):
                yield (relative := path.relative_to(self._root))
                if path.is_symlink() and (target := path.resolve()).is_relative_to(self._root):
                    self._links[relative] = target.relative_to(self._root)

    def _choose_names(self, secret_bytes: dict[Path, set[int]]) -> dict[Path, str]:
        """Number the names that would be equal."""
        names: dict[Path, str] = {}
        counters: dict[tuple[Path, str], Iterator[int]] = defaultdict(lambda: count(1))
        taken: set[Path] = set()
        for path, offsets in secret_bytes.items():
            stem = _without(os.fsencode(path.name), offsets)
            for number in counters[path.parent, stem]:
                new = path.with_name(stem if number == 1 else f"{stem}-{number}")
                if new not in taken and not os.path.lexists(self._root / new):
                    taken.add(new)
                    names[path] = new.name
                    break
        return names


def _secret_bytes(path: Path, redactor: Redactor) -> Iterator[tuple[Path, set[int]]]:
    """Yield the entries on a path whose names have bytes of a secret, which may contain a `/`."""
    ranges = redactor.search.ranges(os.fsencode(path))
    secret = {offset for start, end in ranges for offset in range(start, end)}
    for part in (path, *path.parents[:-1]) if secret else ():
        end = len(os.fsencode(part))
        start = end - len(os.fsencode(part.name))
        offsets = {each - start for each in secret if start <= each < end}
        if offsets and not _is_own(part):
            yield part, offsets


def _is_own(path: Path) -> bool:
    """Return whether planc has chosen a name, such as `logs/n1.log` or `data/n1`."""
    top, depth = path.parts[0], len(path.parts)
    return depth == 1 or top == COVERAGE or (depth == 2 and top != "files")


def _without(name: bytes, offsets: set[int]) -> str:
    parts = (
        name[at : at + 1] if at not in offsets else b"" if at - 1 in offsets else _MASK
        for at in range(len(name))
    )
    return b"".join(parts)[:_MAX_STEM_BYTES].decode("utf-8", "ignore")
