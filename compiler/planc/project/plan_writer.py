"""In-place rewriting of plan files, for `planc fmt` and `planc lint --fix`."""

from __future__ import annotations

from pathlib import Path

from planc.atomic_write import write_atomically
from planc.errors import UsageError


def rewrite(path: Path, text: str) -> None:
    """Replace the text of a plan atomically. Raises UsageError if that fails."""
    try:
        write_atomically(path, text)
    except OSError as error:
        raise UsageError(f"cannot write `{path}`: {error.strerror}") from error
