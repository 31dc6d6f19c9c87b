"""Choice of the installed packages that a project's plans and Python code may need in a runner."""

import re
import sys
from collections.abc import Iterable
from importlib.metadata import distributions
from pathlib import Path

from packaging.utils import canonicalize_name

from planc.execution.remote.runner_image.packages import is_editable
from planc_host.system_calls.paths import bytes_or_empty

_IMPORT = re.compile(rb"^\s*(?:from\s+(\w+)[\w.]*\s+import\b|import\s+([\w., ]+))", re.MULTILINE)
_STRING_START = re.compile(rb"[\"']([A-Za-z][\w-]*)")


def named_modules(sources: Iterable[Path], generated: Iterable[Path]) -> set[str]:
    """Return what Python files import, and what plans may name.

    A plan names a driver, a wheel or a program at the start of a string of its generated module.
    """
    names: set[str] = set()
    for path in sources:
        for single, several in _IMPORT.findall(bytes_or_empty(path)):
            listed = (each.split()[0] for each in (single or several).split(b",") if each.strip())
            names |= {each.partition(b".")[0].decode() for each in listed}
    for path in generated:
        names |= {each.decode() for each in _STRING_START.findall(bytes_or_empty(path))}
    return names - sys.stdlib_module_names


def used_packages(names: set[str]) -> list[str]:
    """Return pytest's plug-ins, and the packages that provide a module or program of some names."""
    found = set()
    for package in distributions():
        points = package.entry_points
        provided = {
            *(each.name for each in points.select(group="console_scripts")),
            *_top_level(package.read_text("RECORD") or ""),
            *(package.read_text("top_level.txt") or "").split(),
        }
        name = canonicalize_name(package.name or "")
        is_used = points.select(group="pytest11") or name in names or provided & names
        if name and is_used and not is_editable(package):
            found.add(str(name))
    return sorted(found)


def _top_level(record: str) -> set[str]:
    """Return the modules of a package. `Distribution.files` is many times slower."""
    return set(re.findall(r"^(\w+)(?:/[^,]*\.py|\.py|\.[\w.-]*(?:so|pyd)),", record, re.MULTILINE))
