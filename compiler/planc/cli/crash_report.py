"""The handler for internal errors, which writes the traceback to a file for a bug report."""

import os
import sys
import tempfile
from pathlib import Path
lazy import platform
lazy import traceback
lazy from importlib import metadata

from planc.cli.console import print_error
from planc.errors import UsageError
from planc_host.git_exclusion import make_state_folder

FOLDER = ".planc"


def report(error: BaseException, arguments: list[str]) -> None:
    """Write the traceback to a file and print where it is."""
    lines = [
        f"planc {version()}, Python {platform.python_version()}, {platform.platform()}",
        f"arguments: {arguments!r}",
        "",
        "".join(traceback.format_exception(error)),
    ]
    path = _write("\n".join(lines))
    print_error(
        UsageError(
            f"internal error in planc ({type(error).__name__}); this is not an error in your plans",
            f"the details are in {path}; please report them together with the plan",
        )
    )


def version() -> str:
    try:
        return metadata.version("planc")
    except metadata.PackageNotFoundError:
        return "(not installed)"


def _write(text: str) -> Path:
    make_state_folder(os.curdir)
    for folder in (Path(FOLDER), Path(tempfile.gettempdir())):
        path = folder / f"crash-{os.getpid()}.txt"
        try:
            path.write_text(text, encoding="utf-8", errors="backslashreplace")
        except OSError:
            continue
        return path
    print(text, file=sys.stderr)
    return Path("the lines above")
