"""Tests that `planc diff` and `--changed-since` notice every input of a stack, and no secret."""

import subprocess
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc
from tests.support.compose_oracle import write_files

from planc.execution.impact.affected_scenarios import analyze_impact
from planc.project.project import Project, compiled_plans

pytestmark = pytest.mark.process

COMPOSE = """include: [db/compose.yaml]
services:
  api:
    build: .
    env_file: api.env
    environment: {TOKEN: '${TOKEN}'}
    scale: ${N:-1}
"""
FILES = {
    "planc.yaml": "backend: docker\n",
    ".gitignore": ".env\n.planc\n*.pyc\n",
    ".env": "N=2\nTOKEN=old-secret\n",
    ".dockerignore": "notes\ndb\n*.env\n*.yaml\n",
    "compose.yaml": COMPOSE,
    "api.env": "PASSWORD=old-secret\n",
    "Dockerfile": "FROM scratch\n",
    "src/main.go": "package main\n",
    "db/compose.yaml": "services: {db: {image: 'pg:15', volumes: ['./init:/init']}}\n",
    "db/init/a.sql": "select 1\n",
    "plans/a.plan": 'plan "a"\nuse "compose.yaml"\nscenario "s" { crash api2 }\n',
    "db/tool/Dockerfile": "FROM scratch\n",
    "plans/c.plan": 'plan "c"\nservice tool { build "db/tool" }\n'
    'cluster tools { nodes 1 of tool }\nscenario "u" { crash n1 }\n',
    "plans/b.plan": 'plan "b"\nscenario "t" { wait 1s }\n',
}
CHANGES = {
    "source": ({"src/main.go": "package other\n"}, "the build context `.` (src/main.go)"),
    "new file": ({"src/README.md": "text"}, "the build context `.` (src/README.md)"),
    "env file": ({"api.env": "PASSWORD=new-secret\n"}, "the env file api.env"),
    "mount": ({"db/init/a.sql": "select 2\n"}, "the mount `db/init` (db/init/a.sql)"),
    "include": ({"db/compose.yaml": FILES["db/compose.yaml"].replace("15", "16")}, '-> "pg:16"'),
    "variable": ({"compose.yaml": COMPOSE.replace("{TOKEN}", "{OTHER}")}, "`environment` of"),
    "override": ({"compose.override.yaml": "services: {db: {user: u}}"}, "`user` of the Compose"),
    "own build": ({"db/tool/a.c": ""}, "the build context `db/tool` (db/tool/a.c)"),
    "ignored": ({"notes/a.txt": "a", "src/a.pyc": "", ".env": "N=2\nTOKEN=new-secret\n"}, None),
}


NIGHTLY = ("new file", "mount", "variable", "override")


@pytest.mark.parametrize(
    "name", [pytest.param(e, marks=[pytest.mark.nightly] * (e in NIGHTLY)) for e in CHANGES]
)
def test_a_change_is_noticed(
    name: str, tmp_path: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    change, expected = CHANGES[name]
    monkeypatch.chdir(tmp_path)
    write_files(tmp_path, FILES)
    git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.com"]
    for arguments in (["init", "-qb", "main"], ["add", "."], ["commit", "-qm", "first"]):
        subprocess.run([*git, *arguments], check=True)
    write_files(tmp_path, change)

    done = planc("diff", "--against", "main")
    project = Project.find(tmp_path)
    impact = analyze_impact(project, "main", compiled_plans(project.generate([])).plans)

    assert "-secret" not in done.out + done.err + impact.reason("plans/a.plan", "s")
    assert expected in done.out if expected else "different" not in done.out, done.out
    assert bool(impact.reason("plans/a.plan", "s")) == (name not in ("ignored", "own build"))
    assert bool(impact.reason("plans/c.plan", "u")) == (name == "own build")
    assert not impact.reason("plans/b.plan", "t")


@pytest.mark.parametrize(
    ("context", "changed", "is_affected"),
    [("../api", "api/main.js", True), ("../api", "web/main.js", False), ("..", "web/a.js", True)],
)
def test_a_build_context_outside_the_project_selects_its_scenarios(
    context: str, changed: str, is_affected: bool, tmp_path: Path
) -> None:
    files = {
        "deploy/planc.yaml": "backend: docker\n",
        "deploy/compose.yaml": f"services: {{api: {{build: '{context}'}}}}\n",
        "deploy/plans/a.plan": 'plan "a"\nuse "compose.yaml"\nscenario "s" { crash api }\n',
        "api/main.js": "1\n",
        "web/main.js": "1\n",
    }
    write_files(tmp_path, files)
    git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.com"]
    for arguments in (["init", "-qb", "main"], ["add", "."], ["commit", "-qm", "first"]):
        subprocess.run([*git, *arguments], check=True, cwd=tmp_path)
    write_files(tmp_path, {changed: "2\n"})

    project = Project.find(tmp_path / "deploy")
    impact = analyze_impact(project, "main", compiled_plans(project.generate([])).plans)

    assert bool(impact.reason("plans/a.plan", "s")) == is_affected
