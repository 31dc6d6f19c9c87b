"""Discovery of plan files under the paths that a user gives."""

import os
lazy from collections.abc import Iterator, Sequence

from planc_host.system_calls.paths import leaves_folder, relative_path
lazy from planc.config import Config
lazy from planc.diagnostics import Diagnostic
lazy from planc.pipeline.project_diagnostics import outside_project

SUFFIX = ".plan"
_VIRTUALENV_MARKER = "pyvenv.cfg"
_NODE_MODULES = "node_modules"
_REPORT_FILES = {"source.plan", "summary.json"}
"""The files that identify a scenario's report directory."""


def find_plans(
    root: str, config: Config, paths: Sequence[str | os.PathLike[str]]
) -> tuple[list[str], list[Diagnostic]]:
    """Return the sorted, unique plan paths relative to `root`, and errors for paths outside it.

    A directory selects all plans under it (see `plans_below`). The default is the project's plans
    directory, or the whole project if that directory does not exist.
    """
    if not paths:
        folder = os.path.join(root, config.plans)
        paths = [folder if os.path.isdir(folder) else root]
    found: set[str] = set()
    errors: list[Diagnostic] = []
    for argument in paths:
        path = os.path.abspath(argument)
        for file in plans_below(path) if os.path.isdir(path) else (path,):
            inner = relative_path(file, root)
            if leaves_folder(inner):
                errors.append(_outside(os.fspath(argument)))
            else:
                found.add(inner)
    return sorted(found), errors


def plans_below(folder: str | os.PathLike[str]) -> Iterator[str]:
    """Yield the plans under a directory, sorted.

    Skip hidden directories, virtual environments, node_modules, linked directories and the copies
    of plans in reports.
    """
    for parent, folders, files in os.walk(folder):
        if _VIRTUALENV_MARKER in files or _REPORT_FILES.issubset(files):
            folders.clear()
            continue
        folders[:] = sorted(name for name in folders if not name.startswith((".", _NODE_MODULES)))
        for name in sorted(files):
            if name.endswith(SUFFIX) and not name.startswith("."):
                yield os.path.join(parent, name)


def _outside(path: str) -> Diagnostic:
    return outside_project(path)
