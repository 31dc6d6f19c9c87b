"""A project in which one plan at a time is compiled and run in this process."""

import json
import shutil
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.results.summary import ScenarioSummary
from support.running import ran

_HEAD = """plan "Lifecycle"
client dns over tcp on port line { resolve(name) line "{name}" returns reply }
"""


def service(name: str, *lines: str, **env: object) -> str:
    """Return a service that runs `programs.server`, with a readiness probe."""
    settings = [f'env {key} = "{value}"' for key, value in env.items()]
    probe = () if "unprobed" in lines else ("ports line 7000", "ready tcp on line within 20s")
    body = ['python "programs:server"', *probe, *settings, *(e for e in lines if e != "unprobed")]
    return f"service {name} {{\n  " + "\n  ".join(body) + "\n}\n"


class Project:
    def __init__(self, root: Path) -> None:
        self.root = root

    def run(self, declarations: str, body: str, on: str = "sim") -> ScenarioSummary:
        """Run one scenario. `; ` is a line break."""
        text = f'{_HEAD}{declarations}\nscenario "it" {{\n  {body}\n}}\n'.replace("; ", "\n  ")
        [summary] = ran(self.root, text, on)
        return summary

    def events(self, kind: str) -> list[dict[str, Any]]:
        [log] = self.root.glob("reports/**/scenarios/*/events.jsonl")
        return [e for e in map(json.loads, log.read_text().splitlines()) if e["kind"] == kind]

    def times(self, node: str, state: str = "running") -> list[float]:
        return [e["t"] for e in self.events("node") if (e["node"], e["state"]) == (node, state)]


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Project:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("plans: plans\n")
    shutil.copy(Path(__file__).with_name("programs.py"), tmp_path / "plans")
    return Project(tmp_path)
