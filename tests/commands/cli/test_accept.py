"""`planc accept` marks exactly the findings of the last run, and changes nothing else."""

import json
import re
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc
from tests.runtime.report.conftest import failed, summary
from tests.runtime.report.races import race

from planc_runtime.results.findings import findings_of
from planc_runtime.results.summary import ExpectationSummary

CHECKS = """plan "Bugs"

let one = 1

scenario "sums" {
  expect one == 2  # wrong
  expect one == 1
  eventually within 1s  [
    one,
  ] == [3]
}
"""
RACES = """plan "Races"

scenario "shop" {
  explore together {
    call shop.add_carts()
    call shop.add_users()
  }
  call shop.add_carts()
}
"""
RESULTS = [race("users", harm="duplicate", line=6), race("carts", harm="lost-update", line=5)]


def leave(project: Path, results: list[ExpectationSummary], **fields: str) -> list[str]:
    """Store a run of `RACES`, and return the ids of its findings."""
    known = {"plan": "first", "line": "first.plan:3"}
    scenario = summary(**failed(expectations=results, **known | fields))
    scenario.write(folder := project / "reports/first/scenarios" / scenario.test)
    for path in (folder / "source.plan", project / "plans/first.plan"):
        path.write_text(RACES)
    return [each.id for each in findings_of(scenario)]


@pytest.mark.process
def test_a_run_passes_once_each_of_its_findings_is_marked(project: Path, planc: Planc) -> None:
    plan = project / "plans/small.plan"
    plan.write_text(CHECKS)
    assert planc("run").status == 1
    first, second = json.loads((project / "reports/summary.json").read_text())["findings"]

    assert planc("accept", second["id"], "--reason", 'a "{b}"').status == 0
    assert planc("accept", first["id"]).status == 0

    marked = plan.read_text()
    assert f'== 2 xfail "finding {first["id"]}: failed check"  # wrong' in marked
    assert '== [3] xfail "a \\"{{b}}\\""\n' in marked
    assert re.sub(r' xfail ".*"', "", marked) == CHECKS
    done = planc("run")
    assert (done.status, "1 xfailed" in done.out) == (0, True)
    assert planc("accept").out == "0 of 0 findings marked\n"


def test_races_get_their_lines_once_even_if_the_block_has_moved(
    project: Path, planc: Planc
) -> None:
    leave(project, RESULTS)
    plan = project / "plans/first.plan"
    plan.write_text(f"# New\n{RACES}")
    lines = (
        '    xfail lost-update by shop.add_carts in "carts" "B-1"\n'
        '    xfail duplicate by shop.add_users in "users" "B-1"\n'
    )
    for _ in range(2):
        assert planc("accept", "--reason", "B-1").status == 0
        assert plan.read_text() == "# New\n" + RACES.replace("  }\n", lines + "  }\n")


@pytest.mark.parametrize(
    ("result", "fields", "words"),
    [
        ({"line": "first.plan:3", "kind": "unexpected_exit"}, {}, "planc's own checks"),
        ({"line": "first.plan:8", "kind": "step"}, {}, "a step has failed"),
        ({"line": "library.plan:5"}, {}, "another file"),
        ({"line": "first.plan:5"}, {}, "cannot tell where"),
        ({"line": "first.plan:5"}, {"planted": "stale_read"}, "deliberate defect"),
    ],
)
def test_what_no_mark_can_accept_is_explained(
    project: Path, planc: Planc, result: dict[str, str], fields: dict[str, str], words: str
) -> None:
    leave(project, [ExpectationSummary(text="it", result="failed", **result)], **fields)
    done = planc("accept")
    assert (done.status, words in done.out) == (1, True), done.out
    assert (project / "plans/first.plan").read_text() == RACES


def test_a_line_that_was_edited_since_the_run_is_not_marked(project: Path, planc: Planc) -> None:
    leave(project, RESULTS)
    plan = project / "plans/first.plan"
    plan.write_text(RACES.replace("add_users", "add_staff"))
    done = planc("accept")
    assert (done.status, "first.plan:6 has changed since the run" in done.out) == (1, True)
    assert re.findall(r"xfail (\S+)", plan.read_text()) == ["lost-update"]


def test_a_finding_of_only_some_rows_is_not_marked(project: Path, planc: Planc) -> None:
    leave(project, RESULTS, test="test_shop[1]")
    leave(project, RESULTS[:1], test="test_shop[2]")
    done = planc("accept")
    assert (done.status, "only some rows" in done.out) == (1, True)
    assert re.findall(r"xfail (\S+)", (project / "plans/first.plan").read_text()) == ["duplicate"]


def test_an_unknown_id_or_a_missing_run_is_an_error(project: Path, planc: Planc) -> None:
    assert "has no results" in planc("accept").err
    known, _ = leave(project, RESULTS)
    done = planc("accept", known, f"{known}0")
    assert (done.status, f"no finding `{known}0`" in done.err) == (2, True)
    assert (project / "plans/first.plan").read_text() == RACES
