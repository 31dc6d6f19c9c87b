"""Selection of the files of a project that are sent to other hosts."""

from __future__ import annotations

import os
from collections.abc import Collection
from pathlib import Path

from planc.errors import UsageError

_MAX_PROJECT_SIZE = 200_000_000
"""The maximum size of a project's files, in bytes."""
_EXCLUDED = ("__pycache__", "node_modules")


def project_files(
    root: Path, outputs: Collection[Path], *, hidden: Collection[str] = ()
) -> list[Path]:
    """List the files without outputs, environments and hidden files other than those named.

    Raises UsageError if they are too large.
    """
    found: list[Path] = []
    for folder, folders, files in os.walk(root):
        here = Path(folder)
        folders[:] = sorted(
            each for each in folders
            if not each.startswith(".") and each not in _EXCLUDED and here / each not in outputs
            and not (here / each / "pyvenv.cfg").exists()
        )  # fmt: skip
        found += (here / e for e in sorted(files) if not e.startswith(".") or e in hidden)
    if sum(path.lstat().st_size for path in found) > _MAX_PROJECT_SIZE:
        raise UsageError(
            f"the project has more than {_MAX_PROJECT_SIZE // 1_000_000} MB",
            "run in a folder of its own, with planc.yaml, the plans and the services",
        )
    return found
