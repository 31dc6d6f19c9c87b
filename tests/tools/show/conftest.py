"""Fixture for Mermaid's own parser, if it is installed."""

import json
import os
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

FOLDER = Path(__file__).parent / "mermaid"
INSTALL = "npm install --prefix tests/tools/show/mermaid --no-package-lock"
Parse = Callable[[list[str]], list[dict[str, Any]]]


@pytest.fixture(scope="session")
def mermaid() -> Parse:
    """Parse diagrams in one process, with the library that GitHub uses."""
    if not (FOLDER / "node_modules" / "mermaid").is_dir() or shutil.which("node") is None:
        message = f"Mermaid is not installed: {INSTALL}"
        if os.environ.get("PLANC_REQUIRE_SYSTEMS") == "1":
            pytest.fail(message)
        pytest.skip(message)

    def parse(diagrams: list[str]) -> list[dict[str, Any]]:
        done = subprocess.run(
            ["node", "parse.mjs"],
            cwd=FOLDER,
            input=json.dumps(diagrams),
            capture_output=True,
            text=True,
            timeout=120,
        )
        assert done.returncode == 0, done.stderr
        answers: list[dict[str, Any]] = json.loads(done.stdout)
        return answers

    return parse
