"""Compiled code that is needed again: by the next incarnation, and by the next run.

Each incarnation of a node executes its modules afresh, and gets code of its own: the interpreter
writes into code what it has learned of the globals and classes that it meets, and of those every
incarnation has its own. What is kept here is compiled code as bytes, from which copies are made.

A process that forks for each run shares with its forks what any of them has compiled, and learns
which installed packages they import.
"""

from __future__ import annotations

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

_ABOVE = 256
"""Lower numbers of descriptors may be given to others in a fork."""
_LENGTH = struct.Struct("=I")


class Compiled:
    """Bytes of code by their key, which `marshal` can write: a text, a file's name and time."""

    def __init__(self) -> None:
        self._codes: dict[Any, bytes] = {}
        self._file: int | None = None
        """Where forks write what they have compiled, one record after the other."""
        self._read = 0
        self._modules: dict[str, None] = {}

    def share(self) -> None:
        """Share with processes that are forked from now on, and among them, where that is possible.

        Where it is not, each of them compiles for itself.
        """
        if self._file is not None:
            return
        with contextlib.suppress(OSError), tempfile.TemporaryFile() as made:
            fcntl.fcntl(made, fcntl.F_SETFL, os.O_APPEND)
            self._file = fcntl.fcntl(made, fcntl.F_DUPFD_CLOEXEC, _ABOVE)

    def code(self, key: Any, compiled: Callable[[], CodeType | None]) -> CodeType | None:
        """Return a new copy of code, which is compiled where nobody has done it yet."""
        if key not in self._codes:
            self._learn()
        if key not in self._codes:
            self._codes[key] = data = marshal.dumps(compiled())
            self._tell(key, data)
        found: CodeType | None = marshal.loads(self._codes[key])
        return found

    def want(self, module: str) -> None:
        """Tell who forks that runs import a module which they could have from him."""
        if module not in self._modules:
            self._modules[module] = None
            self._tell(module, None)

    def wanted(self) -> list[str]:
        """Return the modules that runs have told of, in the order of their imports."""
        self._learn()
        return list(self._modules)

    def _learn(self) -> None:
        """Read what others have written."""
        if self._file is None:
            return
        while len(head := os.pread(self._file, _LENGTH.size, self._read)) == _LENGTH.size:
            (length,) = _LENGTH.unpack(head)
            record = os.pread(self._file, length, self._read + _LENGTH.size)
            if len(record) < length:
                # Somebody is writing it.
                return
            self._read += _LENGTH.size + length
            key, data = marshal.loads(record)
            if data is None:
                self._modules.setdefault(key)
            else:
                self._codes.setdefault(key, data)

    def _tell(self, key: Any, data: bytes | None) -> None:
        if self._file is not None:
            record = marshal.dumps((key, data))
            # Without memory for it the next fork compiles it again.
            with contextlib.suppress(OSError):
                os.write(self._file, _LENGTH.pack(len(record)) + record)


COMPILED = Compiled()


@contextmanager
def dataclasses_compiled_once() -> Iterator[None]:
    """Compile the methods that `dataclass` writes once, and not for each incarnation."""

    def execute(text: str, *namespaces: dict[str, Any]) -> None:
        code = COMPILED.code(text, lambda: compile(text, "<string>", "exec", dont_inherit=True))
        assert code is not None
        exec(code, *namespaces)

    # Seen by the functions of that module, before the built-in one.
    vars(dataclasses)["exec"] = execute
    try:
        yield
    finally:
        del vars(dataclasses)["exec"]
