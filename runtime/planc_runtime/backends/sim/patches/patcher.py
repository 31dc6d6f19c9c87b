"""Monkey-patching helper that replaces and restores functions wherever they are referenced."""

import ctypes
import functools
import gc
import os
import sys
from collections import defaultdict
from collections.abc import Callable
from contextlib import ExitStack
from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import BuiltinFunctionType
from typing import Any

from planc_runtime.backends.sim.halt_errors import ProcessGone
from planc_runtime.backends.sim.patches.module_references import ModuleReferences
from planc_runtime.backends.sim.processes.current_process import PROCESS

_REFERENCES: dict[frozenset[int], ModuleReferences] = defaultdict(ModuleReferences)
"""The index for each set of patched functions."""


class Patches:
    """The active patches. `close` undoes them in reverse order."""

    def __init__(self) -> None:
        self._undo = ExitStack()
        self._imports = _ImportWatch()
        self._replaced: dict[int, tuple[Any, Any]] = {}
        """Maps the id of an original to (original, replacement), for references in other
        modules.
        """

    def set(self, holder: Any, name: str, value: Any) -> None:
        """Replace an attribute of a module or class."""
        original = vars(holder)[name]
        setattr(holder, name, value)
        self._undo.callback(setattr, holder, name, original)

    def add(self, type_: type, name: str, value: Callable[..., Any]) -> None:
        """Override a method that a class only inherits."""
        setattr(type_, name, value)
        self._undo.callback(delattr, type_, name)

    def held(self, type_: type, name: str, value: Callable[..., Any]) -> None:
        """Replace a function that a class stores as an attribute."""
        self.set(type_, name, staticmethod(value))

    def function(self, module: Any, name: str, value: Callable[..., Any]) -> None:
        """Replace a function, also in modules that did `from module import name`."""
        original = vars(module).get(name)
        if original is not None:
            functools.update_wrapper(value, original)
            if isinstance(original, (BuiltinFunctionType, type)):
                value = _Unbound(value)
            self._replaced[id(original)] = (original, value)
            self.set(module, name, value)
            # `shutil.copystat` asks this set whether it may call a function for a link.
            if original in os.supports_follow_symlinks:
                os.supports_follow_symlinks.add(value)
                self._undo.callback(os.supports_follow_symlinks.discard, value)

    def defaults(self, function: Any) -> None:
        """Replace the patched functions among the default arguments of a function."""
        before = function.__defaults__
        self._undo.callback(setattr, function, "__defaults__", before)
        function.__defaults__ = tuple(self._replaced.get(id(e), (e, e))[1] for e in before)

    def method_of_type(self, type_: type, name: str, value: Any) -> None:
        """Replace a method of a C type, which does not allow `setattr`."""
        namespace = gc.get_referents(type_.__dict__)[0]

        def put(method: Any) -> None:
            namespace[name] = method
            ctypes.pythonapi.PyType_Modified(ctypes.py_object(type_))

        self._undo.callback(put, namespace[name])
        put(value)

    def undo(self, callback: Callable[..., object], *args: Any) -> None:
        self._undo.callback(callback, *args)

    def when_imported(self, name: str, patch: Callable[[Any], None]) -> None:
        """Patch a module now if it is loaded, and whenever a process imports its own copy."""
        if name in sys.modules:
            patch(sys.modules[name])
        if not self._imports.patches:
            sys.meta_path.insert(0, self._imports)
            self._undo.callback(sys.meta_path.remove, self._imports)
        self._imports.patches[name] = patch

    def update_references(self) -> None:
        """Replace the references to patched functions in all other modules."""
        replacements = {key: new for key, (_, new) in self._replaced.items()}
        # Between two simulations, a fixture may have assigned any global of the user's code.
        self._references().exchange(replacements, rechecks_user_code=True)

    def close(self) -> None:
        self._undo.close()
        originals = {id(new): old for old, new in self._replaced.values()}
        self._references().exchange(originals, rechecks_user_code=False)

    def _references(self) -> ModuleReferences:
        return _REFERENCES[frozenset(self._replaced)]


class _Unbound(staticmethod):  # type: ignore[type-arg]
    """A function that, like a built-in one, does not become a method when a class stores it."""

    def __reduce__(self) -> str:
        # Functions are copied and pickled by name.
        return str(self.__func__.__name__)


class _WatchedLoader(SourceFileLoader):
    """A distinct type, which the isolation of modules does not replace with its caching loader."""


class _ImportWatch(MetaPathFinder):
    """Import hook that runs a callback after a module has been executed."""

    def __init__(self) -> None:
        self.patches: dict[str, Callable[[Any], None]] = {}

    def find_spec(self, name: str, path: Any, target: Any = None) -> ModuleSpec | None:
        if name not in self.patches:
            return None
        spec = PathFinder.find_spec(name, path)
        if spec is None or spec.loader is None:
            return None
        if type(spec.loader) is SourceFileLoader:
            spec.loader = _WatchedLoader(name, spec.loader.path)
        execute = spec.loader.exec_module

        def execute_and_tell(module: Any) -> None:
            execute(module)
            self.patches[name](module)

        spec.loader.exec_module = execute_and_tell  # type: ignore[method-assign]
        return spec


def per_process(
    real: Callable[..., Any], simulated: Callable[..., Any], *, nodes_only: bool = False
) -> Callable[..., Any]:
    """Return a function that calls `simulated(process, ...)` in simulated code and `real`
    elsewhere.

    A `nodes_only` function has effects outside the node, so it raises ProcessGone for a dead node.
    """

    def answer(*args: Any, **keywords: Any) -> Any:
        process = PROCESS.get()
        if process is None:
            return real(*args, **keywords)
        return simulated(process, *args, **keywords)

    def answer_node(*args: Any, **keywords: Any) -> Any:
        process = PROCESS.get()
        if process is None or not process.is_node:
            return real(*args, **keywords)
        if process.dead:
            raise ProcessGone
        return simulated(process, *args, **keywords)

    return answer_node if nodes_only else answer
