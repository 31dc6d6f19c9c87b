"""The law that a scenario sees the same project under `run`, `hunt` and `mutate`.

Each project configures its service through pytest in another way. The service works without that,
so only its own record shows which configuration it has got.
"""

import os
from pathlib import Path

import pytest
from tests.commands.cli.conftest import planc

__all__ = ["planc"]
pytestmark = pytest.mark.process

PLAN = """plan "Same"
service app {
  python "service:main"
  ports http 8000
  plant silent "never answers" { env SILENT = "1" }
}
client web over http on port http { ping() GET "/" }
cluster one { nodes 1 of app }
workload traffic on one {
  client web
  rate 5/s
}
scenario "it answers" {
  catches silent
  python "witness:note"()
  call web.ping()
  run traffic for 1s
  expect ready(one)
}
"""
SERVICE = """
import asyncio, os

async def serve(reader, writer):
    await reader.read(9999)
    if not os.environ.get("SILENT"):
        writer.write(b"HTTP/1.1 200 OK\\r\\nConnection: close\\r\\nContent-Length: 0\\r\\n\\r\\n")
    writer.close()

async def main(node):
    await (await asyncio.start_server(serve, node.ip, 8000)).serve_forever()
"""
WITNESS = """
import os, sys

def note():
    has_path = any(each.endswith("team_path") for each in sys.path)
    with open("seen", "a") as file:
        print(has_path or "TEAM" in os.environ, "PYTEST_VERSION" in os.environ, file=file)
"""
SETS = "import os\nos.environ['TEAM'] = '1'\n"
FIXTURE = """
import pytest
@pytest.fixture(autouse=True)
def team(monkeypatch):
    monkeypatch.setenv("TEAM", "1")
"""
PROJECTS = {
    "addopts": {"pytest.ini": "[pytest]\naddopts = -p team -k answers", "team.py": SETS},
    "pythonpath": {"tox.ini": "[pytest]\npythonpath = team_path"},
    "conftest above the modules": {
        "planc.yaml": "generated: tests/generated",
        "tests/conftest.py": FIXTURE,
    },
    "installed plug-in": {
        "site/team.py": SETS,
        "site/team-1.dist-info/METADATA": "Name: team\nVersion: 1\n",
        "site/team-1.dist-info/entry_points.txt": "[pytest11]\nteam = team\n",
    },
}
HUNT = ("hunt", "--random", "--runs", "2", "--seed", "1", "-n", "1")


@pytest.fixture
def seen_by(tmp_path, monkeypatch, planc):
    """Return, for each run of a command, whether it was configured and whether pytest ran it."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("PYTEST_VERSION")
    monkeypatch.setenv("PYTHONPATH", str(tmp_path / "site"), prepend=os.pathsep)

    def run(files, *command):
        plans = {"plans/a.plan": PLAN, "plans/service.py": SERVICE, "plans/witness.py": WITNESS}
        for name, text in ({"planc.yaml": "backend: sim", "seen": ""} | plans | files).items():
            Path(name).parent.mkdir(parents=True, exist_ok=True)
            Path(name).write_text(text)
        done = planc(*command)
        rows = [line.split() for line in Path("seen").read_text().splitlines()]
        assert rows, done.out + done.err
        return [(configured == "True", by_pytest == "True") for configured, by_pytest in rows]

    return run


@pytest.mark.parametrize("project", PROJECTS)
@pytest.mark.sampled(2)
def test_every_run_of_each_command_is_configured(seen_by, project):
    for command in (("run",), HUNT, ("mutate",)):
        assert set(seen_by(PROJECTS[project], *command)) == {(True, True)}, command
    assert not list(Path().rglob(".hunt-*"))


def test_a_hunt_ignores_the_selection_and_drops_pytest_where_it_changes_nothing(seen_by):
    files = {
        "pytest.ini": "[pytest]\naddopts = -m smoke -n 2 --planc-repeat 9 test_own.py",
        "test_own.py": "raise SystemExit",
    }
    first, *others = seen_by(files, *HUNT)
    assert (first, set(others)) == ((False, True), {(False, False)})


@pytest.mark.parametrize(
    ("name", "section"), [("setup.cfg", "tool:pytest"), (".pytest.ini", "pytest")]
)
@pytest.mark.sampled(1)
def test_a_hunt_finds_each_file_of_settings_above_the_modules(seen_by, name, section):
    files = {
        "planc.yaml": "generated: tests/generated",
        f"tests/{name}": f"[{section}]\npythonpath = team_path",
    }
    assert set(seen_by(files, *HUNT)) == {(True, True)}
