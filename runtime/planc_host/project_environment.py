"""Lookup of the project's virtual environment and Node.js programs, which commands use as if the
user had activated them.

planc is often installed as a tool, in an environment of its own. Nothing is cached, because a build
or a setup command may create the project's environment.
"""

import os
import shutil
import sys
from collections.abc import Mapping
from pathlib import Path

from planc_host.output_folders import repository_of

_NAMES = (".venv", "venv")
_SCRIPTS = "Scripts" if os.name == "nt" else "bin"
_SEEDED = frozenset({"pip", "setuptools", "wheel"})
"""The packages of a new environment."""


def variables(
    root: Path, folder: Path | None = None, env: Mapping[str, str] = os.environ
) -> dict[str, str]:
    """Return the changes to `env` for a command of the project at `root` that runs in `folder`."""
    path = env.get("PATH", os.defpath)
    changes = {}
    if (found := find(root, folder, env)) is not None:
        python = shutil.which("python", path=path)
        if python is None or Path(python).parent != scripts(found):
            path = os.pathsep.join((str(scripts(found)), path))
        # Otherwise it stays unset, because Poetry and Pipenv would leave their own environment.
        if env.get("VIRTUAL_ENV"):
            changes["VIRTUAL_ENV"] = str(found)
    # These come last, because a dependency of a dependency may be named like a system's program.
    node_programs = (each / "node_modules" / ".bin" for each in _places(root, folder))
    path = os.pathsep.join((path, *map(str, filter(os.path.isdir, node_programs))))
    return {**changes, "PATH": path}


def search_path(root: Path, folder: Path | None = None) -> str:
    """Return the PATH of a command. See `variables`."""
    return variables(root, folder)["PATH"]


def find(
    root: Path, folder: Path | None = None, env: Mapping[str, str] = os.environ
) -> Path | None:
    """Return the active environment, or else the nearest `.venv` or `venv`.

    An environment that was activated only to run planc does not count. That is one outside the
    project which lacks some of the project's packages.
    """
    places = _places(root, folder)
    nearest = next(filter(_has_python, (each / name for each in places for name in _NAMES)), None)
    active = Path(os.path.abspath(env["VIRTUAL_ENV"])) if env.get("VIRTUAL_ENV") else None
    if active is None or not _has_python(active):
        return nearest
    is_outside = not active.resolve().is_relative_to(places[-1].resolve())
    if nearest and is_outside and runs_planc(active) and _packages(nearest) - _packages(active):
        return nearest
    return active


def separate(
    root: Path, folder: Path | None = None, env: Mapping[str, str] = os.environ
) -> Path | None:
    """Return the project's environment, unless planc runs in it."""
    found = find(root, folder, env)
    return None if found is None or runs_planc(found) else found


def runs_planc(environment: Path) -> bool:
    return environment.resolve() == Path(sys.prefix).resolve()


def scripts(environment: Path) -> Path:
    return environment / _SCRIPTS


def site_packages(environment: Path) -> list[Path]:
    """Return the folders of installed packages, whatever the version of Python is."""
    patterns = ("lib/*/site-packages", "Lib/site-packages")
    return [*sorted(environment.glob(pattern)) for pattern in patterns]


def _has_python(environment: Path) -> bool:
    """The interpreter is missing if the folder came from another host, or Python was removed."""
    return shutil.which("python", path=scripts(environment)) is not None


def _packages(environment: Path) -> set[str]:
    records = (each for site in site_packages(environment) for each in site.glob("*.dist-info"))
    modules = (each for site in site_packages(environment) for each in site.glob("[!_]*.py"))
    return {each.stem.partition("-")[0].lower() for each in (*records, *modules)} - _SEEDED


def _places(root: Path, folder: Path | None) -> list[Path]:
    """Return the folders from a command's own up to the top of the repository."""
    root = Path(os.path.abspath(root))
    top = repository_of(root)
    starts = (Path(os.path.abspath(folder or root)), root)
    above = (each for start in starts for each in (start, *start.parents))
    return list(dict.fromkeys(each for each in above if each in starts or each.is_relative_to(top)))
