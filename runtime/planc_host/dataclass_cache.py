"""Bytecode cache for the methods that `dataclass` generates for planc's own classes.

`dataclass` compiles those methods at each import, which is a third of the time that a session needs
to load planc. The cache lies next to the bytecode of this module, and is trusted and written as
that is. An entry is found by its whole source text, so it is never stale.
"""

import atexit
import dataclasses
import marshal
import sys
from contextlib import suppress
from importlib.util import cache_from_source
from typing import Any

from planc_host import OWN_PACKAGES
lazy from planc_host.atomic_files import write_bytes_atomically


class DataclassCache:
    """The compiled methods by their source text, with the file that stores them."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._stored = self._read()
        self._compiled: dict[str, bytes] = {}

    def execute(self, text: str, module: dict[str, Any], names: dict[str, Any]) -> None:
        """Do what `exec` does."""
        if module.get("__name__", "").partition(".")[0] not in OWN_PACKAGES:
            exec(text, module, names)
        elif text in self._stored:
            exec(marshal.loads(self._stored[text]), module, names)
        else:
            code = compile(text, "<string>", "exec")
            self._compiled[text] = marshal.dumps(code)
            exec(code, module, names)

    def save(self) -> None:
        """Add what this process had to compile, unless another one has done so meanwhile."""
        if not self._compiled or sys.dont_write_bytecode:
            return
        stored = self._read()
        if self._compiled.keys() - stored.keys():
            # In a read-only installation, the methods are compiled on every run.
            with suppress(OSError):
                write_bytes_atomically(self._path, marshal.dumps(stored | self._compiled))

    def _read(self) -> dict[str, bytes]:
        try:
            with open(self._path, "rb") as file:
                return dict(marshal.loads(file.read()))
        except OSError, EOFError, TypeError, ValueError:
            return {}


def cache_dataclasses(program: str) -> None:
    """Use the cache of one of planc's programs from now on, and extend it when the process ends.

    Only an entry point may call this, because it changes a module of the standard library.
    """
    cache = DataclassCache(f"{cache_from_source(__file__).removesuffix('.pyc')}.{program}")
    # A module global shadows the builtin for the functions of that module.
    vars(dataclasses)["exec"] = cache.execute
    atexit.register(cache.save)
