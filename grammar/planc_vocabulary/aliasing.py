"""Import hook that keeps the former names of public modules, classes and attributes working.

Each package lists its former names in its `aliases` module. The hook applies them when a module is
imported, so the source uses only current names and the type checker rejects a former one.
"""

from __future__ import annotations

import sys
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder

# Every command imports this module, and `typing` or `functools` would cost it milliseconds.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence
    from types import ModuleType
    from typing import Any

    Renames = Mapping[str, str]


class AliasFinder:
    """Finder and loader for the aliases of one package. Every table maps former to current names.

    `modules` has dotted names, and a package's entry covers its modules. `names` has top-level
    names by current module; a name that moved is written `module:name`. `members` has attributes
    and keyword parameters by current module, and then by class, function or `Class.method`.
    """

    def __init__(
        self,
        modules: Renames,
        names: Mapping[str, Renames],
        members: Mapping[str, Mapping[str, Renames]],
    ) -> None:
        self.modules = modules
        self.names = names
        self.members = members
        self._former_packages = tuple(f"{each}." for each in modules)

    def install(self) -> None:
        # The finder must come first, or a leftover `__pycache__` folder would be imported as a
        # former package.
        sys.meta_path.insert(0, self)
        for name in {*self.names, *self.members} & sys.modules.keys():
            self._add_aliases(sys.modules[name])

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        # Every import of the process comes here first.
        if name in self.modules or name.startswith(self._former_packages):
            return ModuleSpec(name, self)  # type: ignore[arg-type]
        if name not in self.names and name not in self.members:
            return None
        spec = PathFinder.find_spec(name, path, target)
        if spec is not None and spec.loader is not None:
            execute = spec.loader.exec_module

            def execute_with_aliases(module: ModuleType) -> None:
                execute(module)
                self._add_aliases(module)

            spec.loader.exec_module = execute_with_aliases  # type: ignore[method-assign]
        return spec

    def create_module(self, spec: ModuleSpec) -> None:
        """Use the default module object, which `exec_module` replaces."""

    def exec_module(self, module: ModuleType) -> None:
        """Make the former name refer to the current module itself, so that patches reach it."""
        sys.modules[module.__name__] = import_module(self._current_module(module.__name__))

    def _current_module(self, name: str) -> str:
        if name in self.modules:
            return self.modules[name]
        package, dot, leaf = name.rpartition(".")
        return self._current_module(package) + dot + leaf if package else name

    def _add_aliases(self, module: ModuleType) -> None:
        for path, renames in self.members.get(module.__name__, {}).items():
            _alias_members(module, path, renames)
        names = self.names.get(module.__name__, {})
        fallback = vars(module).get("__getattr__")

        def lookup(name: str) -> Any:
            if name in names:
                module_name, _, current = names[name].rpartition(":")
                return getattr(import_module(module_name) if module_name else module, current)
            if fallback is not None:
                return fallback(name)
            raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")

        vars(module)["__getattr__"] = lookup


def _alias_members(module: ModuleType, path: str, renames: Renames) -> None:
    outer, _, name = path.rpartition(".")
    owner = getattr(module, outer) if outer else module
    value: Any = getattr(owner, name)
    if not isinstance(value, type):
        setattr(owner, name, _accepting(value, renames))
        return
    for former, current in renames.items():
        setattr(value, former, _Forward(current))
    value.__init__ = _accepting(value.__init__, renames)  # type: ignore[misc]


class _Forward:
    """Descriptor that reads and writes another attribute of the instance or class."""

    def __init__(self, name: str) -> None:
        self.name = name

    def __get__(self, instance: object, owner: type) -> Any:
        return getattr(owner, self.name, self) if instance is None else getattr(instance, self.name)

    def __set__(self, instance: object, value: object) -> None:
        setattr(instance, self.name, value)


def _accepting(function: Callable[..., Any], renames: Renames) -> Callable[..., Any]:
    """Return a function that also accepts the former names of keyword parameters."""

    def wrapper(*args: Any, **keywords: Any) -> Any:
        if not keywords:
            return function(*args)
        return function(*args, **{renames.get(key, key): each for key, each in keywords.items()})

    vars(wrapper).update(__wrapped__=function, former_keywords=tuple(renames))
    return wrapper
