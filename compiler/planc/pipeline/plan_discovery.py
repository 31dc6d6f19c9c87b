"""Which plans are meant by the paths a user gives."""

from __future__ import annotations

import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from planc.config import Config
    from planc.diagnostics import Diagnostic

SUFFIX = ".plan"
_ENVIRONMENT = "pyvenv.cfg"
_MODULES = "node_modules"
_REPORT_FILES = {"source.plan", "summary.json"}
"""What the folder of a scenario in a report has."""


def find_plans(
    root: str, config: Config, paths: Sequence[str | os.PathLike[str]]
) -> tuple[list[str], list[Diagnostic]]:
    """Return the plans below the given paths, relative to `root`, sorted, each once.

    A folder means every plan below it (`plans_below`). Without paths the project's folder of plans
    is meant, or the whole project where there is none.
    """
    if not paths:
        folder = os.path.join(root, config.plans)
        paths = [folder if os.path.isdir(folder) else root]
    found: set[str] = set()
    refused: list[Diagnostic] = []
    for given in paths:
        path = os.path.abspath(given)
        for file in plans_below(path) if os.path.isdir(path) else (path,):
            inner = os.path.relpath(file, root).replace(os.sep, "/")
            if inner.startswith("../") or os.path.isabs(inner):
                refused.append(_outside(os.fspath(given)))
            else:
                found.add(inner)
    return sorted(found), refused


def plans_below(folder: str | os.PathLike[str]) -> Iterator[str]:
    """Yield the plans that somebody wrote below a folder, sorted.

    Not those in hidden folders, in environments of Python and Node or behind links to folders, and
    not the copies that reports keep of what was run.
    """
    for parent, folders, files in os.walk(folder):
        if _ENVIRONMENT in files or _REPORT_FILES.issubset(files):
            folders.clear()
            continue
        folders[:] = sorted(name for name in folders if not name.startswith((".", _MODULES)))
        for name in sorted(files):
            if name.endswith(SUFFIX) and not name.startswith("."):
                yield os.path.join(parent, name)


def _outside(path: str) -> Diagnostic:
    from planc.pipeline.project_diagnostics import outside_project

    return outside_project(path)
