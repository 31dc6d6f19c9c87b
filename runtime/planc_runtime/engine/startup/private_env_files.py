"""The search for the dotenv files that a service may load itself, without a line of the plan."""

from __future__ import annotations

import os
import re
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from itertools import islice
from pathlib import Path

from planc_host.output_folders import is_cache_folder, is_report_directory, repository_of
from planc_host.secret_variables import secrets_in_private_file
from planc_runtime.errors import CannotRun

_DOTENV = re.compile(r"\.env([._-].+|rc)?|.+\.env|\.flaskenv|\.dev\.vars(\..+)?")
_EXAMPLE = re.compile(r"(?i)(?<![a-z])(example|sample|template|dist|defaults?)(?![a-z])")
_MAX_FOLDERS = 500
"""The folders nearest to the root that are searched. Each scenario repeats the search."""


def private_values(root: Path, plan_folder: Path, *, searches_below: bool) -> Iterator[str]:
    """Yield the secrets of the files from a plan's folder up to the top of the repository.

    Raises CannotRun if one of them cannot be read.
    """
    root, start = root.absolute(), plan_folder.absolute()
    top = repository_of(root)
    folders = {root, *(each for each in (start, *start.parents) if each.is_relative_to(top))}
    if searches_below:
        folders.update(islice(_source_folders(root), _MAX_FOLDERS))
    entries = [each for folder in folders for each in _entries(folder)]
    # Stack traces and coverage data need the names of the project's folders.
    public = {each.name for each in folders}
    for entry in entries:
        if _DOTENV.fullmatch(entry.name) and not _EXAMPLE.search(entry.name):
            content = _content(Path(entry), root)
            yield from _secrets_in(content, tuple(os.environ.items())) - public


def _content(path: Path, root: Path) -> bytes:
    """Return nothing for a folder, such as a virtual environment, or for a broken link."""
    # Imported late, because most simulated projects have no such file.
    from planc_formats.env_files import BadEnvFile, read_bytes

    try:
        if not path.is_fifo():
            return read_bytes(path) if path.is_file() else b""
        # Reading the pipe of a password manager could block, or take the values from the service.
        cause = "is a pipe"
    except BadEnvFile as error:
        cause = str(error)
    except OSError as error:
        cause = f"cannot be read: {error.strerror}"
    raise CannotRun(
        f"`{os.path.relpath(path, root)}` {cause}, so its secrets could not be masked in reports",
        help="make it a readable file of at most 1 MiB, or move it out of the repository",
    )


@lru_cache(maxsize=64)
def _secrets_in(content: bytes, inherited: tuple[tuple[str, str], ...]) -> frozenset[str]:
    from planc_formats.env_readings import readings

    variables = readings(content, dict(inherited))
    return frozenset(each for pair in variables for each in secrets_in_private_file(*pair))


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
