"""The search for the dotenv files that a service may load itself, without a line of the plan."""

from __future__ import annotations

import os
import re
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from itertools import islice
from pathlib import Path

from planc_host.output_folders import is_cache_folder, is_report_directory, repository_of
from planc_host.secret_variables import secrets_in_private_file

_DOTENV = re.compile(r"\.env([._-].+|rc)?|.+\.env|\.flaskenv")
_EXAMPLE = re.compile(r"(?i)(?<![a-z])(example|sample|template|dist|defaults?)(?![a-z])")
_MAX_FOLDERS = 500
"""The folders nearest to the root that are searched. Each scenario repeats the search."""


def private_values(root: Path, plan_folder: Path, *, searches_below: bool) -> Iterator[str]:
    """Yield the secrets of the files from a plan's folder up to the top of the repository."""
    root, start = root.absolute(), plan_folder.absolute()
    top = repository_of(root)
    folders = {root, *(each for each in (start, *start.parents) if each.is_relative_to(top))}
    if searches_below:
        folders.update(islice(_source_folders(root), _MAX_FOLDERS))
    entries = [each for folder in folders for each in _entries(folder)]
    # Stack traces and coverage data need the names of the project's folders.
    public = {each.name for each in folders}
    for entry in entries:
        # A password manager can provide the file as a pipe, which would block.
        if (
            _DOTENV.fullmatch(entry.name)
            and not _EXAMPLE.search(entry.name)
            and os.path.isfile(entry)
        ):
            # Imported late, because most simulated projects have no such file.
            from planc_formats.env_files import valid_assignments

            for line in valid_assignments(Path(entry)):
                yield from secrets_in_private_file(line.name, line.value) - public


def _source_folders(root: Path) -> Iterator[Path]:
    pending = deque([root])
    while pending:
        folder = pending.popleft()
        with suppress(OSError):
            is_installed = is_cache_folder(folder) or (folder / "pyvenv.cfg").exists()
            if folder == root or not (is_installed or is_report_directory(folder)):
                yield folder
                below = (each for each in _entries(folder) if each.is_dir(follow_symlinks=False))
                pending += sorted(
                    Path(each) for each in below if each.name not in (".git", ".planc")
                )


def _entries(folder: Path) -> list[os.DirEntry[str]]:
    try:
        return list(os.scandir(folder))
    except OSError:
        return []
