"""Loader for the user's Python functions and client classes, named as `module:name`."""

import importlib
import inspect
import sys
from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from types import ModuleType
from typing import Any
from weakref import WeakValueDictionary
lazy from unittest import SkipTest

from planc_host.git_exclusion import exclude_bytecode
from planc_host.program_lookup import import_advice, install_module
from planc_runtime.errors import CannotRun, NotInstalled, PlancError, UserCodeFailed
lazy from planc_runtime.clients.user_exception_formatting import (
    describe_exception,
    user_code_location,
)

_modules: WeakValueDictionary[tuple[str, tuple[Path, ...]], ModuleType] = WeakValueDictionary()
"""Cache of modules by name and search path. A status function is called twenty times a second."""


def load_reference(reference: str, folders: Sequence[Path]) -> Any:
    """Return the object that `package.module:callable` names, searching `folders` first.

    Raises CannotRun if the module or the name does not exist, or if the import fails.
    """
    module_name, _, name = reference.partition(":")
    key = (module_name, tuple(folders))
    module = _modules.get(key)
    if module is None or sys.modules.get(module_name) is not module:
        module = _modules[key] = _import(module_name, [folder.resolve() for folder in folders])
    found: Any = module
    for part in name.split("."):
        found = getattr(found, part, None)
    if found is None:
        raise CannotRun(f"the module {module_name!r} has no {name!r}", help=f"wanted: {reference}")
    return found


def load_client(reference: str, folders: Sequence[Path], operations: Collection[str]) -> Any:
    """Return a client class. Also raises CannotRun if the class lacks an operation."""
    factory = load_reference(reference, folders)
    # The methods of a factory function, or of a class with __getattr__, cannot be checked.
    is_plain_class = isinstance(factory, type) and not hasattr(factory, "__getattr__")
    missing = [name for name in operations if not callable(getattr(factory, name, None))]
    if is_plain_class and missing:
        raise CannotRun(
            f"the client {reference} has no method {missing[0]!r}",
            help="each operation that the plan declares must be a method of the class",
        )
    return factory


async def call_function(reference: str, arguments: Sequence[Any], folders: Sequence[Path]) -> Any:
    """Call a user function, which may be async. An exception that it raises fails the step."""
    return await awaited(reference, load_reference(reference, folders), arguments)


async def awaited(
    reference: str, function: Callable[..., Any], arguments: Sequence[Any] = ()
) -> Any:
    """Call a function in the event loop, await its result, and translate its exceptions."""
    try:
        result = function(*arguments)
        return await result if inspect.isawaitable(result) else result
    except Exception as error:
        raise error_for(reference, error) from error


def error_for(reference: str, error: Exception) -> PlancError:
    """Translate an exception of a user function into the error that the scenario reports."""
    if isinstance(error, SkipTest):
        return NotInstalled(str(error), help="")
    if isinstance(error, AssertionError):
        where = user_code_location(error)
        message = f"{error or 'an assertion failed'}" + (f" ({where})" if where else "")
        return UserCodeFailed(f"python {reference}: {message}", reference)
    message = f"python {reference} raised {describe_exception(error)}"
    return UserCodeFailed(message, reference, type(error).__name__)


def _import(name: str, folders: Sequence[Path]) -> ModuleType:
    """Import a module, searching the plan's folders first.

    Two plans may each have a module of the same name, so a module of another plan is unloaded
    first.
    """
    paths = [str(folder) for folder in folders]
    top = name.partition(".")[0]
    loaded = sys.modules.get(top)
    if loaded is not None and _belongs_elsewhere(loaded, top, folders):
        for loaded_name in [k for k in sys.modules if k == top or k.startswith(f"{top}.")]:
            del sys.modules[loaded_name]
        importlib.invalidate_caches()
    exclude_bytecode()
    sys.path[:0] = paths
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as missing:
        advice = import_advice(missing.name, Path.cwd()) if missing.name else ""
        if missing.name is not None and f"{name}.".startswith(f"{missing.name}."):
            where = ", ".join(paths)
            raise CannotRun(
                f"there is no module {name!r}", help=advice or f"the search path was {where}"
            ) from None
        fix = f"is it installed? `{install_module(missing.name)}`" if missing.name else ""
        # The message has the advice already.
        raise CannotRun(_import_failure(name, missing), help="" if advice else fix) from missing
    except (Exception, SystemExit) as error:
        raise CannotRun(_import_failure(name, error)) from error
    finally:
        for path in paths:
            sys.path.remove(path)


def _import_failure(name: str, error: BaseException) -> str:
    return f"the module {name!r} cannot be imported: {describe_exception(error)}"


def _belongs_elsewhere(module: ModuleType, top: str, folders: Sequence[Path]) -> bool:
    """Return whether a folder of the plan has this module and a different one is loaded."""
    candidates = [f / f"{top}.py" for f in folders] + [f / top / "__init__.py" for f in folders]
    plan_file = next((path for path in candidates if path.is_file()), None)
    file = getattr(module, "__file__", None)
    return plan_file is not None and (file is None or Path(file).resolve() != plan_file)
