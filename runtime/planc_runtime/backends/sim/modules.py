"""What an interpreter holds once, and each process must have for itself.

A program's modules are its memory: each incarnation of a node imports them afresh, those of the
folders of `Launch.path` and those of installed packages (which of these are shared: `installed`).
They stand in `sys.modules` only while their process runs (that is where pickle, dataclasses and
typing look), so that replicas of one service have stores of their own. Environment variables are
exchanged in the same way.

Most turns are planc's own, between two of nodes: it looks at no modules but by an import. So those
of the last node stay until planc imports something or another node runs.
"""

from __future__ import annotations

import builtins
import importlib.machinery
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from importlib.abc import MetaPathFinder
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any

from planc_runtime.backends.sim import ordered
from planc_runtime.backends.sim.compiled import COMPILED
from planc_runtime.backends.sim.installed import (
    PLANC,
    in_c,
    is_installed,
    outlives_forks,
    stays_shared,
)
from planc_runtime.backends.sim.process import current

_SHARED = (
    "planc: parts of the installed package {} are written in C: on sim all nodes share it, and what"
    " it keeps in its modules outlives a crash\n"
)


_kinds: dict[frozenset[str], frozenset[str]] = {}


class PrivateState:
    """What one process has imported for itself, and its environment variables."""

    def __init__(self, folders: tuple[Path, ...], environment: Mapping[str, str]) -> None:
        self.folders = [str(folder) for folder in folders]
        self.names: set[str] = set()
        """Of its modules."""
        self.modules: dict[str, ModuleType] = {}
        self.kind: object = None
        """The same for all processes that have modules of the same names."""
        self.imported = False
        """Whether something was imported that is not yet in `modules`."""
        self.environment: dict[Any, Any] = {
            **_variables(),
            **{os.fsencode(name): os.fsencode(value) for name, value in environment.items()},
        }
        self._lie_there = {name for folder in self.folders for name in _names_in(folder)}
        self._owned: dict[str, bool] = {}
        self._in_the_way: tuple[int, list[str]] = (0, [])

    def in_the_way(self) -> list[str]:
        """Name the common modules that this process must not see, as it has or gets its own."""
        if self._in_the_way[0] != len(sys.modules):
            names = [name for name in sys.modules if self._owns(name.partition(".")[0])]
            self._in_the_way = len(sys.modules), names
        return self._in_the_way[1]

    def _owns(self, top: str) -> bool:
        if top not in self._owned:
            there = f"{top}.py" in self._lie_there or top in self._lie_there
            self._owned[top] = (there and self.find(top) is not None) or _is_private(top)
        return self._owned[top]

    def find(self, name: str) -> importlib.machinery.ModuleSpec | None:
        """Where a top-level module lies in the folders; None when it is not theirs."""
        if name in PLANC or name in sys.builtin_module_names:
            return None
        spec = importlib.machinery.PathFinder.find_spec(name, self.folders)
        if spec is not None and _is_namespace(spec):
            # As on any import path, a mere folder yields to a real package found later on.
            installed = importlib.machinery.PathFinder.find_spec(name)
            if installed is not None and not _is_namespace(installed):
                return None
        return spec

    def collect(self) -> None:
        """Take note of what is in `sys.modules` under its names, while it is switched in."""
        self.imported = False
        self.modules = {name: sys.modules[name] for name in self.names if name in sys.modules}
        names = frozenset(self.modules)
        self.kind = _kinds.setdefault(names, names)


