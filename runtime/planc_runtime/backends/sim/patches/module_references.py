"""Index of the module globals that refer to patched functions, as after `from time import sleep`.

A project with its dependencies has thousands of modules, and searching them all takes longer than a
small simulation. A module is therefore searched again only when its number of globals changes.
"""

import sys
from collections.abc import Collection, Mapping
from types import LazyImportType
from typing import Any, NamedTuple

from planc_runtime.backends.sim.processes.package_sharing_policy import (
    is_always_shared,
    is_installed,
)

_SIM_PACKAGE = "planc_runtime.backends.sim"


class _Searched(NamedTuple):
    namespace_id: int
    size: int
    keys: tuple[str, ...]
    """The globals that refer to a patched function, or may come to."""
    is_library: bool


class ModuleReferences:
    """The references to one set of functions."""

    def __init__(self) -> None:
        self._modules: dict[str, _Searched] = {}

    def exchange(self, replacements: Mapping[int, Any], *, rechecks_user_code: bool) -> None:
        """Replace each global whose id is among the keys."""
        ids, unknown = set(replacements), _Searched(0, 0, (), False)
        for name, module in sys.modules.copy().items():
            namespace = getattr(module, "__dict__", None)
            if namespace is None:
                continue
            namespace_id, size, keys, is_library = self._modules.get(name, unknown)
            is_outdated = size != len(namespace) or namespace_id != id(namespace)
            if rechecks_user_code and not (is_library or is_outdated):
                is_outdated = not ids.isdisjoint(map(id, namespace.values()))
            if is_outdated:
                self._modules[name] = self._search(name, namespace, ids)
                keys = self._modules[name].keys
            for key in keys:
                if (found := id(namespace.get(key))) in ids:
                    namespace[key] = replacements[found]

    def _search(self, name: str, namespace: dict[str, Any], ids: Collection[int]) -> _Searched:
        is_library = name != "__main__" and (
            is_always_shared(name.partition(".")[0]) or is_installed(str(namespace.get("__file__")))
        )
        # The simulator keeps the real functions.
        searched = {} if name.startswith(_SIM_PACKAGE) else namespace.copy()
        keys = tuple(
            key
            for key, value in searched.items()
            if id(value) in ids or (_is_placeholder(value) and key != "__doc__")
        )
        return _Searched(id(namespace), len(namespace), keys, is_library)


def _is_placeholder(value: object) -> bool:
    """Return whether a later import may fill a global, which leaves the number of globals alone."""
    return value is None or type(value) is LazyImportType
