"""Loader for the generated modules of plan libraries."""

import os
import sys
from collections.abc import Iterator, Mapping, Set
from importlib.util import module_from_spec, spec_from_file_location
from types import ModuleType
from typing import Any

from planc_host import bundled_libraries
from planc_runtime.errors import CannotRun
from planc_runtime.plan.declarations.entities import Client, Service
from planc_runtime.plan.location import caller_location

_NAME = "planc_generated.library_"


def library(path: str) -> Any:
    """Load a library module. `path` is relative to the calling module, or names a bundled plan.

    Each library is loaded once. It is located without `sys.path`, so loading does not depend on
    pytest's import mode or on the location of the generated directory.
    """
    if bundled_libraries.is_bundled(path):
        path = bundled_libraries.module_of(path)
    place = os.path.realpath(os.path.join(os.path.dirname(caller_location().file), path))
    try:
        state = os.stat(place)
    except OSError as error:
        raise CannotRun(f"{place} is missing", help="`planc compile` writes it") from error
    name = f"{_NAME}{state.st_ino}_{state.st_mtime_ns}_{hash(place):x}"
    if name in sys.modules:
        return sys.modules[name]
    spec = spec_from_file_location(name, place)
    assert spec is not None
    assert spec.loader is not None
    module = module_from_spec(spec)
    sys.modules[name] = module
    try:
        spec.loader.exec_module(module)
    except BaseException:
        del sys.modules[name]
        raise
    return module


def is_library(module: ModuleType) -> bool:
    """Return whether a module was loaded by `library`."""
    return is_library_name(module.__name__)


def is_library_name(module: str) -> bool:
    return module.startswith(_NAME)


def folders_of(names: Mapping[str, Any]) -> Iterator[str]:
    """Yield the folders of the services and clients that a module and its libraries declare."""
    yield from (each.folder for each in declared(names, (Service, Client)))


def declared(names: Mapping[str, Any], kind: Any) -> Iterator[Any]:
    """Yield the declarations of one kind in a module and, transitively, in its libraries."""
    waiting: list[Mapping[str, Any]] = [names]
    seen: set[str] = set()
    while waiting:
        for each in waiting.pop().values():
            if isinstance(each, kind):
                yield each
            elif isinstance(each, ModuleType) and _is_new_library(each, seen):
                seen.add(each.__name__)
                waiting.append(vars(each))


def _is_new_library(module: ModuleType, seen: Set[str]) -> bool:
    return module.__name__.startswith(_NAME) and module.__name__ not in seen
