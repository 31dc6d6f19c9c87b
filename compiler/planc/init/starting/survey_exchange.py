"""The pickles that go to the survey and come back, for a session that may be in a runner."""

import dataclasses
import enum
import io
import pickle
import sys
from importlib import import_module
from pathlib import Path, PurePath
from typing import Any

from planc.execution.runner.session_launchers import launcher_for
lazy from planc.execution.remote.container_engine.host_paths import in_runner

_BUILTINS = ("range", "set", "frozenset", "bytearray", "complex")


def session_path(path: PurePath) -> PurePath:
    """Return the path under which the session finds a file of the project."""
    if launcher_for("docker") is None:
        return path
    return in_runner(path)


def progress_file(exchanged: str | Path) -> Path:
    """Return the file into which a step writes the request that it is sending."""
    return Path(exchanged).with_suffix(".progress")


def dumps(value: object) -> bytes:
    """Pickle a value whose paths are valid in the session."""
    buffer = io.BytesIO()
    _Pickler(buffer).dump(value)
    return buffer.getvalue()


def loads(data: bytes) -> Any:
    """Read a session's answer. A runner may be on a shared engine, so it can only return data."""
    return (
        pickle.loads(data)
        if launcher_for("docker") is None
        else _Unpickler(io.BytesIO(data)).load()
    )


class _Pickler(pickle.Pickler):
    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, Path):
            return Path, (str(session_path(value)),)
        return NotImplemented


class _Unpickler(pickle.Unpickler):
    def find_class(self, module: str, name: str) -> Any:
        is_own = module.startswith(("planc.init.", "planc_formats.", "planc_vocabulary."))
        found = getattr(import_module(module) if is_own else sys.modules.get(module), name, None)
        is_record = isinstance(found, type) and (
            dataclasses.is_dataclass(found) or issubclass(found, (enum.Enum, tuple, str))
        )
        if is_own and is_record and found.__module__ == module:
            return found
        if module == "builtins" and name in _BUILTINS:
            return found
        if module.partition(".")[0] == "pathlib" and name in ("Path", "PosixPath"):
            return Path
        raise pickle.UnpicklingError(f"{module}.{name} is not data")