class ModuleSwitch(MetaPathFinder):
    """Keeps `sys.modules` that of the process which runs. Installed first on `sys.meta_path`."""

    def __init__(self) -> None:
        self._in: PrivateState | None = None
        self._hidden: dict[str, ModuleType] = {}
        """Common modules that stand in the way of a node's."""
        self._environment = _variables()
        self.hosts_authors = False
        """Whether Python of the plan's author runs among the test's own modules."""
        self._left = False
        """Whether planc runs while those of a node are still there."""

    def host_authors(self) -> None:
        """Keep to the test's own modules whenever planc runs, from now on."""
        self.hosts_authors = True
        if self._left:
            self.switch(None)

    def leave(self) -> None:
        """Let planc run, and exchange modules only if it imports something."""
        if self.hosts_authors:
            self.switch(None)
        elif self._in is not None and not self._left:
            self._left = True
            _set_variables(self._environment)
            builtins.__import__ = self._import

    def _import(self, *args: Any, **keywords: Any) -> ModuleType:
        self.switch(None)
        return builtins.__import__(*args, **keywords)

    def switch(self, space: PrivateState | None) -> None:
        """Show the modules of a process; None is the test's own."""
        before = self._in
        if self._left:
            self._left = False
            builtins.__import__ = _usual_import
        elif space is before:
            return
        _set_variables(self._environment if space is None else space.environment)
        if space is before:
            return
        if before is not None:
            if before.imported:
                before.collect()
            if space is not None and space.kind is before.kind is not None:
                # Replicas of one service: each name just changes its module.
                sys.modules.update(space.modules)
                self._in = space
                return
            for name in before.modules:
                sys.modules.pop(name, None)
            if self._hidden:
                sys.modules.update(self._hidden)
                self._hidden = {}
        self._in = space
        if space is not None:
            take = sys.modules.pop
            self._hidden = {name: take(name) for name in space.in_the_way() if name in sys.modules}
            sys.modules.update(space.modules)

    @contextmanager
    def acting_as(self, space: PrivateState | None) -> Iterator[None]:
        """Import as a process outside of its turn."""
        before = self._in
        self.switch(space)
        try:
            yield
        finally:
            self.switch(before)

    # --- MetaPathFinder -----------------------------------------------------------------------

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> importlib.machinery.ModuleSpec | None:
        space = self._in
        top = name.partition(".")[0]
        process = current()
        if space is None or process is None:
            return None
        if path is not None:
            if top in space.names:
                return self._own(space, name, importlib.machinery.PathFinder.find_spec(name, path))
            return None if top in sys.stdlib_module_names else self._common(space, name, path)
        if (spec := space.find(name)) is not None:
            return self._own(space, name, spec)
        if top in sys.stdlib_module_names:
            return None
        if stays_shared(top):
            return self._common(space, name, path)
        spec = self._elsewhere(name, path)
        if spec is not None and in_c(spec):
            process.say(_SHARED.format(name))
            return self._common(space, name, path)
        return self._own(space, name, spec)

    def _own(
        self, space: PrivateState, name: str, spec: importlib.machinery.ModuleSpec | None
    ) -> importlib.machinery.ModuleSpec | None:
        """Let a process have a module for itself."""
        if spec is not None:
            space.names.add(name)
            space.imported = True
            if type(spec.loader) is importlib.machinery.SourceFileLoader:
                kind = CachingLoader if is_installed(spec.loader.path) else OrderingLoader
                spec.loader = kind(spec.loader.name, spec.loader.path)
        return spec

    def _common(
        self, space: PrivateState, name: str, path: Sequence[str] | None
    ) -> importlib.machinery.ModuleSpec | None:
        """Import a module that all share with what all share, whoever is the first to want it."""
        spec = self._elsewhere(name, path)
        if spec is None or spec.loader is None or isinstance(spec.loader, type):
            return spec
        loader: Any = spec.loader
        if outlives_forks(name.partition(".")[0]) and is_installed(spec.origin or ""):
            COMPILED.want(name)

        def among_all(real: Any) -> Any:
            def call(argument: Any) -> Any:
                with self.acting_as(None):
                    made = real(argument)
                # What was half imported when this began may fail yet.
                space.imported = True
                return made

            return call

        loader.create_module = among_all(loader.create_module)
        loader.exec_module = among_all(loader.exec_module)
        return spec

    def _elsewhere(
        self, name: str, path: Sequence[str] | None
    ) -> importlib.machinery.ModuleSpec | None:
        """Ask all other finders."""
        for finder in sys.meta_path:
            if finder is not self and (spec := finder.find_spec(name, path)) is not None:
                return spec
        return None


class CachingLoader(importlib.machinery.SourceFileLoader):
    """Reads or compiles a source once for all incarnations that execute it."""

    def get_code(self, fullname: str) -> CodeType | None:
        stat = os.stat(self.path)
        key = (type(self).__name__, self.path, stat.st_mtime_ns, stat.st_ctime_ns, stat.st_size)
        return COMPILED.code(key, lambda: self.compiled(fullname))

    def compiled(self, fullname: str) -> CodeType | None:
        return super().get_code(fullname)


class OrderingLoader(CachingLoader):
    """Compiles what is worked on with ordered sets."""

    def compiled(self, fullname: str) -> CodeType | None:
        code: CodeType = ordered.compile_ordered(self.get_data(self.path), self.path)
        return code

    def exec_module(self, module: ModuleType) -> None:
        vars(module).update(ordered.GLOBALS)
        super().exec_module(module)


def _variables() -> dict[Any, Any]:
    return os.environ._data  # type: ignore[attr-defined, no-any-return]


def _set_variables(variables: dict[Any, Any]) -> None:
    """Exchange what `os.environ` shows; the object itself is held by many."""
    os.environ._data = variables  # type: ignore[attr-defined]


def _is_namespace(spec: importlib.machinery.ModuleSpec) -> bool:
    return spec.origin is None


def _is_private(top: str) -> bool:
    """Say whether nodes have a package of their own that somebody else has imported already."""
    spec = getattr(sys.modules.get(top), "__spec__", None)
    return spec is not None and not (stays_shared(top) or in_c(spec))


_usual_import = builtins.__import__
_listdir = os.listdir


def _names_in(folder: str) -> list[str]:
    """List a folder of the author's: to ask there for each module that there is takes too long."""
    try:
        return _listdir(folder)
    except OSError:
        return []


def resolve(entry: str) -> Any:
    """Import what `package.module:callable` names.

    Raises ModuleNotFoundError for a missing module and AttributeError for a missing callable.
    """
    module, _, name = entry.partition(":")
    found: Any = importlib.import_module(module)
    for part in name.split("."):
        found = getattr(found, part)
    if not callable(found):
        raise AttributeError(f"{entry!r} is not callable")
    return found
