"""Each project of `planc init` passes the offered workflows."""

import re
import shlex
from pathlib import Path

import pytest
import yaml

from planc.cli.main import main
from planc.init.system_project import starters

from .conftest import ROOT, commit, make_repository
from .workflow import Action

GUIDE = (ROOT / "docs/how-to/use-in-ci.md").read_text()
REVIEW = yaml.safe_load(re.search(r'plans\.yml"\n(.*?)```', GUIDE, re.S)[1])["jobs"]["review"]
OFFERED = yaml.safe_load((ROOT / "docs/ci/plans.github-workflow.yml").read_text())["jobs"]["plans"]
COMPOSE = (
    "services:\n  api: {image: nginx, ports: ['80:80'], depends_on: [db]}\n  db: {image: redis}"
)
PROJECTS = {
    "example": ["--example"],
    "stack": ["--no-start"],
    **{name: ["--system", name] for name in starters()},
}


@pytest.fixture
def project(tmp_path, monkeypatch):
    folder = make_repository(tmp_path / "project", {"compose.yaml": COMPOSE})
    commit(folder)
    monkeypatch.chdir(folder)
    return folder


def failed_review_steps():
    lines = [step["run"] for step in REVIEW["steps"] if step.get("run", "").startswith("planc ")]
    assert len(lines) == 5
    commands = (line.replace("origin/${{ github.base_ref }}", "main") for line in lines)
    return [command for command in commands if main(shlex.split(command)[1:])]


@pytest.mark.process
@pytest.mark.parametrize("name", PROJECTS)
def test_the_first_pull_request_passes_the_review(project, name):
    assert main(["init", *PROJECTS[name]]) == 0
    assert failed_review_steps() == []


@pytest.mark.process
def test_a_cluster_passes_the_review_once_it_is_filled_in(project):
    assert main(["init", "--command", "kv {port.http}", "--nodes", "3"]) == 0
    plan = Path("plans/cluster.plan")
    text = plan.read_text().replace("{TODO}", "kv").replace("when TODO", "when status.leads", 1)
    plan.write_text(text.replace("when TODO", "when code == 404"))

    assert main(["compile"]) == 0
    assert failed_review_steps() == []


@pytest.mark.system
@pytest.mark.sampled(1)
@pytest.mark.parametrize("name", ["example", "etcd", "redis", "postgres", "nats"])
def test_the_action_runs_it_with_the_offered_inputs(project, tmp_path, capsys, name):
    assert main(["init", *PROJECTS[name]]) == 0
    if "before the first run" in (hints := capsys.readouterr().out):
        pytest.skip(hints)
    [inputs] = [step["with"] for step in OFFERED["steps"] if step.get("id") == "planc"]

    step = Action(project, tmp_path, inputs).run("run")

    assert (step.status, step.outputs["status"]) == (0, "passed"), step.out
