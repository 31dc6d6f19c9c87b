"""The `.gitignore` files by which planc's outputs keep themselves out of git.

Each ignores itself too, and none replaces a `.gitignore` of the user's.
"""

import os
import re
import sys
from contextlib import suppress
from importlib.machinery import SourceFileLoader
from io import FileIO
lazy from collections.abc import Iterable
lazy from typing import Any

from planc_host.atomic_files import write_atomically

_FILE = ".gitignore"
_HEADER = "# Written by planc, to keep its files out of git.\n"
_STATE = ".planc"
_BYTECODE = "__pycache__"
_STANDARD_LIBRARY = os.path.dirname(os.__file__) + os.sep
_INSTALLED = ("site-packages", "dist-packages")
_store_bytecode = SourceFileLoader.set_data


def exclude_folder(folder: str | os.PathLike[str]) -> None:
    """Let git ignore a whole folder, if it exists and is writable."""
    # A simulated node may be importing, and then `open` leads to its simulated disk.
    with suppress(OSError), FileIO(os.path.join(folder, _FILE), "x") as file:
        file.write(f"{_HEADER}*\n".encode())


def make_state_folder(root: str | os.PathLike[str]) -> None:
    """Create the `.planc` of a project, unless that is read-only."""
    folder = os.path.join(root, _STATE)
    with suppress(OSError):
        os.mkdir(folder)
    exclude_folder(folder)


def exclude_names(folder: os.PathLike[str], names: Iterable[str], patterns: Iterable[str]) -> None:
    """Let git ignore only these entries of a folder that the user may share. Raises OSError."""
    literal = (re.sub(r"[][*?\\ ]", r"\\\g<0>", each) for each in sorted(names))
    text = _HEADER + "".join(f"/{each}\n" for each in (_FILE, *patterns, *literal))
    path = os.path.join(folder, _FILE)
    if os.path.lexists(path):
        with open(path, encoding="utf-8", errors="replace") as file:
            if (old := file.read()) == text or not old.startswith(_HEADER):
                return
    write_atomically(path, text)


def exclude_bytecode() -> None:
    """Let git ignore the bytecode of the project's modules that this process imports from now on.

    The bytecode stays in its usual place. `sys.pycache_prefix` would move that of all installed
    packages too, which each project would then compile again.
    """
    SourceFileLoader.set_data = _store_excluded_bytecode  # type: ignore[method-assign,assignment]


def exclude_earlier_bytecode() -> None:
    """Let git ignore the bytecode of the loaded modules, of which pytest may have written some."""
    # Reading an attribute would load a lazy module.
    modules = [each for each in list(sys.modules.values()) if type(each) is type(sys)]
    files = [vars(each).get("__file__") for each in modules]
    for folder in {os.path.dirname(each) for each in files if isinstance(each, str)}:
        _exclude_unless_installed(os.path.join(folder, _BYTECODE))


def _store_excluded_bytecode(loader: SourceFileLoader, path: str, data: bytes, **mode: Any) -> None:
    _store_bytecode(loader, path, data, **mode)
    _exclude_unless_installed(os.path.dirname(path))


def _exclude_unless_installed(folder: str) -> None:
    is_installed = folder.startswith(_STANDARD_LIBRARY) or any(e in folder for e in _INSTALLED)
    if os.path.basename(folder) == _BYTECODE and not is_installed:
        exclude_folder(folder)
