"""An audit hook that refuses the writes of Python outside some folders, and notes each refusal.

Landlock refuses silently, and permits a change of a file's mode or times. A host without it has
only this guard, which does not see what C code opens by itself.
"""

import errno
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple
from urllib.parse import unquote, urlsplit

from planc_host.file_view import hindrances
from planc_host.forked_call import in_parent
from planc_host.platform_support import ON_LOCAL
from planc_host.private_home import PrivateHome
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


def refuse_writes_outside(folders: Sequence[str], home: PrivateHome) -> None:
    """Guard this process for the rest of its life. The folders have no links in their paths."""
    allowed = tuple(f"{each}/" for each in folders)

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if event in _TARGETS:
            for target in _TARGETS[event](*arguments):
                if is_allowed(target):
                    continue
                if not isinstance(target.path, int):
                    # The session does this, because its own writes would pass through the guard.
                    with suppress(OSError):
                        in_parent(home.unlink_way, _absolute(target.path, target.folder))
                if not is_allowed(target):
                    _refuse(_place_of(target))

    def is_allowed(target: _Target) -> bool:
        place = _place_of(target)
        # A pipe or a socket has no path.
        return not place.startswith("/") or f"{place}/".startswith(allowed)

    sys.addaudithook(audit)


def explain_refusal(write: str) -> str:
    return (
        f"this host gives planc no private view of the files, so it refused {write}; "
        f"write below the project, HOME or TMPDIR, or run the plan with {ON_LOCAL}"
    )


def _refuse(place: str) -> None:
    # Python does without its bytecode, so that refusal hinders nothing.
    if "/__pycache__/" not in f"{place}/":
        hindrances.note(explain_refusal(f"a write to {place}"))
    raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), place)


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
