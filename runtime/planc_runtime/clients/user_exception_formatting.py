"""Short descriptions of exceptions in user code: a file and line instead of a traceback."""

import sys
import sysconfig
import traceback
from functools import lru_cache
from pathlib import Path
from types import FrameType

from planc_host.program_lookup import import_advice

_RUNTIME_DIR = str(Path(__file__).resolve().parents[1])


def describe_exception(error: BaseException) -> str:
    """Return the exception's type and message, and the innermost line of user code."""
    message = error.msg if isinstance(error, SyntaxError) else str(error).strip()
    kind = type(error).__name__
    where = user_code_location(error)
    text = (f"{kind}: {message}" if message else kind) + (f" ({where})" if where else "")
    advice = (
        _advice(error.name, Path.cwd()) if isinstance(error, ImportError) and error.name else ""
    )
    return f"{text}; {advice}" if advice else text


@lru_cache(maxsize=64)
def _advice(module: str, root: Path) -> str:
    """This is cached, because every operation of a client may raise the same error."""
    return import_advice(module, root)


def user_code_location(error: BaseException) -> str | None:
    """Return `file:line` of the innermost frame of user code, or None if there is none.

    The file is named by its import path, such as `systems/where.py`, which is the same on every
    host.
    """
    if isinstance(error, SyntaxError) and error.filename:
        return f"{Path(error.filename).name}:{error.lineno}"
    return _innermost(list(traceback.walk_tb(error.__traceback__)))


def location_in_thread(ident: int) -> str | None:
    """Return `file:line` of the user code that a thread is executing."""
    frame = sys._current_frames().get(ident)
    return None if frame is None else _innermost(list(traceback.walk_stack(frame))[::-1])


def _innermost(frames: list[tuple[FrameType, int]]) -> str | None:
    for frame, line in reversed(frames):
        if _is_user_code(frame.f_code.co_filename):
            return f"{_imported_as(frame)}:{line}"
    return None


def _imported_as(frame: FrameType) -> str:
    file = Path(frame.f_code.co_filename)
    package = str(frame.f_globals.get("__name__", "")).count(".")
    depth = package + (2 if file.name == "__init__.py" else 1)
    return "/".join(file.parts[-depth:])


@lru_cache(maxsize=1024)
def _is_user_code(file: str) -> bool:
    if file.startswith("<"):
        return False
    paths = sysconfig.get_paths()
    installed = {paths[name] for name in ("stdlib", "platstdlib", "purelib", "platlib")}
    return not any(Path(file).is_relative_to(folder) for folder in (*installed, _RUNTIME_DIR))
