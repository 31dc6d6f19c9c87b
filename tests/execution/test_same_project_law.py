"""The law that a scenario sees the same project under `run`, `hunt`, `mutate` and pytest.

Each project configures its service through pytest in another way. The service works without that,
so only its own record shows which configuration it has got.
"""

import json
import os
from pathlib import Path

import pytest
from tests.commands.cli.conftest import planc

from support import launch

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
from planc_host.forked_call import in_parent

def note():
    has_path = any(each.endswith("team_path") for each in sys.path)
    row = has_path or "TEAM" in os.environ, "PYTEST_VERSION" in os.environ
    # The simulation's own writes are discarded.
    in_parent(exec, f"with open('seen', 'a') as file: print(*{row}, file=file)", {})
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

    def run(files, *command):
        # With this variable, each session needs a new interpreter.
        if "site/team.py" in files:
            monkeypatch.setenv("PYTHONPATH", str(tmp_path / "site"), prepend=os.pathsep)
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
@pytest.mark.sampled(1)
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


REAL_PLAN = """plan "Real"
service app {
  command "python3 -c 'import signal; print(1); signal.pause()'"
  ready log "1" within 20s
}
cluster one { nodes 1 of app }
scenario "it is down" { expect not n1.running }
"""
BUSY_SERVICE = SERVICE.replace(
    "async def main(node):",
    "async def main(node):\n    for _ in range(200_000):\n        await asyncio.sleep(0)",
)


def project_with(root, settings, plan, service=SERVICE):
    (root / "plans").mkdir(parents=True)
    (root / "planc.yaml").write_text(settings)
    for name, text in {"a.plan": plan, "service.py": service, "witness.py": WITNESS}.items():
        (root / "plans" / name).write_text(text)
    return root


def result_in(project):
    [file] = project.glob("reports/*/scenarios/*/summary.json")
    summary = json.loads(file.read_text())
    file.unlink()
    return summary["backend"], summary["verdict"]


@pytest.mark.only_on("Linux")
@pytest.mark.parametrize("options", [[], ["-n", "2"]])
@pytest.mark.sampled(1)
def test_pytest_gives_each_project_the_backend_settings_and_verdict_of_a_run(
    tmp_path, monkeypatch, options
):
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)
    projects = [
        project_with(tmp_path / "real", "backend: local", REAL_PLAN),
        project_with(
            tmp_path / "tight", "budget: {events: 10, cpu-seconds: off}", PLAN, BUSY_SERVICE
        ),
        project_with(tmp_path / "plain", "", PLAN, BUSY_SERVICE),
    ]
    for project in projects:
        launch.planc("run", cwd=project)
    of_run = list(map(result_in, projects))

    done = launch.pytest(*options, cwd=tmp_path)

    assert of_run == [("local", "failed"), ("sim", "failed"), ("sim", "passed")]
    assert (done.returncode, list(map(result_in, projects))) == (1, of_run), done.stdout


@pytest.mark.parametrize(
    ("backend", "reason"),
    [
        ("external", "--planc-backend external"),
        ("kubernetes", "--planc-backend kubernetes"),
    ],
)
def test_pytest_names_what_its_backend_skips_and_fails_if_that_is_all(tmp_path, backend, reason):
    project_with(tmp_path, f"backend: {backend}", REAL_PLAN)
    alone = launch.pytest("-q", cwd=tmp_path)
    (tmp_path / "test_own.py").write_text("def test_own(): pass")
    among_others = launch.pytest("-q", cwd=tmp_path)

    assert (alone.returncode, among_others.returncode) == (1, 0)
    assert reason in among_others.stdout
    assert result_in(tmp_path) == (backend, "skipped")
