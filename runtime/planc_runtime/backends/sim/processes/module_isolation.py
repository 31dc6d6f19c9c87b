"""Import machinery that gives each simulated process its own Python modules and environment
variables.

Modules hold a program's state, so each incarnation of a node imports its own copies, both from the
folders of `Launch.path` and from installed packages (`package_sharing_policy` lists the
exceptions). They are in `sys.modules`, where pickle, dataclasses and typing look for them, only
while their process runs. Environment variables are swapped in the same way.

Most callbacks belong to planc, which uses `sys.modules` only when it imports something. The last
node's modules therefore stay in place until planc imports or another node runs.
"""

import builtins
import importlib.machinery
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cache
from importlib.abc import MetaPathFinder
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

from planc_runtime.backends.sim.processes import ordered_sets
from planc_runtime.backends.sim.processes.code_cache import CODE_CACHE
from planc_runtime.backends.sim.processes.current_process import current
from planc_runtime.backends.sim.processes.owned_finalizers import own_destructors
from planc_runtime.backends.sim.processes.package_sharing_policy import (
    ALWAYS_SHARED,
    PLANC,
    has_c_extension,
    is_always_shared,
    is_fork_safe,
    is_installed,
)

_SHARED = (
    "planc: parts of the installed package {} are written in C, so on sim all nodes share it and "
    "its module state survives a crash\n"
)


_kinds: dict[frozenset[str], frozenset[str]] = {}


class PrivateState:
    """The private modules and environment variables of one process."""

    def __init__(self, folders: tuple[Path, ...], environment: Mapping[str, str]) -> None:
        self.folders = [str(folder) for folder in folders]
        self.names: set[str] = set()
        """The names of its private modules."""
        self.modules: dict[str, ModuleType] = {}
        self.reported: set[str] = set()
        """The shared packages that its log already names."""
        self.kind: object = None
        """An interned key that is identical for processes with the same module names."""
        self.imported = False
        """True if something was imported that is not yet in `modules`."""
        self.environment: dict[Any, Any] = {
            **_variables(),
            **{os.fsencode(name): os.fsencode(value) for name, value in environment.items()},
        }
        self._folder_modules = {
            name.removesuffix(".py") for folder in self.folders for name in _names_in(folder)
        }
        self._owned: dict[str, bool] = {}
        self._shadowed: tuple[int, list[str]] = (0, [])

    def shadowed_modules(self) -> list[str]:
        """Return the loaded modules that must be hidden because this process needs its own
        copies.
        """
        if self._shadowed[0] != len(sys.modules):
            # Another thread may import a module meanwhile.
            loaded = list(sys.modules)
            tops = set(map(_top_level, loaded))
            owned = set(filter(self._owns, (tops - ALWAYS_SHARED) | (tops & self._folder_modules)))
            names = [name for name in loaded if _top_level(name) in owned] if owned else []
            self._shadowed = len(loaded), names
        return self._shadowed[1]

    def _owns(self, top: str) -> bool:
        if top not in self._owned:
            exists = top in self._folder_modules
            self._owned[top] = (exists and self.find(top) is not None) or _is_private(top)
        return self._owned[top]

    def find(self, name: str) -> importlib.machinery.ModuleSpec | None:
        """Find a top-level module in the process's folders. Returns None if it is not there."""
        if name in PLANC or name in sys.builtin_module_names:
            return None
        spec = importlib.machinery.PathFinder.find_spec(name, self.folders)
        if spec is not None and _is_namespace(spec):
            # As on any import path, a regular package takes precedence over a namespace package.
            installed = importlib.machinery.PathFinder.find_spec(name)
            if installed is not None and not _is_namespace(installed):
                return None
        return spec

    def collect(self) -> None:
        """Copy the process's modules from `sys.modules`. The process must be switched in."""
        self.imported = False
        self.modules = {name: sys.modules[name] for name in self.names if name in sys.modules}
        names = frozenset(self.modules)
        self.kind = _kinds.setdefault(names, names)


