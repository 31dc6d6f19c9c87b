"""Selection of the files of a project that are sent to other hosts."""

import os
import re
from collections.abc import Collection
from pathlib import Path

from planc.errors import UsageError

_MAX_PROJECT_SIZE = 200_000_000
"""The maximum size of a project's files, in bytes."""
_EXCLUDED = ("__pycache__", "node_modules")
_IMAGE_CONFIG = re.compile(rb"[0-9a-f]{64}\.json\0")
"""The name of the first member in an archive of `planc kubernetes image`."""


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
    found = [path for path in found if not _is_image_archive(path)]
    if sum(path.lstat().st_size for path in found) > _MAX_PROJECT_SIZE:
        largest = max(found, key=lambda path: path.lstat().st_size).relative_to(root)
        raise UsageError(
            f"the project has more than {_MAX_PROJECT_SIZE // 1_000_000} MB; "
            f"its largest file is {largest}",
            "run in a folder of its own, with planc.yaml, the plans and the services",
        )
    return found


def _is_image_archive(path: Path) -> bool:
    if path.suffix != ".tar" or not path.is_file() or not os.access(path, os.R_OK):
        return False
    with path.open("rb") as file:
        return _IMAGE_CONFIG.match(file.read(100)) is not None
