"""`make run` shows what the README promises, and succeeds only if it has caught its bug."""

import json
import os
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest
from tests.acceptance.auditor import require_no_contradiction

from support.rechecks import require_same_on_recheck

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]

ROOT = Path(__file__).parents[3]
PLANC = """#!/bin/sh
for reports; do :; done
case "$*" in
*--coverage*) exit {sim} ;;
*etcd.plan*) exit {etcd} ;;
esac
mkdir -p "$reports/a/scenarios/new"
echo '{summary}' >"$reports/a/scenarios/new/summary.json"
exit {bug}
"""
"""A stub with the exit status of each of the three runs, and the result of the last."""


def make_run(programs: Path, reports: Path) -> subprocess.CompletedProcess[str]:
    """Run the target without its installation."""
    command = ["make", "run", "--old-file=.venv/.for-run", f"BIN={programs}", f"REPORTS={reports}"]
    variables = os.environ | {"MAKEFLAGS": "", "VENV": ".venv"}
    return subprocess.run(command, cwd=ROOT, env=variables, capture_output=True, text=True)


def summary_with(verdict: str, concern: str = "safety") -> str:
    check = {"kind": "check", "concern": concern, "result": verdict}
    return json.dumps({"verdict": verdict, "expectations": [check]})


def test_it_measures_coverage_runs_etcd_and_shows_a_lost_write(tmp_path: Path) -> None:
    done = make_run(Path(sys.executable).parent, tmp_path)

    assert done.returncode == 0, done.stdout + done.stderr
    summaries = (tmp_path / each / "summary.json" for each in ("", "etcd-run", "bug-run"))
    counts = [json.loads(each.read_bytes())["counts"] for each in summaries]
    assert counts == [{"passed": 2}, {"passed": 1}, {"failed": 1}], done.stdout
    require_no_contradiction(tmp_path)
    require_same_on_recheck(tmp_path)
    coverage = ElementTree.parse(tmp_path / "_coverage/coverage.xml").getroot()
    assert float(coverage.attrib["line-rate"]) > 0.5
    story = done.stdout.partition("3 of 3")[2]
    assert "no acknowledged write is lost" in story
    assert "ack_before_quorum" in story


@pytest.mark.parametrize(
    ("change", "succeeds"),
    [
        ({}, True),
        ({"etcd": 3}, True),
        ({"etcd": 1}, False),
        ({"etcd": 137}, False),
        ({"sim": 1}, False),
        ({"bug": 2}, False),
        ({"bug": 0, "summary": summary_with("passed")}, False),
        ({"summary": summary_with("error")}, False),
        ({"summary": summary_with("failed", "liveness")}, False),
    ],
)
def test_only_the_planted_bug_may_fail_and_it_must(
    tmp_path: Path, change: dict[str, object], succeeds: bool
) -> None:
    usual = {"sim": 0, "etcd": 0, "bug": 1, "summary": summary_with("failed")}
    (tmp_path / "planc").write_text(PLANC.format_map(usual | change))
    (tmp_path / "planc").chmod(0o755)
    (tmp_path / "python").symlink_to(sys.executable)
    earlier = tmp_path / "bug-run/a/scenarios/earlier/summary.json"
    earlier.parent.mkdir(parents=True)
    earlier.write_text(summary_with("failed"))

    assert (make_run(tmp_path, tmp_path).returncode == 0) == succeeds
