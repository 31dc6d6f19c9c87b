"""The guard of a process that simulates beside others, which must never see its data.

The file view does not cover all that simulated code can do. The guard ends the process before it
does anything that reaches beyond its own folders, or that Python would not report. Its owner then
repeats the scenario without neighbours, so a needless exit costs only time.

It is an audit hook, and also ends the process before it starts a program, opens the terminal, or
loads C code that could do so unseen. A request for the host ends it too.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterable
from importlib.machinery import EXTENSION_SUFFIXES
from pathlib import Path
from typing import Any

from planc_runtime.backends.sim.file_descriptors import NodeFile
from planc_runtime.backends.sim.package_sharing_policy import PLANC, is_always_shared
from planc_runtime.backends.sim.patches import file_writes
from planc_runtime.backends.sim.real_filesystem import path_of, real, status
from planc_runtime.backends.sim.sqlite.vfs import NAME as SIMULATED_VFS

_WRITING = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC
_UNAUDITED = frozenset({"_dbm", "_gdbm", "multiprocessing.shared_memory"})
"""These parts of the standard library create files without an audit event."""
_BEYOND_THE_PROCESS = (
    "builtins.breakpoint", "builtins.input", "fcntl.ioctl", "os.exec", "os.fork", "os.forkpty",
    "os.kill", "os.killpg", "os.posix_spawn", "os.system", "pdb.Pdb", "socket.bind",
    "socket.connect", "socket.sendmsg", "socket.sendto", "subprocess.Popen",
)  # fmt: skip
_CHANGES_OF_ONE_FILE = (
    "fcntl.flock", "fcntl.lockf", "os.removexattr", "os.setxattr", "os.truncate",
)  # fmt: skip


class HostGuard:
    """Watches this process for the rest of its life, because an audit hook cannot be removed."""

    def __init__(self) -> None:
        self._own: tuple[str, ...] = ()
        allows: dict[str, Callable[..., bool]] = {
            **dict.fromkeys(_BEYOND_THE_PROCESS, lambda *_: False),
            **dict.fromkeys(_CHANGES_OF_ONE_FILE, lambda path, *_: self._is_own(path)),
            **dict.fromkeys(("os.chmod", "os.chown", "os.remove", "os.rmdir", "os.utime"),
                            lambda path, *rest: self._is_own(path, rest[-1])),
            **dict.fromkeys(("os.link", "os.rename"), self._are_own),
            "open": self._may_open,
            "os.mkdir": self._may_make_folder,
            "os.symlink": self._may_link,
            "sqlite3.connect": _is_simulated_database,
            "ctypes.dlsym": _is_called_by_planc,
            "import": lambda name, file, *_: _is_audited(name, file),
        }  # fmt: skip

        def audit(event: str, arguments: tuple[Any, ...]) -> None:
            if event in allows:
                is_allowed = False
                try:
                    is_allowed = allows[event](*arguments)
                finally:
                    # A program might catch an exception, and try again in another way.
                    if not is_allowed:
                        real._exit(1)

        sys.addaudithook(audit)

    def confine_to(self, folders: Iterable[Path]) -> None:
        spellings = (f(each) for each in folders for f in (os.path.abspath, _behind_links))
        self._own = tuple({f"{each}/" for each in spellings})

    def _is_own(self, path: Any, folder: int = -1) -> bool:
        """No link leads out of the own folders, so the text of a path tells where it is."""
        name = f"{_absolute(path, folder)}/"
        return (name.startswith(self._own) or "/__pycache__/" in name) and "/../" not in name

    def _are_own(self, old: Any, new: Any, old_folder: int, new_folder: int) -> bool:
        return self._is_own(old, old_folder) and self._is_own(new, new_folder)

    def _may_open(self, path: Any, mode: object, flags: int) -> bool:
        return (
            not flags & _WRITING
            or isinstance(path, int)
            or self._is_own(path)
            or os.fspath(path) == os.devnull
            # This event has the node's name of the file. The view then opens it, with another.
            or sys._getframe(2).f_code is NodeFile.__init__.__code__
        )

    def _may_make_folder(self, path: Any, mode: int, folder: int) -> bool:
        name = _absolute(path, folder)
        is_above = any(each.startswith(f"{name}/") for each in self._own)
        return is_above or self._is_own(name) or status(name) is not None

    def _may_link(self, target: Any, link: Any, folder: int) -> bool:
        text = os.fsdecode(target)
        is_inside = self._is_own(text) if text.startswith("/") else ".." not in text.split("/")
        return is_inside and self._is_own(link, folder)


def sees_all_loaded_code() -> bool:
    """Return whether a guard would see what the modules that are imported already do."""
    modules = list(sys.modules.items())
    return all(_is_audited(name, getattr(e, "__dict__", {}).get("__file__")) for name, e in modules)


def _is_audited(module: str, file: str | None) -> bool:
    is_native = file is not None and file.endswith(tuple(EXTENSION_SUFFIXES))
    return module not in _UNAUDITED and (not is_native or is_always_shared(module.split(".")[0]))


def _is_simulated_database(database: Any) -> bool:
    """The simulator's SQLite opens its files through Python."""
    name, _, options = os.fsdecode(database).partition("?")
    return name == ":memory:" or f"vfs={SIMULATED_VFS}" in options.split("&")


def _is_called_by_planc(*_: object) -> bool:
    """Tell the simulator's own lookups of C functions from those of a program."""
    frame = sys._getframe(2)
    while frame.f_back and frame.f_globals.get("__name__") in ("ctypes", file_writes.__name__):
        frame = frame.f_back
    return str(frame.f_globals.get("__name__")).partition(".")[0] in PLANC


def _absolute(path: Any, folder: int) -> str:
    if isinstance(path, int):
        return path_of(path)
    name = os.fsdecode(path)
    if name.startswith("/"):
        return name
    return f"{real.getcwd() if folder < 0 else path_of(folder)}/{name}"


def _behind_links(folder: Path) -> str:
    return os.path.join(os.path.realpath(folder.parent), folder.name)
