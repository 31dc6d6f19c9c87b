"""Choice of the path under which nodes see their data directories."""

import os
from pathlib import Path

from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings

_MAX_DATA_PATH = 60
"""The longest data path that leaves 47 of the 107 bytes of a Unix socket path to the node."""


def short_data_path(settings: Settings) -> Path:
    """Return a path to the data directories that is short enough for Unix sockets inside them."""
    data = settings.directory.absolute() / "data"
    if settings.alias is None or len(os.fsencode(data)) <= _MAX_DATA_PATH:
        return data
    make_folder(settings.alias.parent)
    settings.alias.unlink(missing_ok=True)
    settings.alias.symlink_to(data)
    return settings.alias


def make_folder(folder: Path) -> None:
    """Create a directory and its parents. Raises CannotRun."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise CannotRun(f"cannot create the directory {folder}: {error.strerror}") from None
