"""Discovery of the project files that a Compose stack reads, for comparisons of two versions."""

import contextlib
import os
import posixpath
import re
from collections.abc import Iterator
from pathlib import Path

from planc.config import CONFIGS, ConfigError
from planc.config.loader import load_config
from planc_formats.build_context import IGNORE_FILE, IgnoreRules, PatternError, walk
from planc_host.git_process import unignored_files

NAMES_CONTAINER_INPUT = re.compile(
    rb'\buse\b[^"\n]*"[^"\n]*\.(?i:ya?ml)"|\b(?:build|chart|manifests|values)[ \t]+"'
)
"""Matches every plan that names a Compose file, a build context, a chart or manifests."""
COPIES_FILES = re.compile(rb'(?:"|\benv)\s*from\s*"')
"""Matches every plan that may copy a folder to its nodes, or read an env file."""


class InputFilter:
    """Decides which files of a project belong to an input, such as a build context."""

    def __init__(self, root: str, path: str, role: str, dockerfile: str | None) -> None:
        self.path = path
        self.prefix = "" if path == "." else f"{path}/"
        self.dockerfile = dockerfile
        self.own_folders = _own_folders(root)
        self.rules = IgnoreRules()
        if role == "build context":
            context = Path(root, path)
            # Without valid rules, every file counts. The build reports the error.
            with contextlib.suppress(OSError, PatternError):
                self.rules = IgnoreRules.of(context, context / dockerfile if dockerfile else None)

    def includes(self, path: str) -> bool:
        """Plans and planc's output are left out, although a context such as `.` contains them."""
        if path == self.path:
            return True
        if not path.startswith(self.prefix) or path.startswith(("../", *self.own_folders)):
            return False
        if path.endswith(".plan") or path in CONFIGS:
            return False
        inner = path.removeprefix(self.prefix)
        return inner.endswith(IGNORE_FILE) or not self.rules.ignores(inner)


def _own_folders(root: str) -> tuple[str, ...]:
    try:
        config = load_config(root)
    except ConfigError:
        return (".planc/", ".git/")
    return (".planc/", ".git/", f"{config.generated}/", f"{config.reports}/")


def input_files(root: str, wanted: InputFilter) -> list[str]:
    """Return the regular files of an input. In a repository, ignored files are left out."""
    folder = Path(root, wanted.path)
    if not Path(os.path.realpath(folder)).is_relative_to(os.path.realpath(root)):
        return []
    if not folder.is_dir():
        return [wanted.path] if folder.is_file() else []
    paths = unignored_files(Path(root), wanted.path)
    if paths is None:
        paths = [wanted.prefix + each for each in _walk(folder, wanted)]
    return [
        path
        for path in paths
        if wanted.includes(path) and (file := Path(root, path)).is_file() and not file.is_symlink()
    ]


def _walk(folder: Path, wanted: InputFilter) -> Iterator[str]:
    try:
        yield from walk(folder, wanted.rules, [folder / ".git"])
    except OSError:
        return  # A database's data directory may belong to another user.
    yield from (IGNORE_FILE, posixpath.normpath(f"{wanted.dockerfile}{IGNORE_FILE}"))
