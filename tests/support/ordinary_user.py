"""A user whose only privilege is access to the container engine's socket."""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

import pytest

from planc_runtime.backends.docker import engine_probe
from support.docker import require_engine
from support.sandboxes import copy_parser

_ID = 54321
"""A uid and gid that no image of the tests uses."""


class OrdinaryUser:
    """A context manager for the user and its home. It skips the test unless this is root."""

    def __enter__(self) -> OrdinaryUser:
        require_engine()
        self._group = os.stat(engine_probe.probe()["socket"]).st_gid
        if os.geteuid() != 0:
            pytest.skip("only root can change the user")
        self.home = Path(tempfile.mkdtemp())
        return self

    def __exit__(self, *error: object) -> None:
        shutil.rmtree(self.home)

    def run(self, argv: Sequence[str], folder: Path) -> subprocess.CompletedProcess[str]:
        """Give the user all files in its home, and run a program."""
        copy_parser(self.home)
        for path in (self.home, *self.home.rglob("*")):
            os.chown(path, _ID, _ID, follow_symlinks=False)
        return subprocess.run(
            argv,
            cwd=folder,
            env={**os.environ, "HOME": str(self.home), "TMPDIR": str(self.home)},
            user=_ID,
            group=_ID,
            extra_groups=[self._group],
            capture_output=True,
            text=True,
            timeout=900,
        )

    def foreign_directories(self) -> list[Path]:
        """Return the directories in the user's home whose files it could not delete."""
        folders = (path for path in self.home.rglob("*") if path.is_dir())
        return [path for path in folders if path.lstat().st_uid != _ID]
