"""Resolver that maps a path written in a plan, as in `use "path"`, to a file of the project.

Plans are compiled on hosts that do not trust their authors. A path therefore must not leave the
project, whether it is absolute, contains `..`, or follows a symbolic link.
"""

import os
import posixpath
import re
from collections.abc import Collection
from dataclasses import dataclass, replace
from pathlib import Path

from planc.diagnostics import nearest
from planc_host import bundled_libraries
from planc_host.system_calls.paths import is_spelled_as_stored, leaves_folder, relative_path

_DRIVE = re.compile(r"[A-Za-z]:|\\\\|~")


@dataclass(frozen=True, slots=True)
class ResolvedPath:
    """The project file that a path refers to."""

    path: str
    """Its real path, relative to the project root, with forward slashes."""
    tried: tuple[str, ...] = ()
    """The paths that were tried. The last one matched, and may be a symbolic link."""


@dataclass(frozen=True, slots=True)
class PathError:
    """The diagnostic for a path that cannot be resolved."""

    problem: str
    message: str
    help: str = ""
    tried: tuple[str, ...] = ()


def resolve_library(
    root: Path, user: str, text: str, unsaved: Collection[str] = ()
) -> ResolvedPath | PathError:
    """Resolve the path after `use`. A file of the project takes precedence over a bundled one."""
    found = resolve(root, user, text)
    if isinstance(found, ResolvedPath) or found.problem != "missing-library":
        return found
    if path := next((each for each in found.tried if each in unsaved), None):
        return ResolvedPath(path, found.tried)
    if path := bundled_libraries.path_of(text):
        return ResolvedPath(path, found.tried)
    names = bundled_libraries.names()
    name = posixpath.basename(text).removesuffix(".plan").lower()
    if text.startswith(bundled_libraries.PREFIX):
        close = nearest(name, names)
        help = f"did you mean `planc/{close}`? " if close else ""
        help += f"the bundled libraries are {', '.join(f'`planc/{each}`' for each in names)}"
        message = f"there is no bundled library or file `{text}`"
        return PathError(found.problem, message, help, found.tried)
    if text in names:
        return replace(found, help=f"did you mean the bundled library `planc/{text}`?")
    return found


def resolve(root: Path, user: str, text: str) -> ResolvedPath | PathError:
    """Resolve the path `text` relative to the file `user`, and then relative to `root`."""
    if posixpath.isabs(text) or _DRIVE.match(text):
        return PathError(
            "absolute-use",
            "a path after `use` must be relative",
            "write it relative to this file or to the project root",
        )
    if not text or "\0" in text or text.endswith("/"):
        return PathError("missing-library", "this is not a file path")
    if bundled_libraries.is_bundled(user):
        # A project cannot replace a part of a bundled library.
        if bundled_libraries.is_bundled(path := bundled_libraries.FOLDER + text):
            return ResolvedPath(path)
        return PathError("missing-library", f"there is no bundled file `{text}`")
    tried: list[str] = []
    for base in dict.fromkeys((posixpath.dirname(user), "")):
        candidate = posixpath.normpath(posixpath.join(base, text))
        if candidate == ".." or candidate.startswith("../"):
            return PathError(
                "use-outside-project",
                f"`{text}` is outside the project",
                "a plan can use only files under the project root",
            )
        real_path = _real_path(root, candidate)
        if isinstance(real_path, PathError):
            return real_path
        if real_path is not None:
            return ResolvedPath(real_path, (*tried, candidate))
        tried.append(candidate)
    return PathError(
        "missing-library", f"there is no file `{text}`", _suggestion(root, tried), tuple(tried)
    )


def _real_path(root: Path, candidate: str) -> str | PathError | None:
    """Return the real path of a candidate file, or None if there is no such file."""
    try:
        path = root / candidate
        if not (path.is_file() and is_spelled_as_stored(root, candidate)):
            return None
        real = relative_path(os.path.realpath(path), os.path.realpath(root))
    except OSError, ValueError:
        return None
    if leaves_folder(real):
        return PathError(
            "link-outside-project",
            f"`{candidate}` is a symbolic link to a file outside the project",
            "copy the file into the project",
        )
    return real


def _suggestion(root: Path, tried: list[str]) -> str:
    """Suggest the most similar library in the directories that were searched."""
    known: dict[str, str] = {}
    for candidate in tried:
        folder = root / posixpath.dirname(candidate)
        if folder.is_dir():
            for path in sorted(folder.glob("*.plan"))[:200]:
                known.setdefault(path.name, path.relative_to(root).as_posix())
    wanted = posixpath.basename(tried[0])
    suggestion = nearest(wanted, known) or nearest(wanted + ".plan", known)
    if suggestion:
        return (
            f"did you mean `{known[suggestion]}`? (a path is relative to this file or to the "
            "project root)"
        )
    return f"looked for {' and '.join(f'`{candidate}`' for candidate in tried)}"
