"""The search of a whole repository for the files whose names are those of dotenv files."""

import json
import os
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from planc_host.cache_files import ProjectCache
from planc_host.output_folders import is_made_by_tool, repository_of

_DOTENV = re.compile(r"\.env([._-].+|rc)?|.+\.env|\.flaskenv|\.dev\.vars(\..+)?")
_EXAMPLE = re.compile(r"(?i)(?<![a-z])(example|sample|template|dist|defaults?)(?![a-z])")
_LISTING = "env-files"
_FEW_FOLDERS = 100
"""So many are searched in two milliseconds. A larger project is searched once for each command."""


def env_files(root: Path, plan_folder: Path, run_id: str = "") -> set[Path]:
    """Return the files of the project's repository, without those of installed packages.

    The processes of the command with a `run_id` share the search of a large repository.
    """
    root, start = root.absolute(), plan_folder.absolute()
    top = repository_of(root)
    nearest = {root, *(each for each in (start, *start.parents) if each.is_relative_to(top))}
    found = {each for folder in nearest for each in _files_among(_entries(folder))}
    cache = ProjectCache(root)
    if run_id and (listed := cache.read(_LISTING, run_id)) is not None:
        return found.union(map(Path, json.loads(listed)))
    folders = 0
    for entries in _listings(top, set(map(str, nearest))):
        folders += 1
        found.update(_files_among(entries))
    if run_id and folders > _FEW_FOLDERS:
        cache.write(_LISTING, run_id, json.dumps(sorted(map(str, found))))
    return found


def _listings(top: Path, of_project: set[str]) -> Iterator[list[os.DirEntry[str]]]:
    """List the folder of a link or of a tool, which may also be a service's, but none below it.

    A link may lead to a whole disk, or in a circle.
    """
    pending = [(str(top), False)]
    while pending:
        folder, is_link = pending.pop()
        yield (entries := _entries(folder))
        names = {each.name for each in entries}
        is_made = folder not in of_project and is_made_by_tool(os.path.basename(folder), names)
        for entry in () if is_link or is_made else entries:
            with suppress(OSError):
                if entry.is_dir():
                    pending.append((entry.path, entry.is_symlink()))


def _files_among(entries: list[os.DirEntry[str]]) -> Iterator[Path]:
    for entry in entries:
        if _DOTENV.fullmatch(entry.name) and not _EXAMPLE.search(entry.name):
            yield Path(entry)


def _entries(folder: str | Path) -> list[os.DirEntry[str]]:
    try:
        return list(os.scandir(folder))
    except OSError:
        return []
