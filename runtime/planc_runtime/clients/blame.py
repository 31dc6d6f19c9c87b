"""Short descriptions of exceptions in user code: a file and line instead of a traceback."""

from __future__ import annotations

import sysconfig
import traceback
from functools import lru_cache
from pathlib import Path
from types import FrameType

_OURS = str(Path(__file__).resolve().parents[1])


def told(trouble: BaseException) -> str:
    """Return the exception's type and message, and the innermost line of user code."""
    said = trouble.msg if isinstance(trouble, SyntaxError) else str(trouble).strip()
    kind = type(trouble).__name__
    where = place_of(trouble)
    return (f"{kind}: {said}" if said else kind) + (f" ({where})" if where else "")


def place_of(trouble: BaseException) -> str | None:
    """Return `file:line` of the innermost frame of user code, or None if there is none.

    The file is named by its import path, such as `systems/where.py`, which is the same on every
    host.
    """
    if isinstance(trouble, SyntaxError) and trouble.filename:
        return f"{Path(trouble.filename).name}:{trouble.lineno}"
    for frame, line in reversed(list(traceback.walk_tb(trouble.__traceback__))):
        if _is_the_authors(frame.f_code.co_filename):
            return f"{_imported_as(frame)}:{line}"
    return None


def _imported_as(frame: FrameType) -> str:
    file = Path(frame.f_code.co_filename)
    package = str(frame.f_globals.get("__name__", "")).count(".")
    depth = package + (2 if file.name == "__init__.py" else 1)
    return "/".join(file.parts[-depth:])


@lru_cache(maxsize=1024)
def _is_the_authors(file: str) -> bool:
    if file.startswith("<"):
        return False
    paths = sysconfig.get_paths()
    installed = {paths[name] for name in ("stdlib", "platstdlib", "purelib", "platlib")}
    return not any(Path(file).is_relative_to(folder) for folder in (*installed, _OURS))
