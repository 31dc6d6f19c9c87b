"""Together, the plans cover every row of the catalogue and every bug of the store."""

import json
import re
import sys
from pathlib import Path

import pytest

from support import launch

ROOT = Path(__file__).parents[3]
PLANS = ROOT / "plans"


def text_of(folder: Path) -> str:
    return "\n".join(path.read_text() for path in sorted(folder.rglob("*.plan")))


def words_after(keyword: str, text: str) -> set[str]:
    lines = re.findall(rf"^\s*{keyword}\s+(.*?)(?:\s*#.*)?$", text, re.MULTILINE)
    return {word.strip() for line in lines for word in line.split(",")}


@pytest.mark.process
def test_every_row_of_the_catalogue_is_covered_by_a_scenario_that_catches_a_bug() -> None:
    rows = json.loads(listed("--format", "json"))

    bare = [row["id"] for row in rows if not any(by["catches"] for by in row["covered_by"])]
    assert bare == []


@pytest.mark.process
def test_the_catalogue_page_is_up_to_date() -> None:
    assert (ROOT / "plans/catalogue.md").read_text().endswith(listed("--format", "markdown"))


def listed(*options: str) -> str:
    return launch.planc("list", "--rows", *options, cwd=ROOT, check=True).stdout


def test_the_library_and_the_store_list_the_same_bugs() -> None:
    sys.path.insert(0, str(PLANS / "consensus" / "systems"))
    # The store is importable only once its folder is on the path.
    from raft_kv.planted import BUGS  # noqa: PLC0415

    library = (PLANS / "consensus" / "systems" / "raft.plan").read_text()
    assert dict(re.findall(r'^\s*plant\s+(\w+)\s+"(.*)"$', library, re.MULTILINE)) == BUGS


def test_every_bug_of_the_store_is_in_its_code() -> None:
    # The store is importable only once its folder is on the path.
    from raft_kv.planted import BUGS  # noqa: PLC0415

    code = "".join(
        path.read_text()
        for path in (PLANS / "consensus" / "systems" / "raft_kv").glob("*.py")
        if path.name != "planted.py"
    )
    assert [bug for bug in BUGS if f'"{bug}"' not in code] == []


def test_every_planted_bug_is_claimed_by_a_scenario() -> None:
    text = text_of(PLANS) + text_of(ROOT / "runtime/planc_libraries")
    planted = set(re.findall(r"^\s*plant\s+(\w+)", text, re.MULTILINE))
    assert planted - words_after("catches", text) == set()


def silent_scenarios(plan: Path) -> list[str]:
    """Return the scenarios that have no evidence that they can fail.

    Exempt are scenarios that catch a bug, those that reproduce a weakness, their controls, and
    those of a plan that says why it has no bug to catch.
    """
    head, *scenarios = re.split(r"^scenario ", plan.read_text(), flags=re.MULTILINE)
    weakness = r"expect .*( is not |some acknowledged write is lost)"
    shown = rf'^\s*(catches |allow covers-nothing |{weakness})|^"control: '
    return [
        scenario.splitlines()[0]
        for scenario in scenarios
        if not re.search(shown, scenario, re.MULTILINE) and "allow covers-nothing" not in head
    ]


SILENT = {
    # These are unmodified systems, and none of their settings breaks only this scenario.
    "redis/durability": 1,
    "redis/waiting": 1,
    # These are our own systems, whose bugs neighbouring scenarios catch.
    "machines/vm": 1,
    "quickstart/first": 1,
}
"""The number of scenarios that catch no bug, by plan. A number may only decrease."""


def test_only_the_listed_scenarios_catch_no_bug() -> None:
    # The track record reproduces real bugs, which are not planted.
    ours = (plan for plan in PLANS.rglob("*.plan") if "track_record" not in plan.parts)
    found = {plan: len(silent_scenarios(plan)) for plan in sorted(ours)}
    keys = {plan.relative_to(PLANS).with_suffix("").as_posix(): n for plan, n in found.items() if n}
    assert keys == SILENT


def test_silent_scenarios_excludes_the_exempt_kinds(tmp_path: Path) -> None:
    plan = tmp_path / "a.plan"
    plan.write_text(
        'plan "p"\nscenario "silent" {\n  expect a == 1\n}\n'
        'scenario "loud" {\n  catches bug\n}\n'
        'scenario "weak" {\n  expect history is not linearizable\n}\n'
        'scenario "control: strong" {\n}\n'
        'scenario "a table" {\n  allow covers-nothing "of calls"\n}\n'
    )
    assert silent_scenarios(plan) == ['"silent" {']
