"""Commands of a project whose virtual environment is neither active nor planc's."""

import sys
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.init.recording.recorded_command import RecordedCommand
from support.running import ran
from support.virtual_environments import MODULE, create, program

pytestmark = [pytest.mark.process, pytest.mark.realtime, pytest.mark.only_on("Linux")]

PLAN = """
plan "Own environment"

service web {
  needs   module only_in_the_project from wheel "server"
  needs   binary serve from wheel "server"
  build command "python own.py"
  setup   "sh -c 'python {project}/own.py'"
  command "serve --bind {node.ip} {port.http}"
  ports   http 8000
}

service idle {
  python "idle:main"
  setup  "python {project}/own.py"
  ports  http 8000
}

client tools over exec {
  check() run "python own.py"
}

cluster webs {
  nodes 1 of web
  nodes 1 of idle
}

scenario "every command uses it" {
  let there = exec "python {project}/own.py" on n1
  let tool = exec "project-bundler" on n2
  expect call tools.check() on n1
  expect there.exit == 0 and tool.exit == 0
}
"""
OWN = f"import importlib.util, {MODULE}\nassert not importlib.util.find_spec('planc_runtime')\n"
IDLE = """
import asyncio

async def main(node):
    server = await asyncio.start_server(lambda _, writer: writer.close(), node.address, 8000)
    await server.serve_forever()
"""


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("backend: local\n")
    (tmp_path / "own.py").write_text(OWN)
    (tmp_path / "idle.py").write_text(IDLE)
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("VIRTUAL_ENV", raising=False)
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=":")
    return tmp_path


def test_every_kind_of_command_uses_it(project: Path) -> None:
    create(project / ".venv")
    program(project / "node_modules/.bin/project-bundler")
    [result] = ran(project, PLAN, on="local")
    assert result.verdict == "passed", result
    assert main(["check", "--on", "local"]) == 0


def test_a_build_may_create_it(project: Path) -> None:
    create(project / "prepared")
    plan = """
    plan "Fresh clone"
    service web {
      sandbox
      build command "ln -s prepared .venv"
      command "serve --bind {node.ip} {port.http}"
      ports   http 8000
    }
    cluster webs { nodes 1 of web }
    scenario "it starts" { expect ready(n1) }
    """
    [result] = ran(project, plan, on="local")
    assert result.verdict == "passed", result


def test_a_recorded_command_uses_it(project: Path) -> None:
    create(project / "venv")
    assert RecordedCommand(project, "python own.py").run({}, lambda: None) == 0
