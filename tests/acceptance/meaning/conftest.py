from pathlib import Path

import pytest

from .compiled import Project


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> Project:
    return Project(tmp_path_factory.mktemp("meaning"))


@pytest.fixture
def local_project(tmp_path: Path) -> Project:
    return Project(tmp_path, "local")
