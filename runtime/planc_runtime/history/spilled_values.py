"""Storage of large values in temporary files, from which they are read when something needs them.

As objects, a reply takes six times the size of its text, and most checks never look at it. The
values that a load has padded need no file.
"""

import io
import os
import pickle
import tempfile
import threading
import weakref
from collections.abc import Iterator
from contextvars import Context
from functools import lru_cache
from typing import Any

from planc_runtime.history.padding_compression import Padded, without_padding

SPILL_SIZE = 1024
"""The size in bytes from which a value leaves the memory."""
_FILE_SIZE = 1 << 28
"""The size at which the next file begins. A file is deleted with the last of its values."""
_DATA_PACKAGES = frozenset({"builtins", "copyreg", "datetime", "decimal", "uuid"})


class _File:
    def __init__(self) -> None:
        self._file = tempfile.TemporaryFile(buffering=0)  # noqa: SIM115
        weakref.finalize(self, self._file.close)
        self._lock = threading.Lock()
        self._owner, self._size = os.getpid(), 0

    @property
    def has_room(self) -> bool:
        """A forked process shares the position in the file, so it needs a file of its own."""
        return self._size < _FILE_SIZE and self._owner == os.getpid()

    def append(self, data: bytes) -> int:
        """Return the offset of the data. Raises OSError."""
        with self._lock:
            offset = self._file.seek(self._size)
            if self._file.write(data) != len(data):
                raise OSError("the disk is full")
            self._size += len(data)
            return offset

    def read(self, offset: int, size: int) -> bytes:
        with self._lock:
            self._file.seek(offset)
            return self._file.read(size)


_latest: weakref.ref[_File] | None = None


class Spilled:
    """The place of a pickled value in a file."""

    __slots__ = ("_file", "_offset", "_size")

    def __init__(self, data: bytes) -> None:
        global _latest
        file = None if _latest is None else _latest()
        if file is None or not file.has_room:
            _latest = weakref.ref(file := _File())
        self._file, self._offset, self._size = file, file.append(data), len(data)

    def data(self) -> bytes:
        return self._file.read(self._offset, self._size)

    def __reduce__(self) -> tuple[Any, tuple[bytes]]:
        return _stored, (self.data(),)


STAND_INS = frozenset({Spilled, Padded})
"""The types that stand for a large value."""


class SpilledArguments(tuple[Any, ...]):
    """The arguments of an operation, of which some are `STAND_INS`."""

    __slots__ = ()


class _DataPickler(pickle.Pickler):
    def reducer_override(self, thing: Any) -> Any:
        """Reject an object of the plan's Python, whose copy might differ or fail to load."""
        module = getattr(thing, "__module__", None) or type(thing).__module__
        if module not in _DATA_PACKAGES and not module.startswith("planc_"):
            raise pickle.PicklingError(module)
        return NotImplemented


def spilled(value: Any) -> Any:
    """Return a large value as one of the `STAND_INS`, and any other as it is."""
    if type(value) is str and len(value) < SPILL_SIZE:
        return value
    if type(value) is str and (padded := without_padding(value)):
        return padded
    if not isinstance(value, (str, list, dict, tuple, bytes)):
        return value
    buffer = io.BytesIO()
    try:
        _DataPickler(buffer, pickle.HIGHEST_PROTOCOL).dump(value)
    except pickle.PicklingError, RecursionError, TypeError, AttributeError:
        return value
    return value if buffer.tell() < SPILL_SIZE else _stored(buffer.getvalue())


def spilled_arguments(args: tuple[Any, ...]) -> tuple[Any, ...]:
    """Return arguments as `SpilledArguments` if any of them is large."""
    kept = SpilledArguments(map(spilled, args))
    return args if STAND_INS.isdisjoint(map(type, kept)) else kept


def _stored(data: bytes) -> Any:
    try:
        # In the context of a simulated host, the file would be on its simulated disk.
        return Context().run(Spilled, data)
    except OSError:
        # A full disk must not cost the evidence.
        return pickle.loads(data)


def loaded(value: Any) -> Any:
    """Return the value for which the result of `spilled` stands."""
    if type(value) is Padded:
        return value.text()
    return _load(value) if type(value) is Spilled else value


def loaded_arguments(args: tuple[Any, ...]) -> tuple[Any, ...]:
    """Return the arguments for which the result of `spilled_arguments` stands."""
    return tuple(map(loaded, args)) if type(args) is SpilledArguments else args


@lru_cache(maxsize=2)
def _load(place: Spilled) -> Any:
    """The cache serves code that reads a value, or compares two, inside a loop."""
    return pickle.loads(place.data())


class SpilledRecord(dict[str, Any]):
    """A record whose fields may be results of `spilled`. Its readers get their values."""

    __slots__ = ()

    def __getitem__(self, name: str) -> Any:
        return loaded(super().__getitem__(name))

    def __iter__(self) -> Iterator[str]:
        # Without this override, `dict(record)` and `{**record}` would bypass `__getitem__`.
        return super().__iter__()

    def get(self, name: str, default: Any = None) -> Any:
        return loaded(super().get(name, default))

    def copy(self) -> dict[str, Any]:
        return {name: self[name] for name in self}

    def items(self) -> Any:
        return self.copy().items()

    def values(self) -> Any:
        return self.copy().values()

    def __eq__(self, other: object) -> bool:
        return isinstance(other, dict) and self.copy() == dict(other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __repr__(self) -> str:
        return repr(self.copy())

    def __reduce__(self) -> tuple[Any, tuple[dict[str, Any]]]:
        return dict, (self.copy(),)
