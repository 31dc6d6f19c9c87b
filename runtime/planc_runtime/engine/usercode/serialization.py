"""Serialization between the engine and a Python process: pickled messages.

A Python process accepts any class of planc. It returns only plain data, so that the engine never
imports user code. Other objects stay in the Python process and are represented by a `RemoteObject`.
"""

import io
import pickle
from collections.abc import Callable, Mapping, Set
from types import FunctionType
from typing import Any

_DATA_CLASSES = frozenset(
    {
        *(
            ("builtins", name)
            for name in (
                "str", "int", "float", "bytes", "tuple", "list", "dict", "set", "frozenset",
                "bytearray", "complex", "range", "slice",
            )
        ),
        ("collections", "OrderedDict"),
        ("datetime", "date"),
        ("datetime", "datetime"),
        ("datetime", "time"),
        ("datetime", "timedelta"),
        ("datetime", "timezone"),
        ("decimal", "Decimal"),
        ("fractions", "Fraction"),
        ("pathlib", "PosixPath"),
        ("uuid", "UUID"),
        ("uuid", "SafeUUID"),
    }
)  # fmt: skip
"""The standard library classes that count as plain data."""
_OWN_PACKAGES = ("planc_formats.", "planc_host.", "planc_runtime.", "planc_vocabulary.")


Reduce = Callable[[Any], Any]
"""A function with the contract of `Pickler.reducer_override`."""


class _Pickler(pickle.Pickler):
    def __init__(self, file: io.BytesIO, reduce: Reduce) -> None:
        super().__init__(file, pickle.HIGHEST_PROTOCOL)
        self._reduce = reduce

    def reducer_override(self, thing: Any) -> Any:
        return self._reduce(thing)


class _Unpickler(pickle.Unpickler):
    def __init__(self, data: bytes, names: Mapping[str, Any]) -> None:
        super().__init__(io.BytesIO(data))
        self._names = names

    def find_class(self, module: str, name: str) -> Any:
        if name in self._names:
            return self._names[name]
        if _is_known(module, name):
            return super().find_class(module, name)
        raise pickle.UnpicklingError(f"{module}.{name} is not plain data")


def pack(message: Any, reduce: Reduce) -> bytes:
    """Encode a message. Raises pickle's errors for objects that cannot be sent."""
    file = io.BytesIO()
    _Pickler(file, reduce).dump(message)
    return file.getvalue()


def unpack(data: bytes, names: Mapping[str, Any]) -> Any:
    """Decode a message. `names` resolves the placeholders that the sender's `reduce` used."""
    return _Unpickler(data, names).load()


def _is_known(module: str, name: str) -> bool:
    return (module, name) in _DATA_CLASSES or module.startswith(_OWN_PACKAGES)


def is_data(thing: Any) -> bool:
    """Return whether the other process can reconstruct this object or import this class."""
    definition = thing if isinstance(thing, type | FunctionType) else type(thing)
    return _is_known(definition.__module__, definition.__qualname__)


def identity(thing: Any) -> Any:
    """Return the substitute that was sent in place of an object."""
    return thing


def reduce_to_builtin(thing: Any) -> Any:
    """Return a reduction to a built-in type for an object that behaves like one, or None.

    The rows, records and enums of libraries become dicts, lists, strings or numbers.
    """
    match thing:
        case str():
            return str, (str.__str__(thing),)
        case int():
            return int, (int(thing),)
        case float():
            return float, (float(thing),)
        case bytes():
            return bytes, (bytes(thing),)
        case tuple():
            return tuple, (list(thing),)
        case list():
            return list, (list(thing),)
        case Mapping():
            return dict, (list(thing.items()),)
        case Set():
            return set, (list(thing),)
        case _ if not isinstance(thing, type) and callable(getattr(thing, "tolist", None)):
            return identity, (thing.tolist(),)
    return None
