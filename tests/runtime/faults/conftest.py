"""The engine's test project, with nodes that generate background activity.

A fault without an effect is inconclusive, so every fault needs a link, lookup or sync to affect.
"""

from pathlib import Path
from typing import Any

import pytest
from tests.runtime.engine.conftest import HEAD, Project, play

__all__ = ["play", "project"]

QUIET, TALKING = '"greeting": "hello"', '"greeting": "hello", "talks": True'


class TalkingProject(Project):
    def module(self, text: str, head: str = HEAD) -> Path:
        return super().module(text, head.replace(QUIET, TALKING))

    def quiet(self, body: str) -> Any:
        """Run a scenario whose nodes have no background activity."""
        path = self.scenario(body)
        path.write_text(path.read_text().replace(TALKING, QUIET))
        return self.run(path)


@pytest.fixture
def project(tmp_path: Path) -> TalkingProject:
    return TalkingProject(tmp_path)
