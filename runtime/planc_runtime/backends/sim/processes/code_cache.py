"""Bytecode cache that avoids recompiling Python modules each time a simulated node starts.

Each incarnation executes its modules again and needs its own code objects, because the interpreter
specializes code for the globals and classes that it sees. The cache therefore stores marshalled
code and returns copies.

A fork server shares the cache with its children, and learns from it which installed packages they
import.
"""

import contextlib
import dataclasses
import fcntl
import marshal
import os
import struct
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import CodeType
from typing import Any

_MIN_DESCRIPTOR = 256
"""Lowest descriptor number for the cache file. A forked child may reassign lower ones."""
_LENGTH = struct.Struct("=I")


class CodeCache:
    """Marshalled code by key. A key is any marshallable value, such as source text or file
    stats.
    """

    def __init__(self) -> None:
        self._codes: dict[Any, bytes] = {}
        self._file: int | None = None
        """Descriptor of the append-only file through which forked processes share records."""
        self._read = 0
        self._modules: dict[str, None] = {}

    def share(self) -> None:
        """Share the cache with processes that are forked from now on, and among them.

        If the shared file cannot be created, each process compiles for itself.
        """
        if self._file is not None:
            return
        with contextlib.suppress(OSError), tempfile.TemporaryFile() as temporary:
            fcntl.fcntl(temporary, fcntl.F_SETFL, os.O_APPEND)
            self._file = fcntl.fcntl(temporary, fcntl.F_DUPFD_CLOEXEC, _MIN_DESCRIPTOR)

    def code(self, key: Any, compiled: Callable[[], CodeType | None]) -> CodeType | None:
        """Return a fresh copy of the code for a key, compiling it on a cache miss."""
        if key not in self._codes:
            self._read_shared()
        if key not in self._codes:
            self._codes[key] = data = marshal.dumps(compiled())
            self._append(key, data)
        found: CodeType | None = marshal.loads(self._codes[key])
        return found

    def want(self, module: str) -> None:
        """Ask the fork server to preload a module that runs import."""
        if module not in self._modules:
            self._modules[module] = None
            self._append(module, None)

    def wanted(self) -> list[str]:
        """Return the modules that runs have asked to preload, in import order."""
        self._read_shared()
        return list(self._modules)

    def _read_shared(self) -> None:
        """Read the records that other processes have appended."""
        if self._file is None:
            return
        while len(header := os.pread(self._file, _LENGTH.size, self._read)) == _LENGTH.size:
            (length,) = _LENGTH.unpack(header)
            record = os.pread(self._file, length, self._read + _LENGTH.size)
            if len(record) < length:
                # Another process is still writing this record.
                return
            self._read += _LENGTH.size + length
            key, data = marshal.loads(record)
            if data is None:
                self._modules.setdefault(key)
            else:
                self._codes.setdefault(key, data)

    def _append(self, key: Any, data: bytes | None) -> None:
        if self._file is not None:
            record = marshal.dumps((key, data))
            # If the write fails, the next child compiles the code again.
            with contextlib.suppress(OSError):
                os.write(self._file, _LENGTH.pack(len(record)) + record)


CODE_CACHE = CodeCache()


@contextmanager
def dataclasses_compiled_once() -> Iterator[None]:
    """Cache the methods that `dataclass` generates, so that incarnations do not recompile them."""

    def execute(text: str, *namespaces: dict[str, Any]) -> None:
        code = CODE_CACHE.code(text, lambda: compile(text, "<string>", "exec", dont_inherit=True))
        assert code is not None
        exec(code, *namespaces)

    # A module global shadows the builtin for the functions of that module.
    vars(dataclasses)["exec"] = execute
    try:
        yield
    finally:
        del vars(dataclasses)["exec"]
