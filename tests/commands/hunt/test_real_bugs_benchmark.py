"""The benchmark of real bugs: its manifests, its plans and its scoring. Nothing is installed."""

import random
from pathlib import Path

import pytest
from tests.benchmarks.real_bugs.__main__ import parse
from tests.benchmarks.real_bugs.manifest import PAIRS, Pair, load_pairs
from tests.benchmarks.real_bugs.measurement import replay_findings
from tests.benchmarks.real_bugs.workspace import BLIND, INFORMED, Workspace, printed_findings

from planc.project.project import Project
from planc.tools.format import format_source

ALL = load_pairs()
SET_ASIDE = [each for each in ALL if each.group == "set-aside"]
EARLY, LATE = Path("early.plan"), Path("late.plan")


def test_every_folder_has_a_manifest() -> None:
    assert {each.folder for each in ALL} == {each.parent for each in PAIRS.glob("*/plans")}


@pytest.mark.parametrize("pair", ALL, ids=lambda pair: pair.name)
def test_a_pair_is_complete_and_its_plans_compile(pair: Pair, tmp_path: Path) -> None:
    assert (pair.folder / "reproduce.py").exists() == (pair.shown_by == "script")
    assert (pair.first_attempt is None) == (pair.group == "original")
    root = Workspace(pair, tmp_path, tmp_path, blind=False).root
    compiled = Project.find(root).generate([str(root / BLIND), str(root / INFORMED)])
    assert [each.message for each in compiled.diagnostics] == []
    for plan in root.glob("plans/*.plan"):
        assert format_source(plan.read_text()) == plan.read_text()


def test_a_range_of_versions_is_rejected() -> None:
    changes = {"registry": "npm", "buggy": ["a@1.0.0"], "fixed": ["a@^1.1.0"], "common": []}
    with pytest.raises(ValueError, match="one exact version"):
        Pair.model_validate(ALL[0].model_dump() | changes)


def test_the_pairs_set_aside_are_those_of_the_seeded_draw() -> None:
    added = sorted(each.name for each in ALL if each.group != "original")
    assert {each.name for each in SET_ASIDE} == set(random.Random(1).sample(added, 10))


def test_only_the_flag_hunts_the_pairs_set_aside() -> None:
    assert set(parse(["hunt"])[1]) == set(ALL) - set(SET_ASIDE)
    assert parse(["hunt", "--set-aside"])[1] == SET_ASIDE
    with pytest.raises(SystemExit):
        parse(["hunt", SET_ASIDE[0].name])


def test_a_hunt_does_not_see_the_informed_plan(tmp_path: Path) -> None:
    Workspace(ALL[0], tmp_path, tmp_path, blind=True)
    assert {each.name for each in tmp_path.rglob("*.plan")} == {"blind.plan", "system.plan"}


@pytest.mark.parametrize(
    ("buggy", "fixed"),
    [("failed", "failed"), ("failed", "inconclusive"), ("passed", "passed"), ("error", "passed")],
)
def test_only_a_finding_that_separates_the_versions_counts(buggy: str, fixed: str) -> None:
    verdicts = {
        EARLY: {"buggy": buggy, "fixed": fixed},
        LATE: {"buggy": "failed", "fixed": "passed"},
    }

    def run(finding: Path, version: str) -> str:
        return verdicts[finding][version]

    assert not replay_findings({EARLY: 5}, run).counts
    row = replay_findings({Path("never_replayed.plan"): 50, LATE: 40, EARLY: 5}, run)
    assert (row.counts, row.seconds) == (True, 40)
    assert row.is_broken == (buggy == "error")


def test_each_scenario_of_a_printed_finding_is_replayed_alone(tmp_path: Path) -> None:
    output = "found plans/a.plan: x\nadvisory plans/b.plan: y\nfound before: plans/c.plan: z\n"
    assert printed_findings(output) == [Path("plans/a.plan"), Path("plans/b.plan")]
    workspace = Workspace(ALL[0], tmp_path, tmp_path, blind=True)
    for name, titles in (("a", "12"), ("a_part_2", "3")):
        scenarios = "".join(f'scenario "{each}" {{\n  wait 1s\n}}\n' for each in titles)
        (tmp_path / f"plans/{name}.plan").write_text(f'plan "p"\n{scenarios}')

    times = workspace.split({Path("plans/a.plan"): 5})

    assert [*times.values()] == [5, 5, 5]
    for title, path in zip("123", times, strict=True):
        assert (tmp_path / path).read_text().split('"')[3::2] == [title]
