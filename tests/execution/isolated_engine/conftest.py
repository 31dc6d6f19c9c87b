"""Fixtures that run planc under an emulation, against an engine that shares nothing with it.

PLANC_ISOLATED_ENGINE names such an engine that is already running, and has its base images.
"""

import os
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from planc.execution.remote.runner_image.on_engine import base_image
from support import emulation
from support.docker import require_engine
from support.isolated_engine import Laptop, isolated_engine, leftovers

collect_ignore = ["laptop"]


@pytest.fixture(scope="session")
def engine(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    if address := os.environ.get("PLANC_ISOLATED_ENGINE"):
        yield address
        return
    require_engine()
    if os.geteuid() != 0:
        pytest.skip("only root can start an engine")
    with isolated_engine(tmp_path_factory.mktemp("engine", numbered=False)) as address:
        yield address


@pytest.fixture
def laptop(engine: str, tmp_path: Path) -> Iterator[Laptop]:
    """A Mac with the project of `laptop`. A test fails if it leaves anything in the engine."""
    home = Path(shutil.copytree(Path(__file__).with_name("laptop"), tmp_path / "laptop"))
    variables = {"DOCKER_HOST": engine, "BASE": base_image(), "FROM_SHELL": "shell"}
    yield Laptop(home / "project", emulation.MACOS, variables)
    assert leftovers(engine) == []
