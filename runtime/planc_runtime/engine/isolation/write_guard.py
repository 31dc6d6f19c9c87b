"""An audit hook that sees the writes of Python outside some folders before they happen.

It does not see what C code opens by itself.
"""

import errno
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Any, NamedTuple
from urllib.parse import unquote, urlsplit

from planc_host.system_calls.descriptors import path_of, resolved

_WRITING = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC
_working_directory = partial(os.getcwd)
"""The simulator replaces the references to `os.getcwd` itself."""


class _Target(NamedTuple):
    path: Any
    folder: int = -1
    """The descriptor of the folder in which a relative path starts."""
    follows_link: bool = True


def _opened(path: Any, mode: object, flags: int) -> Iterator[_Target]:
    if flags & _WRITING and not isinstance(path, int):
        yield _Target(path)


def _made_folder(path: Any, mode: int, folder: int) -> Iterator[_Target]:
    """For a folder that exists, the kernel's answer is another error, which programs expect."""
    if not os.path.lexists(_absolute(path, folder)):
        yield _Target(path, folder, follows_link=False)


def _database(name: Any) -> Iterator[_Target]:
    """The simulator's own VFS opens its files through Python, where the guard sees them again."""
    text = os.fsdecode(name)
    if text.startswith("file:"):
        parts = urlsplit(text)
        options = parts.query.split("&")
        if not any(e in ("mode=ro", "mode=memory") or e.startswith("vfs=planc") for e in options):
            yield from _database(unquote(parts.path))
    elif text not in ("", ":memory:"):
        yield _Target(text)


def _of_name(path: Any, *rest: Any) -> list[_Target]:
    return [_Target(path, rest[-1], follows_link=False)]


def _of_file(path: Any, *rest: Any) -> list[_Target]:
    return [_Target(path, rest[-1])]


def _of_both_names(old: Any, new: Any, old_folder: int, new_folder: int) -> list[_Target]:
    return [*_of_name(old, old_folder), *_of_name(new, new_folder)]


_TARGETS: dict[str, Callable[..., Any]] = {
    "open": _opened,
    "os.mkdir": _made_folder,
    "os.symlink": lambda target, link, folder: _of_name(link, folder),
    "sqlite3.connect": _database,
    **dict.fromkeys(("os.remove", "os.rmdir"), _of_name),
    **dict.fromkeys(("os.link", "os.rename"), _of_both_names),
    **dict.fromkeys(("os.chmod", "os.chown", "os.utime"), _of_file),
    **dict.fromkeys(
        ("os.truncate", "os.setxattr", "os.removexattr", "os.chflags"),
        lambda path, *_: [_Target(path)],
    ),
}
"""For each audit event, the function that finds the files that it is about to change."""


def guard_writes(folders: Sequence[str], on_outside: Callable[[str], object]) -> None:
    """Pass each other place to `on_outside`, and then refuse the write.

    This holds for the rest of the process's life. The folders have no links in their paths.
    """
    allowed = tuple(f"{each}/" for each in folders)

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if event in _TARGETS:
            for place in map(_place_of, _TARGETS[event](*arguments)):
                # A pipe or a socket has no path.
                if place.startswith("/") and not f"{place}/".startswith(allowed):
                    # Python does without its bytecode, so that refusal hinders nothing.
                    if "/__pycache__/" not in f"{place}/":
                        on_outside(place)
                    raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), place)

    sys.addaudithook(audit)


def _place_of(target: _Target) -> str:
    if isinstance(target.path, int):
        return path_of(target.path)
    path = _absolute(target.path, target.folder)
    if target.follows_link:
        return _without_links(path)
    folder, name = os.path.split(path.rstrip("/"))
    return os.path.normpath(os.path.join(_without_links(folder), name))


def _absolute(path: Any, folder: int) -> str:
    name = os.fsdecode(path)
    if name.startswith("/"):
        return name
    return f"{_working_directory() if folder < 0 else path_of(folder)}/{name}"


def _without_links(path: str) -> str:
    try:
        return resolved(path)
    except OSError:
        # The file is new, or a link to a new one.
        return os.path.realpath(path)
