"""Writer of the runner's copy of the project, from the command's messages."""

import glob
import os
import shutil
from contextlib import suppress
from pathlib import Path

from planc_runtime.remote import protocol


def apply(message: protocol.Message, work: Path) -> None:
    """Apply `remove`, `folder`, `link` or `file`. A `mode`, `owner` and `mtime` are optional."""
    fields = message.fields
    path = work / fields["path"]
    if message.kind == "remove":
        _remove(path)
    elif message.kind == "link":
        _link(path, fields["target"], replaces=path.is_relative_to(work))
    elif message.kind == "folder":
        if path.is_symlink() or not path.is_dir():
            _remove(path)
        path.mkdir(parents=True, exist_ok=True)
        _describe(path, message)
    elif message.kind == "file":
        if path.is_dir():
            _remove(path)
        elif path.suffix == ".py" and path.exists():
            # Python would use old bytecode for a text of the same length from the same second.
            for bytecode in path.parent.glob(f"__pycache__/{glob.escape(path.stem)}.*.pyc"):
                bytecode.unlink(missing_ok=True)
        protocol.store_chunk(message, path)
        if fields["last"]:
            _describe(path, message)


def _link(path: Path, target: str, *, replaces: bool) -> None:
    """A link outside of the copy must leave the runner's own files alone."""
    if replaces:
        _remove(path)
    with suppress(*(() if replaces else (OSError,))):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.symlink_to(target)


def _remove(path: Path) -> None:
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        with suppress(FileNotFoundError, NotADirectoryError):
            path.unlink()


def _describe(path: Path, message: protocol.Message) -> None:
    fields = message.fields
    if owner := fields.get("owner"):
        with suppress(OSError):  # A user namespace has only some ids.
            os.chown(path, *owner)
    if (mode := fields.get("mode")) is not None:
        path.chmod(mode)
    if (mtime := fields.get("mtime")) is not None:
        os.utime(path, ns=(mtime, mtime))
