"""`planc diff`, `--changed-since` and `--watch` notice every input of a release."""

import subprocess
from pathlib import Path

import pytest
from tests.support.compose_oracle import write_files

from planc.cli.main import main
from planc.execution.impact.affected_scenarios import analyze_impact
from planc.execution.impact.plan_fingerprints import input_files
from planc.project.project import Project, compiled_plans

pytestmark = pytest.mark.process

CHART = """plan "a"
use "planc/etcd"
extend etcd_nodes {
  statefulset "etcd"
  chart "charts/etcd"
  values "ci.yaml"
  values { election: param.election_ms }
  addresses "a", "b", "c"
}
scenario "s" {
  abort when error rate > 20%
  run etcd_load for 9s { at 1s evict n1 }
}
"""
MANIFESTS = """plan "b"
service web { ports http 80 }
scenario "t" {
  cluster front {
    nodes 2 of web
    deployment "web"
    manifests "k8s"
  }
  roll out front
}
"""
FILES = {
    "planc.yaml": "plans: plans\n",
    ".gitignore": ".planc\n",
    "charts/etcd/Chart.yaml": "name: etcd\n",
    "charts/etcd/templates/a.yaml": "a: 1\n",
    "ci.yaml": "a: 1\n",
    "k8s/web.yaml": "a: 1\n",
    "plans/a.plan": CHART,
    "plans/b.plan": MANIFESTS,
}


def edit(old: str, new: str) -> dict[str, str]:
    return {"plans/a.plan": CHART.replace(old, new)}


CHANGES = {
    "template": ({"charts/etcd/templates/a.yaml": "a: 2\n"}, "the chart `charts/etcd`"),
    "manifest": ({"k8s/new.yaml": "a: 1\n"}, "the manifest `k8s` (k8s/new.yaml)"),
    "values file": ({"ci.yaml": "a: 2\n"}, "the values file ci.yaml"),
    "value": (edit("param.election_ms", "9"), "chart values"),
    "pods": (edit('statefulset "etcd"', 'selector "a=b"'), "the pods of"),
    "address": (edit('"c"', '"d"'), "the addresses of"),
    "fault": (edit("evict", "delete pod of"), "delete pod of n1"),
    "abort": (edit("20%", "90%"), "90%"),
}
IN_CI = ("template", "manifest")


@pytest.mark.parametrize(
    "name", [pytest.param(e, marks=[pytest.mark.nightly] * (e not in IN_CI)) for e in CHANGES]
)
def test_a_change_is_noticed(
    name: str, tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    change, expected = CHANGES[name]
    monkeypatch.chdir(tmp_path)
    write_files(tmp_path, FILES)
    git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.com"]
    for arguments in (["init", "-qb", "main"], ["add", "."], ["commit", "-qm", "first"]):
        subprocess.run([*git, *arguments], check=True)
    write_files(tmp_path, change)

    main(["diff", "--against", "main"])
    project = Project.find(tmp_path)
    result = project.generate([])
    impact = analyze_impact(project, "main", compiled_plans(result).plans)

    assert expected in " ".join(capsys.readouterr().out.split())
    assert bool(impact.reason("plans/a.plan", "s")) == (name != "manifest")
    assert bool(impact.reason("plans/b.plan", "t")) == (name == "manifest")
    assert input_files(result) >= change.keys()
