"""Descriptions of a simulated node's file calls as I/O steps, for the decorator `file_step`.

Each function takes the arguments of the call that it describes. It may raise the call's error.
"""

import ctypes
import os
from typing import Any

from planc_runtime.backend_support.io_steps.attempt import MAX_CONTENT
from planc_runtime.backends.sim.faults.io_steps import FileCall
from planc_runtime.backends.sim.storage.real_filesystem import resolved, status
from planc_vocabulary.io_steps import Verb


def opening(_: object, path: str, flags: int, mode: int = 0) -> FileCall | None:
    if status(path) is None:
        return on_name(Verb.CREATES, path) if flags & os.O_CREAT else None
    truncates = flags & os.O_TRUNC and not flags & os.O_EXCL
    return (Verb.TRUNCATES, (resolved(path),), b"") if truncates else None


def on_name(verb: Verb, *paths: str) -> FileCall | None:
    """Describe a change of names. A call that finds nothing to rename or remove is no step."""
    if (status(paths[0], follow=False) is None) != (verb is Verb.CREATES):
        return None
    places = (os.path.split(path.rstrip("/")) for path in paths)
    return verb, tuple(f"{resolved(folder)}/{name}" for folder, name in places), b""


def on_file(verb: Verb, file: int | str, data: Any = b"") -> FileCall:
    return verb, (resolved(file),), bytes(memoryview(data))[:MAX_CONTENT]


def writing(_: object, number: int, data: Any, *rest: object) -> FileCall:
    return on_file(Verb.WRITES, number, data)


def writing_buffers(_: object, number: int, buffers: Any, *rest: object) -> FileCall:
    return on_file(Verb.WRITES, number, b"".join(buffers))


def filling(_: object, number: int, *rest: object, **keywords: object) -> FileCall:
    """Describe a write whose data does not pass through the program."""
    return on_file(Verb.WRITES, number)


def writing_memory(file: Any, source: int, count: int, offset: int) -> FileCall:
    return on_file(Verb.WRITES, file.number, ctypes.string_at(source, count))
