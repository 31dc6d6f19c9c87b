"""Tests of the copy in which programs run on a host without namespaces."""

import json
from pathlib import Path

import pytest

from planc_host.project_copy import ProjectCopy

pytestmark = pytest.mark.only_on("Linux")


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("/app:/app/src", "/store/app:/store/app/src"),
        ("--db=sqlite:////app/db", "--db=sqlite:////store/app/db"),
        *((each, each) for each in ("/srv/app", "/apple", "redis://app:1", "http://host/app")),
        *((each, each) for each in ("/store/app/x", "/app/.planc/x", "/app/reports/data")),
    ],
)
def test_only_the_paths_of_the_project_are_relocated(text, expected):
    copy = ProjectCopy(Path("/app"), Path("/store"), [Path("/app/reports")])
    assert copy.relocated(text) == expected


def test_a_path_in_json_is_relocated():
    copy = ProjectCopy(Path("/café"), Path("/store"))
    assert json.loads(copy.relocated(json.dumps("/café/db"))) == "/store/café/db"


def test_an_environment_imports_the_copy_and_the_repository_stays_in_reach(tmp_path):
    project = tmp_path / "repository/api"
    files = {
        "../.git/HEAD": "",
        "../shared/schema": "shared",
        ".venv/pyvenv.cfg": "",
        ".venv/bin/serve": f"#!{project}/.venv/bin/python",
        ".venv/lib/python3/site-packages/api.pth": f"{project}/src",
    }
    project.mkdir(parents=True)
    for name, text in files.items():
        (project / name).parent.mkdir(parents=True, exist_ok=True)
        (project / name).write_text(text)
    copy = ProjectCopy(project, tmp_path / "store")

    copy.make()

    for name, text in files.items():
        assert (project / name).read_text() == text
        assert (copy.root / name).read_text() == text.replace(str(project), str(copy.root))
