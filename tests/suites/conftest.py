"""Fixtures for the tests of planc inside a team's own pytest suite."""

from pathlib import Path

import pytest
from tests.suites.repository import Repository


@pytest.fixture
def repository(tmp_path: Path) -> Repository:
    return Repository(tmp_path / "repository")
