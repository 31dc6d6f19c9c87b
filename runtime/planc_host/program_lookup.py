"""Lookup of the programs and Python modules that a plan needs, without running or importing any.

`planc check --on` and the runtime both use these functions, so they agree on what is missing.
"""

import glob
import os
import re
import shlex
import shutil
import sys
import sysconfig
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
lazy from importlib import metadata

from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_host.system_calls.paths import bytes_or_empty
lazy from planc_host.installation import install_command, module_advice
lazy from planc_host.project_environment import search_path, separate, site_packages
lazy from planc_vocabulary.products import PRODUCTS

_OTHER_DRIVERS = {"aiokafka": "kafka", "fakeredis": "redis"}
"""The extras for the modules of the bundled libraries that are not the driver of a product."""
_INSTALLERS = {"maven::kafka": "planc_libraries.kafka_install"}
"""The modules that install servers that neither Debian nor conda-forge has."""
_ELF_MAGIC = b"\x7fELF"


def on_path(name: str, path: str | None = None) -> Path | None:
    """Return a program on the PATH (or on `path`), or a script of this Python environment."""
    found = shutil.which(name, path=path) or shutil.which(name, path=sysconfig.get_path("scripts"))
    return Path(found) if found else None


def for_project(name: str, root: Path) -> Path | None:
    """Return the program that a command in the project's root would run."""
    return on_path(name, search_path(root))


def in_wheel(name: str, wheel: str, root: Path | None = None) -> tuple[Path, str] | None:
    """Return the native program that an installed wheel contains, and the wheel's version."""
    return next((each for each in _wheel_files(name, wheel, root) if is_elf(each[0])), None)


def script_of_wheel(name: str, wheel: str, root: Path) -> Path | None:
    """Return a program of an installed wheel that is written in Python, such as `uvicorn`."""
    files = (Path(os.path.normpath(file)) for file, _ in _wheel_files(name, wheel, root))
    return next((each for each in files if os.access(each, os.X_OK)), None)


def _wheel_files(name: str, wheel: str, root: Path | None) -> Iterator[tuple[Path, str]]:
    """Search planc's environment, and then that of the project at `root`."""
    project = root and separate(root)
    path = [*sys.path, *map(str, site_packages(project) if project else ())]
    for distribution in metadata.distributions(name=wheel, path=path):
        for file in (each for each in distribution.files or () if each.name == name):
            yield Path(str(distribution.locate_file(file))), distribution.version


def in_project(name: str, path: str, folders: Iterable[Path]) -> Path | None:
    """Return the program at `path` in one of `folders`. `path` is the file or its directory.

    A `*` in the path selects the highest version.
    """
    candidates = (place for folder in folders for place in _expand(folder, path))
    programs = (place / name if place.is_dir() else place for place in candidates)
    return next((program for program in programs if program.is_file()), None)


def _expand(folder: Path, path: str) -> list[Path]:
    if "*" not in path or (folder / path).exists():
        return [folder / path]
    found = glob.glob(path, root_dir=folder)
    found.sort(key=lambda each: [int(number) for number in re.findall(r"\d+", each)], reverse=True)
    return [folder / each for each in found]


def install_package(package: str) -> str:
    """Return the command that installs a system package. `CHANNEL::NAME` is a conda package."""
    if package in _INSTALLERS:
        return f"{python_command()} -m {_INSTALLERS[package]}"
    return f"{'micromamba' if '::' in package else 'apt'} install {package}"


def python_command() -> str:
    """Return the word with which a user's shell runs planc's Python."""
    found = shutil.which("python")
    is_ours = found is not None and Path(found).parent == Path(sys.executable).parent
    return "python" if is_ours else shlex.quote(sys.executable)


def driver_extras() -> dict[str, str]:
    """Return the extra of planc for each driver of the bundled libraries: `sql` for `psycopg`."""
    return {each.driver: each.extra for each in PRODUCTS if each.driver} | _OTHER_DRIVERS


def install_module(module: str) -> str:
    """Return the command that installs a Python module."""
    extra = driver_extras().get(module.partition(".")[0])
    return install_extra(extra) if extra else install_wheels(module)


def install_extra(extra: str) -> str:
    """Return the command that installs an extra of planc."""
    return install_wheels(f"planc[{extra}]")


def install_wheels(*requirements: str, into: Path | None = None) -> str:
    """Return the command that adds packages to planc's environment, or to the one `into`."""
    return install_command(requirements, into)


def import_advice(module: str, root: Path) -> str:
    """Return the remedy for a module that only the project's environment has, or ""."""
    top, project = module.partition(".")[0], separate(root)
    if project is None or top in sys.stdlib_module_names or not in_environment(top, project):
        return ""
    extra = driver_extras().get(top)
    return module_advice(top, project, f"planc[{extra}]" if extra else "")


def find_module(name: str, folders: Sequence[Path] = ()) -> ModuleSpec | None:
    """Find a module in one of `folders` or among the installed packages.

    Unlike `importlib.util.find_spec`, this does not import the packages around the module.
    """
    top, *inner = name.split(".")
    found = PathFinder.find_spec(top, [str(folder) for folder in folders])
    if found is None or found.origin is None:
        # A directory without `__init__.py` counts only if no real module has its name.
        installed = _installed(top)
        if installed is not None and (found is None or installed.origin is not None):
            found = installed
    for part in inner:
        if found is None or found.submodule_search_locations is None:
            break  # A plain module may provide submodules when it is imported, as `os` does.
        found = PathFinder.find_spec(part, list(found.submodule_search_locations))
    return found


def command_environment(service_folder: str, root: Path) -> Path | None:
    """Return the environment for the modules of a service with a command, unless it is planc's."""
    # A bundled library needs its modules for its clients, which run in planc's environment.
    return None if service_folder == BUNDLED_FOLDER else separate(root)


def in_environment(name: str, environment: Path | None) -> bool:
    """Return whether a virtual environment has a module, perhaps for another version of Python."""
    top = glob.escape(name.partition(".")[0])
    folders = site_packages(environment) if environment else []
    for file in [*site.glob("*.pth") for site in folders]:
        # An editable installation lists its folder there.
        with suppress(OSError, ValueError):
            folders += (file.parent / line for line in file.read_text("utf-8").splitlines() if line)
    names = (top, f"{top}.*", f"__editable___{top}_*_finder.py")
    return any(glob.glob(each, root_dir=folder) for folder in folders for each in names)


def _installed(top: str) -> ModuleSpec | None:
    found = (finder.find_spec(top, None) for finder in sys.meta_path)
    return next((spec for spec in found if spec is not None), None)


def is_elf(program: Path) -> bool:
    return bytes_or_empty(program, len(_ELF_MAGIC)) == _ELF_MAGIC
