"""`planc init --system NAME` followed by `planc run` passes on the real server."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from planc.scaffold.system_project import starters

pytestmark = [pytest.mark.system, pytest.mark.nightly]


@pytest.mark.parametrize("system", starters())
def test_a_starter_passes(system: str, tmp_path: Path) -> None:
    def planc(*arguments: str) -> subprocess.CompletedProcess[str]:
        command = [sys.executable, "-m", "planc", *arguments]
        return subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=900)

    if "before the first run" in (hints := planc("init", "--system", system).stdout):
        pytest.skip(hints)
    done = planc("run")
    if "mysqld is MariaDB" in done.stdout:
        pytest.skip("MySQL is not first on the PATH")
    assert done.returncode == 0, done.stdout + done.stderr