class ModuleSwitch(MetaPathFinder):
    """Swaps `sys.modules` to match the running process. It must be first on `sys.meta_path`."""

    def __init__(self) -> None:
        self._in: PrivateState | None = None
        self._hidden: dict[str, ModuleType] = {}
        """Shared modules that are hidden because a node has its own copies."""
        self._environment = _variables()
        self.runs_user_code = False
        """True if user code runs in the test's process and therefore needs the test's modules."""
        self._left = False
        """True while planc runs with a node's modules still switched in."""

    def enable_user_code(self) -> None:
        """Switch to the test's modules whenever planc runs, from now on."""
        self.runs_user_code = True
        if self._left:
            self.switch(None)

    def leave(self) -> None:
        """Switch to planc lazily: modules are swapped only if it imports something."""
        if self.runs_user_code:
            self.switch(None)
        elif self._in is not None and not self._left:
            self._left = True
            os.environ._data = self._environment  # type: ignore[attr-defined]
            builtins.__import__ = self._import

    def _import(self, *args: Any, **keywords: Any) -> ModuleType:
        self.switch(None)
        return builtins.__import__(*args, **keywords)

    def switch(self, private_state: PrivateState | None) -> None:
        """Switch in the modules of a process. None selects the test's own."""
        before = self._in
        if self._left:
            self._left = False
            builtins.__import__ = _usual_import
        elif private_state is before:
            return
        # Other modules hold references to `os.environ`, so only its contents can be replaced.
        variables = self._environment if private_state is None else private_state.environment
        os.environ._data = variables  # type: ignore[attr-defined]
        if private_state is before:
            return
        if before is not None:
            if before.imported:
                before.collect()
            if private_state is not None and private_state.kind is before.kind is not None:
                # Replicas of one service have the same module names, so an update is enough.
                sys.modules.update(private_state.modules)
                self._in = private_state
                return
            for name in before.modules:
                sys.modules.pop(name, None)
            if self._hidden:
                sys.modules.update(self._hidden)
                self._hidden = {}
        self._in = private_state
        if private_state is not None:
            take = sys.modules.pop
            self._hidden = {
                name: take(name) for name in private_state.shadowed_modules() if name in sys.modules
            }
            sys.modules.update(private_state.modules)

    @contextmanager
    def acting_as(self, private_state: PrivateState | None) -> Iterator[None]:
        """Temporarily switch in a process's modules outside of its callbacks."""
        before = self._in
        self.switch(private_state)
        try:
            yield
        finally:
            self.switch(before)

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> importlib.machinery.ModuleSpec | None:
        private_state = self._in
        top = name.partition(".")[0]
        process = current()
        if private_state is None or process is None:
            return None
        if path is not None:
            if top in private_state.names:
                return self._own(
                    private_state, name, importlib.machinery.PathFinder.find_spec(name, path)
                )
            return (
                None if top in sys.stdlib_module_names else self._common(private_state, name, path)
            )
        if (spec := private_state.find(name)) is not None:
            return self._own(private_state, name, spec)
        if top in sys.stdlib_module_names:
            return None
        if is_always_shared(top):
            return self._common(private_state, name, path)
        spec = self._find_with_others(name, path)
        if spec is not None and has_c_extension(spec):
            # A program may look for a package before it imports it.
            if name not in private_state.reported:
                private_state.reported.add(name)
                process.log_text(_SHARED.format(name))
            return self._common(private_state, name, path)
        return self._own(private_state, name, spec)

    def _own(
        self, private_state: PrivateState, name: str, spec: importlib.machinery.ModuleSpec | None
    ) -> importlib.machinery.ModuleSpec | None:
        """Register a module as private to a process."""
        if spec is not None:
            private_state.names.add(name)
            private_state.imported = True
            if type(spec.loader) is importlib.machinery.SourceFileLoader:
                kind = CachingLoader if is_installed(spec.loader.path) else OrderingLoader
                spec.loader = kind(spec.loader.name, spec.loader.path)
        return spec

    def _common(
        self, private_state: PrivateState, name: str, path: Sequence[str] | None
    ) -> importlib.machinery.ModuleSpec | None:
        """Load a shared module against the shared modules, whichever process imports it first."""
        spec = self._find_with_others(name, path)
        if spec is None or spec.loader is None or isinstance(spec.loader, type):
            return spec
        loader: Any = spec.loader
        if is_fork_safe(name.partition(".")[0]) and is_installed(spec.origin or ""):
            CODE_CACHE.want(name)

        def among_all(real: Any) -> Any:
            def call(argument: Any) -> Any:
                with self.acting_as(None):
                    result = real(argument)
                # A private import that was in progress when this one began may still fail.
                private_state.imported = True
                return result

            return call

        loader.create_module = among_all(loader.create_module)
        loader.exec_module = among_all(loader.exec_module)
        return spec

    def _find_with_others(
        self, name: str, path: Sequence[str] | None
    ) -> importlib.machinery.ModuleSpec | None:
        """Find a module with the other finders on `sys.meta_path`."""
        for finder in sys.meta_path:
            if finder is not self and (spec := finder.find_spec(name, path)) is not None:
                return spec
        return None


class CachingLoader(importlib.machinery.SourceFileLoader):
    """Loader that reads or compiles a source file once for all incarnations."""

    def get_code(self, fullname: str) -> CodeType | None:
        stat = os.stat(self.path)
        key = (type(self).__name__, self.path, stat.st_mtime_ns, stat.st_ctime_ns, stat.st_size)
        return CODE_CACHE.code(key, lambda: self.compiled(fullname))

    def compiled(self, fullname: str) -> CodeType | None:
        return super().get_code(fullname)

    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        own_destructors(module)


class OrderingLoader(CachingLoader):
    """Loader for the user's own modules, which are compiled to use ordered sets."""

    def compiled(self, fullname: str) -> CodeType | None:
        code: CodeType = ordered_sets.compile_ordered(self.get_data(self.path), self.path)
        return code

    def exec_module(self, module: ModuleType) -> None:
        vars(module).update(ordered_sets.GLOBALS)
        super().exec_module(module)


def _variables() -> dict[Any, Any]:
    return os.environ._data  # type: ignore[attr-defined, no-any-return]


@cache
def _top_level(module: str) -> str:
    return module.partition(".")[0]


def _is_namespace(spec: importlib.machinery.ModuleSpec) -> bool:
    return spec.origin is None


def _is_private(top: str) -> bool:
    """Return whether an already imported package must be imported again for each node."""
    spec = getattr(sys.modules.get(top), "__spec__", None)
    return spec is not None and not (is_always_shared(top) or has_c_extension(spec))


_usual_import = builtins.__import__
_listdir = os.listdir


def _names_in(folder: str) -> list[str]:
    """List a folder once, because probing it for every loaded module is too slow."""
    try:
        return _listdir(folder)
    except OSError:
        return []


def resolve(entry: str) -> Any:
    """Import the callable that `package.module:callable` names.

    Raises ModuleNotFoundError for a missing module and AttributeError for a missing callable.
    """
    module, _, name = entry.partition(":")
    found: Any = importlib.import_module(module)
    for part in name.split("."):
        found = getattr(found, part)
    if not callable(found):
        raise AttributeError(f"{entry!r} is not callable")
    return found
