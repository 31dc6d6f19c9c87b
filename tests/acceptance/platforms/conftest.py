"""Projects whose commands run in a process that believes it is on macOS or Windows."""

import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from support import emulation

collect_ignore = ["project"]
Python = Callable[..., subprocess.CompletedProcess[str]]


@pytest.fixture
def python(tmp_path: Path) -> Python:
    """Return a function that runs Python on a system, in a folder. `linux` means no emulation."""

    def run(
        system: str, folder: Path, *arguments: str, **options: bool
    ) -> subprocess.CompletedProcess[str]:
        if sys.platform not in ("linux", system):
            pytest.skip("only Linux emulates other systems")
        variables = emulation.environment(system, tmp_path, os.environ, **options)
        return subprocess.run(
            [sys.executable, *arguments],
            cwd=folder,
            env=variables | {"PYTHONIOENCODING": "utf-8", "DOCKER_HOST": f"unix://{tmp_path}/none"},
            capture_output=True,
            encoding="utf-8",
            check=False,
        )

    return run
