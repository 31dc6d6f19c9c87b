"""Removal, moves and copies of planc's files in a report directory. A user's files stay put."""

import os
import shutil
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from planc_host.atomic_files import discard, remove_tree
from planc_host.written_files.listing import announce_all, announce_copy, files_at, listed_below


def remove_listed(path: Path) -> None:
    """Remove a file or a tree, except for what planc has not listed. Raises OSError."""
    for each in _listed_parts(path):
        remove_tree(each)


def discard_listed(path: Path) -> None:
    """Remove as much as `remove_listed` can."""
    with suppress(OSError):
        for each in _listed_parts(path):
            discard(each)


def move_listed(source: Path, target: Path) -> None:
    """Rename a file or a tree, except for what planc has not listed. Raises OSError."""
    for each in _listed_parts(source):
        _move(each, target / each.relative_to(source))


def copy_listed(
    source: Path,
    target: Path,
    ignore: Callable[[str, list[str]], Iterable[str]] | None = None,
) -> None:
    """Copy any tree to a place where it counts as planc's. Raises OSError."""
    announce_copy(source, target)
    shutil.copytree(source, target, symlinks=True, ignore=ignore, dirs_exist_ok=True)


def _move(source: Path, target: Path) -> None:
    if _is_folder(source) and _is_folder(target):
        for each in list(source.iterdir()):
            _move(each, target / each.name)
        source.rmdir()
        return
    names = files_at(source.parent, [source.name])
    announce_all(target.parent, (target.name + each.removeprefix(source.name) for each in names))
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.move(source, target)


def _listed_parts(top: Path) -> Iterator[Path]:
    """Yield the largest parts of a tree that hold no file of the user's."""
    files = list(files_at(top.parent, [top.name]))
    is_listed = listed_below(top.parent) if files else bool
    foreign = {top.parent / each for each in files if not is_listed(each)}
    shared = {folder for each in foreign for folder in each.parents}
    pending = [top] if os.path.lexists(top) else []
    while pending:
        if (path := pending.pop()) in shared:
            pending += path.iterdir()
        elif path not in foreign:
            yield path


def _is_folder(path: Path) -> bool:
    return path.is_dir(follow_symlinks=False)
