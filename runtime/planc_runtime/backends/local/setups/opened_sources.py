"""The source files of a project that the programs of one sandbox open.

Each sandbox has its own mount of the project, so a watch there sees neither other scenarios nor an
editor. Unlike `access_observer`, it cannot disturb a migration, but it sees no mere look-up.
"""

import os
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from functools import cache
from pathlib import Path

from planc_runtime.linux.syscalls.opened_files import OpenedFiles


@contextmanager
def opened_sources(project: Path, names: Iterable[str]) -> Iterator[set[str]]:
    """Provide a set that has the opened ones of some files once the block has ended.

    It stays empty if the host has too few watches.
    """
    opened: set[str] = set()
    sources = dict(_files_of(project, names))
    if (watch := _watch(sources)) is None:
        yield opened
        return
    with closing(watch):
        yield opened
        opened.update(sources[path] for path in watch.opened())


def _files_of(project: Path, names: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield each path with its source. Python opens only the bytecode of an unchanged module."""

    @cache
    def bytecode_in(folder: Path) -> list[str]:
        try:
            return os.listdir(folder)
        except OSError:
            return []

    for name in names:
        if not os.path.isfile(path := project / name):
            continue
        yield str(path), name
        if path.suffix == ".py":
            folder, start = path.with_name("__pycache__"), f"{path.stem}."
            yield from ((f"{folder}/{e}", name) for e in bytecode_in(folder) if e.startswith(start))


def _watch(paths: Iterable[str]) -> OpenedFiles | None:
    try:
        watch = OpenedFiles()
    except OSError:
        return None
    try:
        for path in paths:
            watch.watch(path)
    except OSError:
        watch.close()
        return None
    return watch
