"""`planc init` learns applications that others wrote. tests/benchmarks/applications has more."""

from pathlib import Path

import pytest
from tests.benchmarks.applications.manifest import Race, load_variants
from tests.benchmarks.applications.measurement import Run, learn, log_of
from tests.benchmarks.applications.overlaps import Exploration, Finding, explore
from tests.benchmarks.applications.project import VARIABLES, prepare
from tests.benchmarks.applications.table import judge_races, measure_fixes

from support.docker import require_engine

VARIANTS = load_variants()
RACE = Race("two_participants_have_one_name", "duplicate", "person")
FINDING = Finding("duplicate", "person", "planc run")


@pytest.mark.system
@pytest.mark.parametrize(
    ("name", "is_seeded"),
    [("ihatemoney", False), ("alerta", True)],
)
@pytest.mark.nightly
def test_a_recording_gives_a_plan_that_checks_its_writes_and_passes(
    name: str, is_seeded: bool, tmp_path: Path
) -> None:
    require_engine()
    project = prepare(VARIANTS[name], tmp_path)

    learned = learn(project)
    output = log_of(project, "init").read_text()
    assert learned.status == 0, output
    assert "did not replay" not in learned.plan, output
    plans = "".join(each.read_text() for each in project.glob("plans/*.plan"))
    assert ("env.APP_PASSWORD" in plans) == is_seeded
    assert VARIABLES["APP_PASSWORD"] not in plans
    assert "holiday" not in plans.lower()

    application, exploration = VARIANTS[name].application, explore(project)
    races = judge_races(exploration, application.races)
    assert races.is_expected, log_of(project, "overlaps").read_text()
    assert exploration.tested >= len(application.writes)
    if name == "ihatemoney":  # A replay of Alerta has hundreds of trials.
        for row in measure_fixes(project, application, exploration):
            assert row.is_expected, row


@pytest.mark.parametrize(
    ("verdict", "findings", "races", "text", "is_expected"),
    [
        ("failed", [FINDING], [RACE], "1, as expected", True),
        ("passed", [], [], "0, as expected", True),
        ("passed", [], [RACE], "missed duplicate in person", False),
        ("failed", [FINDING, FINDING], [RACE], "unconfirmed duplicate in person", False),
        ("failed", [], [], "unexpected verdict: failed", False),
        ("inconclusive", [], [], "unexpected verdict: inconclusive", False),
        ("failed", [FINDING], None, "not examined; unconfirmed duplicate in person", True),
        ("error", [], None, "not examined; unexpected verdict: error", False),
    ],
)
def test_the_corpus_expects_exactly_the_confirmed_races(
    verdict: str, findings: list[Finding], races: list[Race] | None, text: str, is_expected: bool
) -> None:
    row = judge_races(Exploration(Run(verdict, 9), findings, 0), races)
    assert (row.cells["races"], row.is_expected) == (f"{text} (9 s)", is_expected)


def test_each_race_has_its_reproducer_and_each_fix_has_its_race() -> None:
    for variant in VARIANTS.values():
        folder, races = variant.application.folder, variant.application.races or ()
        for race in races:
            assert f"confirm({race.reproducer})" in (folder / "races.py").read_text()
        assert {each.name for each in folder.glob("fixes/*")} == {e.fix for e in races if e.fix}
