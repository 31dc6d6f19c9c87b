"""The command lines of `planc init` that its messages suggest."""

import shlex
from pathlib import Path

LEARNED_TITLE = "The stack recovers from incidents and keeps its writes"


def init_command(folder: Path, *options: str) -> str:
    """Return a line for a shell. It names the folder unless that is the working directory."""
    return shlex.join(["planc", "init", *([] if folder == Path() else [str(folder)]), *options])
