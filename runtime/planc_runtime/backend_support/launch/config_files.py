"""Writer of a node's configuration files into its data directory before the node starts."""

import errno
import os
from pathlib import Path

from planc_runtime.backend_support.file_damage import PrivateFiles
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.node import Launch, Placement


def write_files(launch: Launch, placement: Placement) -> None:
    """Write the files of a launch to the data directory. Raises CannotRun if that fails."""
    data = real_place(placement.data)
    for name, text in launch.files.items():
        if not (data / name).resolve().is_relative_to(data):
            raise CannotRun(
                f"file {name!r} of node {placement.name!r} is outside its data directory"
            )
        try:
            write_file(data, name, text, launch.modes.get(name))
        except OSError as error:
            raise CannotRun(
                f"cannot write file {name!r} of node {placement.name!r}: {error.strerror}"
            ) from None


def real_place(data: Path) -> Path:
    """Resolve a data directory, except for a link with which a set-up has replaced it."""
    return data.parent.resolve() / data.name


def write_file(data: Path, name: str, text: str, mode: int | None) -> None:
    """Write one file in a data directory, whose path must be resolved. Raises OSError."""
    target = (data / name).resolve()
    if not target.is_relative_to(data):
        raise PermissionError(errno.EACCES, "the path is outside the data directory", name)
    target.parent.mkdir(parents=True, exist_ok=True)
    if target.is_file():
        PrivateFiles(data).detach(target)
    _write(str(target), text, mode)
    _chown_to_owner(target, data)


def _chown_to_owner(file: Path, data: Path) -> None:
    """Under root, give a file and its parent directories to the owner of the data directory."""
    if os.geteuid() != 0 or (owner := data.stat()).st_uid == 0:
        return
    while file != data:
        os.chown(file, owner.st_uid, owner.st_gid, follow_symlinks=False)
        file = file.parent


def _write(path: str, text: str, mode: int | None) -> None:
    """Write a file. An explicit mode is set before any content is written."""
    initial_mode = 0o666 if mode is None else mode
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, initial_mode)
    # Binary content arrives as surrogates (PEP 383) and is written back unchanged.
    with open(descriptor, "w", encoding="utf-8", errors="surrogateescape") as file:
        if mode is not None:
            os.fchmod(descriptor, mode)
        file.write(text)
