"""Classification of project files by path, which change impact analysis uses to decide what a
changed file can affect.
"""

import posixpath
from enum import Enum, auto
from fnmatch import fnmatchcase

from planc.config import CONFIGS
from planc_host.path_containment import is_below


class FileKind(Enum):
    PLAN = auto()
    """Plans, libraries and planc.yaml, which are compared semantically."""
    SETUP = auto()
    """Files that configure the installed packages or pytest."""
    AUXILIARY = auto()
    """Documentation, tool settings and other tests. A system depends on them only if it names
    them.
    """
    PYTHON = auto()
    GO = auto()
    DATA = auto()
    """All other files. Any program may read them or be built from them."""


_PATTERNS = {
    FileKind.PLAN: ("*.plan", "*.plan.sum", *CONFIGS),
    FileKind.SETUP: (
        "*requirements*.txt", "*requirements*.in", "constraints*.txt", "pyproject.toml", "setup.py",
        "setup.cfg", "Pipfile", "Pipfile.lock", "poetry.lock", "pdm.lock", "uv.lock", "pixi.*",
        "pylock*.toml", "environment.y*ml", ".python-version", ".tool-versions", "conftest.py",
        "pytest.ini", ".pytest.ini", "pytest.toml", "tox.ini", "sitecustomize.py",
    ),
    FileKind.AUXILIARY: (
        "*.md", "*.rst", "*.adoc", "README", "README.txt", "LICENSE*", "CODEOWNERS", "mkdocs.yml",
        ".gitignore", ".gitattributes", ".editorconfig", ".pre-commit-config.yaml", ".DS_Store",
        "*.swp", "*~", "test_*.py", "*_test.py", "*_test.go", "noxfile.py",
    ),
    FileKind.PYTHON: ("*.py",),
    FileKind.GO: ("*.go", "go.mod", "go.sum", "go.work", "go.work.sum"),
}  # fmt: skip
_AUXILIARY_FOLDERS = frozenset({"docs", "doc", ".idea", ".vscode"})


def kind_of(path: str) -> FileKind:
    folder, name = posixpath.split(path)
    if posixpath.basename(folder) == "requirements" and name.endswith((".txt", ".in")):
        return FileKind.SETUP
    matching = (
        kind for kind, names in _PATTERNS.items() if any(fnmatchcase(name, e) for e in names)
    )
    found = next(matching, FileKind.DATA)
    first = posixpath.basename(top_folder(path))
    return (
        FileKind.AUXILIARY if found is not FileKind.PLAN and first in _AUXILIARY_FOLDERS else found
    )


def is_in_test_folder(path: str) -> bool:
    """Return whether a file is in a folder of other tests or their data."""
    return bool({"tests", "test", "testdata"} & {*path.split("/")[:-1]})


def top_folder(path: str) -> str:
    """Return the top-level folder of a file inside or next to the project."""
    parts = path.split("/")[:-1]
    return "/".join(parts[: parts.count("..") + 1])


def is_in_folder(path: str, folder: str) -> bool:
    """Return whether a file is in a folder or its subfolders. Both paths are relative to the
    project root.
    """
    if set(folder.split("/")) <= {"", ".", ".."}:  # The root, or a folder above it.
        return path.split("/").count("..") <= folder.split("/").count("..")
    return is_below(path, folder)
