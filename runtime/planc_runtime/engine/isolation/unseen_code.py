"""Detector of code whose writes raise no audit event: C libraries and other programs."""

import sys
from collections.abc import Callable
from importlib.machinery import EXTENSION_SUFFIXES
from typing import Any

from planc_host import OWN_PACKAGES

type IsHarmless = Callable[[str], bool]
"""Whether the C code of a package is known to open no file for writing."""

_OF_STANDARD_LIBRARY = ("_dbm", "_gdbm")
_STARTS_OF_PROGRAMS = ("os.exec", "os.fork", "os.posix_spawn", "os.system", "subprocess.Popen")


def is_loaded(is_harmless: IsHarmless) -> bool:
    modules = sys.modules.copy().items()
    files = ((name, getattr(each, "__dict__", {}).get("__file__")) for name, each in modules)
    return any(_is_unseen(name, file, is_harmless) for name, file in files)


def call_before_any(callback: Callable[[], object], is_harmless: IsHarmless) -> None:
    """Watch this process for the rest of its life."""

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if (
            event in _STARTS_OF_PROGRAMS
            or (event == "import" and _is_unseen(arguments[0], arguments[1], is_harmless))
            or (event == "ctypes.dlopen" and _package_of_caller() not in OWN_PACKAGES)
        ):
            callback()

    sys.addaudithook(audit)


def _is_unseen(module: str, file: object, is_harmless: IsHarmless) -> bool:
    is_native = isinstance(file, str) and file.endswith(tuple(EXTENSION_SUFFIXES))
    is_foreign = is_native and not is_harmless(module.partition(".")[0])
    return is_foreign or module in _OF_STANDARD_LIBRARY


def _package_of_caller() -> str:
    frame = sys._getframe(2)
    while frame.f_back and frame.f_globals.get("__name__") == "ctypes":
        frame = frame.f_back
    return str(frame.f_globals.get("__name__")).partition(".")[0]
