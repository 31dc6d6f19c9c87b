"""The conformance tests that run whole plans: every setting of a service and every client protocol.

    from planc_runtime.testing.conformance.plan_suite import TestPlans

They need the `backend` fixture, whose name must be registered as a plug-in. The plans are in
`project`, and the tags of a scenario name what it covers. A backend opts in with the import above,
because the rest of the suite requires only the `World` and `Node` interfaces.
"""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from planc_runtime.interfaces.backend import Backend

PROJECT = Path(__file__).with_name("project")
PLANS = sorted(path.name for path in (PROJECT / "plans").glob("*.plan"))
_TIMEOUT = 900.0


def covered(kind: str) -> set[str]:
    """Return the names that the plans cover. `kind` is "setting" or "protocol"."""
    texts = ((PROJECT / "plans" / plan).read_text(encoding="utf-8") for plan in PLANS)
    return {name for text in texts for name in re.findall(rf"\b{kind}_(\w+)", text)}


def copy_project(folder: Path, config: str = "") -> Path:
    """Copy the plans to a new project with this planc.yaml, and return its root."""
    root = folder / "project"
    shutil.copytree(PROJECT, root, ignore=shutil.ignore_patterns("__pycache__"))
    (root / "planc.yaml").write_text(config, encoding="utf-8")
    return root


def run_command(backend: str, plan: str, *, as_root: bool) -> list[str]:
    """Return the command that runs a plan and fails unless the backend can run all of it."""
    selection = [] if as_root else ["-m", "not needs_root"]
    options = ["--on", backend, *selection]
    return [sys.executable, "-m", "planc", "run", f"plans/{plan}", *options]


class TestPlans:
    @pytest.fixture
    def project_config(self) -> str:
        """The content of planc.yaml. Override this fixture to configure the backend."""
        return ""

    @pytest.mark.parametrize("plan", PLANS)
    def test_every_scenario_passes(
        self, backend: Backend, plan: str, project_config: str, tmp_path: Path
    ) -> None:
        ended = subprocess.run(
            run_command(backend.name, plan, as_root=os.geteuid() == 0),
            cwd=copy_project(tmp_path, project_config),
            capture_output=True,
            text=True,
            timeout=_TIMEOUT,
            check=False,
        )
        assert ended.returncode == 0, ended.stdout + ended.stderr
