"""Search for the Compose files that `planc init` writes a plan for."""

import os
import re
import shlex
from collections.abc import Sequence
from pathlib import Path

from planc.errors import UsageError
from planc.project.init_command import init_command
from planc.syntax.printer import literal
from planc_formats.compose.file_selection import (
    DEFAULT_FILES,
    OVERRIDE_FILES,
    VARIABLE,
    listed_files,
)
from planc_formats.compose.loader import read_file
from planc_formats.compose.stack import plan_name
from planc_host.system_calls.paths import relative_path
from planc_vocabulary.compose_files import is_compose_file

_SERVICES = re.compile(rb"^(\xef\xbb\xbf)?services:", re.MULTILINE)
_PROGRAM = re.compile(rb"\b(image|build):")


def compose_files(folder: Path, named: Sequence[str] = ()) -> list[str]:
    """Return the files for the `use` statement, relative to the folder, or none without a stack.

    `named` is relative to the working directory or to the folder. Raises UsageError.
    """
    root = os.path.abspath(folder)
    if named:
        paths = [each if os.path.lexists(each) else os.path.join(root, each) for each in named]
        return _inside(root, paths, "--file")
    if listed := listed_files(root, os.environ, read_file):
        files = _inside(root, listed, VARIABLE)
        # The plan follows `.env` by itself, but compiling never sees the environment.
        return files[:1] if listed == listed_files(root, {}, read_file) else files
    found = candidates(folder)
    if found[1:]:
        command = init_command(folder, "-f", found[0])
        raise UsageError(
            f"there are several Compose files, and none has a default name: {', '.join(found)}",
            "without containers, name the service's start with --command; "
            f"otherwise name one file, or several to merge: {command}",
        )
    return found


def origin_of_files(folder: Path) -> str:
    """Return the words that say who chose the files, if the command line named none."""
    is_listed = listed_files(os.path.abspath(folder), os.environ, read_file)
    return f", as {VARIABLE} says" if is_listed else ""


def candidates(folder: Path) -> list[str]:
    """Return the file that Compose would find in a folder, or else those that define services."""
    default = [name for name in DEFAULT_FILES if os.path.lexists(folder / name)]
    return default[:1] or [
        path.name
        for path in sorted(folder.glob("[!.]*.y*ml"))
        if is_compose_file(path.name) and path.name not in OVERRIDE_FILES and _has_services(path)
    ]


def use_statement(files: Sequence[str], without: Sequence[str] = ()) -> str:
    """Return the `use` statement for files, with the Compose names of the services to leave out."""
    first, *others = map(literal, files)
    options = {"with": others, "without": [plan_name(each) for each in without]}
    clauses = [f"{word} {', '.join(items)}" for word, items in options.items() if items]
    return " ".join(["use", first, *clauses])


def _has_services(path: Path) -> bool:
    try:
        data = read_file(str(path)) or b""
    except PermissionError:
        return False
    return bool(_SERVICES.search(data) and _PROGRAM.search(data))


def _inside(root: str, paths: Sequence[str], source: str) -> list[str]:
    files = [relative_path(path, root) for path in paths]
    for path, name in zip(paths, files, strict=True):
        if not os.path.isfile(path):
            raise UsageError(f"there is no file `{name}`", f"correct the path in {source}")
        if name.partition("/")[0] == "..":
            raise UsageError(
                f"`{name}`, which {source} names, is outside the project",
                "name a folder that contains all Compose files: planc init DIR",
            )
    if not is_compose_file(files[0]):
        raise UsageError(
            f"a plan cannot use `{files[0]}`, because its name has no `.yaml` or `.yml`",
            f"name a link to it: ln -s {shlex.quote(files[0])} {shlex.quote(files[0] + '.yaml')}",
        )
    return files
