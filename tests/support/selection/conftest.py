"""A fixture that runs a small suite with the plug-ins of this folder."""

import os
from pathlib import Path

import pytest

from support import launch

SETTINGS = f"""[pytest]
pythonpath = "{Path(__file__).parents[2].as_posix()}"
filterwarnings = ignore::pytest.PytestUnknownMarkWarning
"""


@pytest.fixture
def session(tmp_path):
    (tmp_path / "pytest.ini").write_text(SETTINGS)
    (tmp_path / "conftest.py").write_text("pytest_plugins = ['support.selection']\n")
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests/durations.json").write_text('{"fast_cases": {}, "files": {}}')
    environment = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    return lambda *options: launch.pytest(*options, cwd=tmp_path, env=environment)


@pytest.fixture
def selected(session):
    def collect(*options):
        done = session("--collect-only", "-q", *options)
        assert done.returncode == 0, done.stdout + done.stderr
        return [line.partition("::")[2] for line in done.stdout.splitlines() if "::" in line]

    return collect
