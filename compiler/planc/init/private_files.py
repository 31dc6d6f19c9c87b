"""The writing of files with secrets, which stay outside the project's repository."""

import os
from pathlib import Path

from planc_host.atomic_files import write_atomically


def write_privately(root: Path, file: Path, text: str) -> str:
    """Write a file that only its owner can read. Return the reason if that is not possible."""
    root, home = root.resolve(), Path(os.path.expanduser("~")).resolve()
    repositories = (each for each in root.parents if each != home and (each / ".git").exists())
    if any(map(file.resolve().is_relative_to, [root, *repositories])):
        return "that is inside the repository, so set XDG_STATE_HOME to a folder outside it"
    try:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.parent.chmod(0o700)
        write_atomically(file, text, mode=0o600)
    except OSError as error:
        return error.strerror or "it cannot be written"
    return ""
