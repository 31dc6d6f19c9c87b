"""The findings that earlier releases saved fail with their bug, and pass without it."""

import json
import shutil
from pathlib import Path

import pytest

from planc_vocabulary.simulator_versions import CURRENT
from support import launch

pytestmark = pytest.mark.process

FINDINGS = sorted(Path(__file__).parent.glob("*_release/plans/found/*.plan"))


@pytest.fixture(params=FINDINGS, ids=lambda path: path.parents[2].name)
def finding(request):
    return request.param


@pytest.fixture
def run(tmp_path, finding):
    release = finding.parents[2]
    unused = shutil.ignore_patterns("stored", "generated")
    project = shutil.copytree(release, tmp_path / "project", ignore=unused)

    def run(reports, *options):
        plan = str(finding.relative_to(release))
        done = launch.planc("run", plan, "--on", "sim", "--reports", reports, *options, cwd=project)
        paths = list((project / reports).glob("found/*/scenarios/*/summary.json"))
        assert len(paths) == 1, done.stdout + done.stderr
        return done.returncode, json.loads(paths[0].read_text("utf-8"))

    return run


def test_a_finding_shows_its_bug(run):
    status, broken = run("broken", "--plant", "memory_only")
    failed = [each["text"] for each in broken["expectations"] if each["result"] == "failed"]
    assert status == 1
    assert "expect history is linearizable" in failed

    status, healthy = run("healthy", "--simulator", CURRENT)
    assert (status, healthy["verdict"], healthy["seed_search"]) == (0, "passed", "")


@pytest.mark.sampled(2)
def test_a_finding_of_an_earlier_simulator_passes_with_further_seeds(run, finding):
    status, healthy = run("healthy")

    assert (status, healthy["verdict"]) == (0, "passed")
    is_of_earlier_simulator = f"simulator {CURRENT}\n" not in finding.read_text("utf-8")
    assert ("planc tried 20 seeds" in healthy["seed_search"]) == is_of_earlier_simulator
