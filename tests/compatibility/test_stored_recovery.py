"""The scenarios of recovery of releases 0.6.0 to 0.12.0 keep their verdicts and reports.

In 0.6.0, `plans/recovery` has faults, flows, `tags serves-again`, and clusters whose nodes have the
same name. Release 0.7.0 adds its new forms. The plan of 0.8.0 has only what is new: `steps`, the
side probes of simulator 9, and a failure with a story. That of 0.9.0 has a module of version 5, a
bundled library without a copy, the promises of a cluster, and the confirmations of simulator 10.
That of 0.9.5 (8e6c2b48) has lines that read a status, and `steps` whose arguments choose nodes.
That of 0.10.0 (a5dba293) has variables, parts, a clean-up, rows from a file and a forwarding mock.
That of 0.11.0 has defaults, cells that keep their text, a mock that crashes, and a stale replica.
That of 0.12.0 uses the five rules of the language, and its scenarios have a `record.jsonl`.

`stored/recovery_reports` is the run with seed 5, without the pages and the files that only join
those of the scenarios. From 0.8.0 on, it also omits the trends and the messages between nodes.
From 0.12.0 on, it omits `.planc-files.json`, whose checksum of `run.json` covers the original path.
"""

import html
import shutil
from pathlib import Path

import pytest

from planc.cli.main import main
from planc_runtime.results.summary import ScenarioSummary
from support import launch

from .projects import STORED_MODULES, verdicts

pytestmark = pytest.mark.process

TOTALS = {
    "sixth_release": "4 failed, 4 passed",
    "seventh_release": "4 failed, 1 xfailed, 5 passed",
    "eighth_release": "1 failed, 1 passed",
    "ninth_release": "1 failed, 1 passed",
    "tenth_release": "1 failed, 2 passed",
    "eleventh_release": "1 failed, 4 passed",
    "twelfth_release": "1 failed, 5 passed",
    "thirteenth_release": "1 failed, 2 passed",
}
OUTAGES = ("14 got 500", "still ends with timeout")
STORY = ("POST /write/traffic-0", "during the request; n1 was the leader")
FAILURE_TEXTS = {
    "sixth_release": OUTAGES,
    "seventh_release": OUTAGES,
    "eighth_release": STORY,
    "ninth_release": ("n1 was the leader",),
    "tenth_release": ("n1 was the leader",),
    "eleventh_release": ("n1 was the leader", "the answers of the leader are lost"),
    "twelfth_release": ("n1 was the leader", "stale on n1, while n2 has it"),
    "thirteenth_release": ("n1 was the leader", "value was 1"),
}
_EXPECTED = 'scenario "an outage is expected" {\n'
UPGRADE = (_EXPECTED, _EXPECTED + '  allow outage "the store is ruined"\n')
"""Up to 0.12.0, an expectation could state an outage."""
REPORTS = Path("stored/recovery_reports")
SCENARIOS = Path("recovery/stores/scenarios")


@pytest.fixture(params=TOTALS)
def release(request: pytest.FixtureRequest) -> Path:
    return Path(__file__).parent / request.param


@pytest.fixture
def project(release: Path, tmp_path: Path) -> Path:
    return shutil.copytree(release, tmp_path / "project")


@pytest.mark.parametrize(
    ("release", "module"),
    [
        ("twelfth_release", "stored"),
        ("thirteenth_release", "stored"),
        *((each, "recompiled") for each in TOTALS),
    ],
    indirect=["release"],
)
def test_the_scenarios_keep_their_verdicts(
    release: Path, project: Path, monkeypatch: pytest.MonkeyPatch, module: str
) -> None:
    monkeypatch.chdir(project)
    if module == "recompiled":
        plan = project / "plans/recovery/stores.plan"
        plan.write_text(plan.read_text("utf-8").replace(*UPGRADE), "utf-8")
        assert main(["compile"]) == 0
    options = ("--planc-seed", "5", "generated/recovery")

    done = launch.pytest("-q", *STORED_MODULES, *options, cwd=project)

    assert verdicts(project / "reports") == verdicts(release / REPORTS), done.stdout + done.stderr


def test_the_reports_can_be_rebuilt_with_their_failures(release: Path, project: Path) -> None:
    reports = project / REPORTS

    done = launch.module("planc_runtime.report", str(reports), cwd=project)

    assert TOTALS[release.name] in done.stdout, done.stdout + done.stderr
    assert verdicts(reports) == verdicts(release / REPORTS)
    page = html.unescape((reports / "recovery/stores/index.html").read_text("utf-8"))
    titles = [title(each) for each in (reports / SCENARIOS).iterdir()]
    assert titles
    assert [each for each in titles if each not in page] == []
    assert [text for text in FAILURE_TEXTS[release.name] if text not in page] == []


def title(folder: Path) -> str:
    return ScenarioSummary.read(folder).title


@pytest.mark.parametrize(("workload", "status"), [("forgetting", 1), ("browsing", 0)])
@pytest.mark.parametrize("release", ["sixth_release", "seventh_release"], indirect=True)
def test_a_history_of_two_clusters_can_be_rechecked(
    project: Path, workload: str, status: int
) -> None:
    history = REPORTS / SCENARIOS / "test_one_of_two_clusters_forgets/history.jsonl"
    options = ("--property", "linearizable", "--workload", workload)

    done = launch.planc("recheck", str(history), *options, cwd=project)

    assert done.returncode == status, done.stdout + done.stderr
