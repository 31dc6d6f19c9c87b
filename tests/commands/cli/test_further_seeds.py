"""A seed of an earlier simulator is a hint: if it passes, the scenario gets further seeds."""

import json
import shlex
from pathlib import Path
from typing import Any

import pytest

from planc_vocabulary.simulator_versions import CURRENT
from support import launch

pytestmark = pytest.mark.process

SERVICE = """
import asyncio

async def main(node):
    await (await asyncio.start_server(lambda *_: None, node.ip, 7000)).serve_forever()
"""
PLAN = """\
plan "Seeds" {{
  {header}
}}
service app {{
  python "app:main"
  ports  line 7000
}}
cluster one {{
  nodes 1 of app
}}
scenario "saved" {{
  {settings}
  let is_lucky = true
  pick one {{
    weight 3 wait 1ms
    weight 1 set is_lucky = {is_fixed}
  }}
  expect is_lucky {mark}
}}
"""
SAVED = "seed 0\nsimulator 12"
REGRESSION = 'seed 0\nallow fixed-seed "it was found with this seed"'
ALL_PASSED = "planc tried 20 seeds, 0 to 19: 20 passed"


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").write_text("plans: plans\n")
    Path("plans/app.py").write_text(SERVICE)


def write(settings: str, *, header: str = "", is_fixed: bool = False, mark: str = "") -> None:
    """Write a plan that passes with seed 0. Unless it is fixed, one seed in four fails."""
    parts = {"header": header, "settings": settings, "mark": mark}
    Path("plans/a.plan").write_text(PLAN.format(**parts, is_fixed=str(is_fixed).lower()))


def run(*command: str) -> tuple[int, str]:
    done = launch.module(*command)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def summaries() -> list[dict[str, Any]]:
    paths = sorted(Path("reports").glob("*/scenarios/*/summary.json"))
    return [json.loads(each.read_text()) for each in paths]


@pytest.mark.parametrize(
    ("header", "settings", "options"),
    [
        ("", SAVED, ""),
        ("", SAVED, "--seed 0"),
        (SAVED, "", ""),
        ("simulator 1", "seed 0", ""),
        ("", REGRESSION, ""),
        ("", "", "--seed 0 --simulator 12"),
    ],
)
def test_a_lost_reproduction_is_found_with_another_seed(header, settings, options):
    write(settings, header=header)

    status, output = run("planc", "run", *options.split())

    (summary,) = summaries()
    assert (status, summary["verdict"], summary["simulator"]) == (1, "failed", CURRENT)
    assert summary["seed"] > 0
    assert f"planc tried {summary['seed'] + 1} seeds" in output
    assert f"write `seed {summary['seed']}` and `simulator {CURRENT}`" in output


def test_the_replay_command_runs_only_the_seed_that_failed():
    write(SAVED)
    run("planc", "run")
    (found,) = summaries()

    status, _ = run(*shlex.split(found["replay"]))

    (replayed,) = summaries()
    assert (status, replayed["seed"], replayed["seed_search"]) == (1, found["seed"], "")


@pytest.mark.parametrize(
    ("header", "settings", "options"),
    [
        ("", "seed 0", ""),
        ("", f"seed 0\nsimulator {CURRENT}", ""),
        (f"simulator {CURRENT}", REGRESSION, ""),
        ("", "simulator 12", ""),
        ("", "seed 99\nsimulator 12", "--seed 0"),
        ("", SAVED, f"--simulator {CURRENT}"),
    ],
)
def test_any_other_seed_runs_once_on_the_current_simulator(header, settings, options):
    write(settings, header=header)

    status, _ = run("planc", "run", *options.split())

    (summary,) = summaries()
    assert (status, summary["simulator"], summary["seed_search"]) == (0, CURRENT, "")


@pytest.mark.parametrize("command", [["planc", "run"], ["pytest", "plans"]])
def test_a_pass_says_how_many_seeds_were_tried(command):
    write(SAVED, is_fixed=True)

    status, output = run(*command)

    assert (status, output.count(ALL_PASSED)) == (0, 1), output
    assert [each["seed"] for each in summaries()] == [0]
    for report in ("a/index.html", "a/junit.xml", "summary.md"):
        assert ALL_PASSED in Path("reports", report).read_text(), report


def test_bare_pytest_reports_the_seed_that_failed():
    write(SAVED)

    status, output = run("pytest", "plans")

    (summary,) = summaries()
    assert status == 1
    assert f"planc tried {summary['seed'] + 1} seeds" in output


@pytest.mark.parametrize(("settings", "mark"), [(SAVED, 'xfail "7"'), (f'{SAVED}\nxfail "7"', "")])
@pytest.mark.parametrize(("is_fixed", "verdict"), [(False, "xfailed"), (True, "failed")])
def test_a_known_bug_is_gone_only_if_no_seed_shows_it(settings, mark, is_fixed, verdict):
    write(settings, mark=mark, is_fixed=is_fixed)

    status, output = run("planc", "run")

    assert (status, [each["verdict"] for each in summaries()]) == (is_fixed, [verdict]), output
    assert (ALL_PASSED in output) == is_fixed


@pytest.mark.parametrize(("repeat", "searches"), [(2, ["1 to 19: 19 passed"]), (20, [])])
def test_repetitions_count_among_the_seeds(repeat, searches):
    write(SAVED, is_fixed=True)

    run("planc", "run", "--repeat", str(repeat))

    assert sorted(each["seed"] for each in summaries()) == list(range(repeat))
    said = [each["seed_search"] for each in summaries() if each["seed_search"]]
    assert [each.partition("seeds, ")[2].partition(";")[0] for each in said] == searches
