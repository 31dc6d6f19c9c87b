"""The search for the dotenv files that a service may load itself, without a line of the plan."""

from __future__ import annotations

import os
import re
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import lru_cache
from itertools import islice
from pathlib import Path

from planc_host.output_folders import is_cache_folder, is_report_directory, repository_of
from planc_host.secret_variables import credentials_in, secret_parts, secrets_in_private_file
from planc_runtime.errors import CannotRun

_DOTENV = re.compile(r"\.env([._-].+|rc)?|.+\.env|\.flaskenv|\.dev\.vars(\..+)?")
_EXAMPLE = re.compile(r"(?i)(?<![a-z])(example|sample|template|dist|defaults?)(?![a-z])")
_OTHER_FORMAT = re.compile(
    r"\.envrc|.*\.(sh|[cm]?[jt]s|php|py|json|toml|ya?ml|age|asc|enc|encrypted|gpg|sw[a-p])"
)
"""Scripts, other settings, encrypted files and Vim's swap files need not be valid dotenv files."""
_MAX_FOLDERS = 500
"""The folders nearest to the root that are searched. Each scenario repeats the search."""


def private_values(
    root: Path,
    plan_folder: Path,
    *,
    searches_below: bool,
    is_read_by_compose: Callable[[Path], bool] = lambda _: False,
) -> Iterator[str]:
    """Yield the secrets of the files from a plan's folder up to the top of the repository.

    Raises CannotRun if one of them cannot be read. A file that the plan's stack reads may be in the
    dialect of Compose, whose reader finds its secrets.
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
            yield from _secrets_of_file(Path(entry), root, is_read_by_compose) - public


def _secrets_of_file(
    path: Path, root: Path, is_read_by_compose: Callable[[Path], bool]
) -> frozenset[str]:
    """Return nothing for a folder, such as a virtual environment, or for a broken link."""
    # Imported late, because most simulated projects have no such file.
    from planc_formats.env_files import BadEnvFile, hidden_value, read_text

    try:
        if path.is_fifo():
            # Reading a password manager's pipe could block, or take the values from the service.
            raise BadEnvFile(0, "is a pipe", "make it a regular file")
        if not path.is_file():
            return frozenset()
        inherited = tuple(os.environ.items())
        if _OTHER_FORMAT.fullmatch(path.name):
            text = read_text(path, "replace")
            return _secrets_in(text, inherited) | credentials_in(text)
        text = read_text(path)
        if (hidden := hidden_value(text)) and not is_read_by_compose(path):
            raise hidden
        return _secrets_in(text, inherited)
    except BadEnvFile as error:
        cause = error
    except OSError as error:
        cause = BadEnvFile(0, f"cannot be read: {error.strerror}", "make the file readable")
    raise CannotRun(
        f"{cause.about(os.path.relpath(path, root))}, "
        "so the file's secrets could not be masked in reports",
        help=f"{cause.help}; or move the file out of the repository",
    )


@lru_cache(maxsize=64)
def _secrets_in(text: str, inherited: tuple[tuple[str, str], ...]) -> frozenset[str]:
    """A value counts as written and as expanded, because not every loader expands references."""
    from planc_formats.env_files import assignments, expanded

    written = assignments(text, skips_errors=True)
    # python-dotenv also expands in single quotes.
    values = expanded((each._replace(is_literal=False) for each in written), {}, dict(inherited))
    variables = [*((each.name, each.value) for each in written), *values.items()]
    whole = frozenset(each for pair in variables for each in secrets_in_private_file(*pair))
    return whole.union(*(secret_parts(e.name, e.value) for e in written if not e.is_literal))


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
