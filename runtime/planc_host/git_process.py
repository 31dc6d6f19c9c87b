"""Invocation of git without hooks, prompts, fetches or settings from the caller's environment."""

import os
import subprocess
from collections.abc import Sequence
from pathlib import Path

_GIT_ENVIRONMENT = {
    "GIT_OPTIONAL_LOCKS": "0",
    "GIT_TERMINAL_PROMPT": "0",
    "GIT_NO_LAZY_FETCH": "1",
    "GIT_NO_REPLACE_OBJECTS": "1",
    "GIT_ALLOW_PROTOCOL": "none",
    "LC_ALL": "C",
}
_SAFE_GIT_OPTIONS = ("-c", "core.fsmonitor=false", "-c", "core.hooksPath=/dev/null", "--no-pager")
_REPOSITORY_OVERRIDE_VARIABLES = (
    "GIT_DIR",
    "GIT_WORK_TREE",
    "GIT_INDEX_FILE",
    "GIT_EXTERNAL_DIFF",
    "GIT_PREFIX",
)
"""Variables that a git hook sets, which would point git at something other than the project."""


def run_git(
    folder: Path, arguments: Sequence[str], input: bytes = b""
) -> subprocess.CompletedProcess[bytes]:
    """Raises FileNotFoundError if git is not installed."""
    command = ["git", *_SAFE_GIT_OPTIONS, *arguments]
    environment = {
        k: v for k, v in os.environ.items() if k not in _REPOSITORY_OVERRIDE_VARIABLES
    } | _GIT_ENVIRONMENT
    return subprocess.run(command, cwd=folder, env=environment, input=input, capture_output=True)


def unignored_files(root: Path, folder: str) -> list[str] | None:
    """Return the files below a folder that git does not ignore, or None outside a repository."""
    try:
        # A project in an ignored directory is not under version control.
        if run_git(root, ("check-ignore", "--quiet", ".")).returncode != 1:
            return None
        listing = ("--literal-pathspecs", "ls-files", "-z", "--cached", "--others")
        done = run_git(root, (*listing, "--exclude-standard", "--", folder))
    except OSError:
        return None
    return None if done.returncode else [os.fsdecode(e) for e in done.stdout.split(b"\0") if e]
