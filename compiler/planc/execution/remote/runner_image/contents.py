"""The packages of a runner's image that an engine builds.

planc and the packages in pure Python are copied from this installation. Packages with machine code
are downloaded on the engine, in the versions that are installed here.
"""

import hashlib
import json
import os
import re
import sys
from collections.abc import Sequence
from contextlib import suppress
from importlib.metadata import Distribution, version
from pathlib import Path

from planc.errors import UsageError
from planc.execution.remote.runner_image import packages
from planc.execution.remote.runner_image.layer import Layer, cache_folder
from planc.execution.remote.runner_image.project_packages import used_packages
from planc.execution.remote.runner_image.system import ENVIRONMENT, SITE
from planc_host.atomic_files import write_atomically

PYTHON = f"{ENVIRONMENT}/bin/python"


def contents(names: set[str]) -> tuple[tuple[list[str], list[str]], list[Path]]:
    """Return the downloads that planc needs and the others, and the layers of copied files."""
    own = Layer()
    packages.add_planc(own, SITE)
    required, optional, copied = _cached_dependencies(names)
    return (required, optional), [Path(copied), own.archive(cache_folder())]


def _cached_dependencies(names: set[str]) -> tuple[list[str], list[str], str]:
    """Reading the records of all packages takes seconds. An installation changes their folder."""
    sites = [e for e in sys.path if e.endswith("-packages") and os.path.isdir(e)]
    inputs = (version("planc"), sorted(names), [(e, os.stat(e).st_mtime_ns) for e in sites])
    # This folder is the one from which old files are pruned.
    file = cache_folder() / "bytecode" / hashlib.sha256(repr(inputs).encode()).hexdigest()
    with suppress(OSError, ValueError):
        required, optional, copied = json.loads(file.read_bytes())
        os.utime(copied)
        return required, optional, copied
    found = _dependencies(used_packages(names))
    write_atomically(file, json.dumps(found))
    return found


def _dependencies(requirements: Sequence[str]) -> tuple[list[str], list[str], str]:
    absent: set[str] = set()
    needed = {e.name for e in packages.resolve(["docker"], client_extras=False, absent=absent)}
    required = sorted(absent)
    found = {each.name: each for each in _installed(requirements, absent)}
    optional, copied = sorted(absent - set(required)), Layer()
    for name, package in sorted(found.items()):
        if _is_pure(package):
            packages.add_package(copied, SITE, package)
            _add_scripts(copied, package)
        elif not packages.is_editable(package):
            (required if name in needed else optional).append(f"{name}=={package.version}")
    return required, optional, str(copied.archive(cache_folder()))


def _installed(requirements: Sequence[str], absent: set[str]) -> list[Distribution]:
    try:
        return packages.resolve(["docker", *requirements], client_extras=True, absent=absent)
    except UsageError:
        if not requirements:
            raise
    # A package whose own dependencies are missing does not work on this host either.
    usable = []
    for each in requirements:
        with suppress(UsageError):
            packages.resolve([each], client_extras=False, absent=set())
            usable.append(each)
    return packages.resolve(["docker", *usable], client_extras=True, absent=absent)


def _is_pure(package: Distribution) -> bool:
    tags = re.findall(r"^Tag: (\S+)", package.read_text("WHEEL") or "", re.MULTILINE)
    has_files = package.read_text("RECORD") is not None and not packages.is_editable(package)
    return has_files and bool(tags) and all(tag.endswith("-none-any") for tag in tags)


def _add_scripts(layer: Layer, package: Distribution) -> None:
    """Write a package's programs again, because the installed ones name this host's Python."""
    for point in package.entry_points.select(group="console_scripts"):
        name = point.attr or "main"
        lines = (
            f"#!{PYTHON}\nimport sys\nfrom {point.module} import {name.partition('.')[0]}\n"
            f"if __name__ == '__main__':\n    sys.exit({name}())\n"
        )
        layer.add(f"{ENVIRONMENT}/bin/{point.name}", lines.encode())
