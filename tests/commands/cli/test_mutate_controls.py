"""`planc mutate --controls` and `planc run --control`, in a project without planted bugs."""

import json
import shlex
import sqlite3
import xml.etree.ElementTree as ET
from contextlib import closing

import pytest

pytestmark = pytest.mark.process

PLAN = """plan "Controls"
use "systems/register.plan"
cluster one { nodes 1 of register }
workload traffic on one {
  client kv
  rate 100/s
}
scenario "weak <b>" {
  call kv.write("a", "1")
  expect call kv.read("a") has code == 200
}
scenario "nothing to break" {
  expect log(n1) contains "listening"
}
scenario "as fast as ever" {
  run traffic for 3s
  expect p50 latency not slower than baseline by 50%
}
"""


@pytest.fixture
def register(tmp_path, monkeypatch, planc):
    monkeypatch.chdir(tmp_path)
    assert planc("init").status == 0
    (tmp_path / "plans/first.plan").write_text(PLAN)
    return tmp_path


def test_a_surviving_expectation_is_reported_everywhere_and_can_be_replayed(register, planc):
    done = planc("mutate", "--controls", "-k", "weak or nothing", "--seed", "7", "-n", "2")

    assert done.status == 1, done.out + done.err
    assert "passes when writes are acknowledged and dropped" in done.out
    assert "to strengthen it: read each key" in done.out
    assert "note: no control is relevant for first.plan:12  `nothing to break`" in done.out
    assert "2 scenarios: 1 detected, 1 survived, 1 without a control" in done.out
    folder = register / "reports/mutate/controls"
    assert list(folder.rglob("junit.xml")) == [folder / "junit.xml"]
    suite = ET.parse(folder / "junit.xml").find("testsuite")
    assert [suite.get(name) for name in ("tests", "failures", "skipped")] == ["5", "1", "1"]
    assert {each.get("file") for each in suite.iter("testsuite")} == {"plans/first.plan"}
    assert "| `dropped-writes` | **survived** |" in (folder / "matrix.md").read_text()
    page = (folder / "index.html").read_text()
    assert "weak &lt;b&gt;" in page
    assert '<table class="controls"' not in page, "the timeline lays out that class as a row"
    pairs = json.loads((folder / "matrix.json").read_text())["scenarios"][0]["pairs"]
    for pair in pairs:
        path, _, anchor = pair["report"].partition("#")
        assert f'href="{pair["report"]}"' in page
        assert f'id="{anchor}"' in (folder / path).read_text()
    (detected,) = (pair for pair in pairs if pair["result"] == "detected")

    replayed = planc(*shlex.split(detected["replay"])[1:])

    assert replayed.status == 1
    assert "--seed 7 --control error-responses:load=no,lines=10" in replayed.out


def test_a_run_under_a_control_feeds_neither_baselines_nor_trends(register, planc):
    planc("run", "-k", "fast", "--control", "slowdown:delay=5ms,from=start")

    (summary,) = register.glob("reports/first/scenarios/*+control-slowdown/summary.json")
    page = (register / "reports/first/index.html").read_text()
    assert "Run under the control <code>slowdown" in page
    assert "not kept as a baseline" in summary.read_text()
    assert not list(register.glob(".planc/baselines/*"))
    with closing(sqlite3.connect(register / "reports/trends.sqlite")) as trends:
        assert trends.execute("SELECT count(*) FROM runs").fetchone() == (0,)


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("run --control stale-read", "stale-reads"),
        ("run --control late-responses:delay=x", "must be a duration"),
        ("run --control stale-reads --shrink", "`--shrink` cannot be combined with `--control`"),
        ("mutate --controls --source", "`--source` cannot be combined with `--controls`"),
        ("mutate -k weak", "`-k` needs `--controls`"),
    ],
)
def test_wrong_options_are_explained(project, planc, command, message):
    done = planc(*command.split())

    assert done.status == 2
    assert message in done.err


@pytest.mark.nightly
@pytest.mark.system
def test_a_campaign_that_tests_nothing_is_not_clean(register, planc, monkeypatch):
    monkeypatch.delenv("PLANC_REQUIRE_SYSTEMS", raising=False)
    missing = """service absent {
      needs binary nosuchd from package "nosuchd"
      command "nosuchd"
    }
    service idle { command "sleep 100" }
    cluster c { nodes 1 of absent }
    scenario "unavailable" { expect n1.running }
    scenario "untested" {
      cluster c { nodes 1 of idle }
      expect n1.running
    }
    """
    (register / "plans/first.plan").write_text(f'plan "Missing"\n{missing}')

    whole = planc("mutate", "--controls", "--on", "local")
    untested = planc("mutate", "--controls", "--on", "local", "-k", "untested")

    assert whole.status == 3, whole.out + whole.err
    assert "`unavailable` did not run: service 'absent' needs 'nosuchd'" in whole.out
    assert untested.status == 3
    assert "no control was applied to any scenario" in untested.out
