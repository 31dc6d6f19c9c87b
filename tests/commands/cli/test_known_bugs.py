"""A scenario with `xfail` stays visible, accepts only a failure, and fails a run once it passes."""

import json
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc
from tests.tools.diff import test_weaker_edits as edits

from planc.tools.diff import Verdict

pytestmark = pytest.mark.process

REASON = "ticket 7 is open"
HEAD = 'plan "Bugs"\nlet one = 1\nscenario "fine" {\n  covers sums\n  expect one == 1\n}\n'
CODE = """
from pathlib import Path
from planc_host.forked_call import in_parent
def first_only():
    mark = Path(__file__).with_name("seen")
    is_later = in_parent(mark.exists)
    in_parent(mark.touch)
    return is_later
"""


def write(project: Path, *scenarios: tuple[str, str]) -> None:
    marked = (f'scenario {head} {{\n  xfail "{REASON}"\n  {body}\n}}\n' for head, body in scenarios)
    (project / "plans/small.plan").write_text(HEAD + "".join(marked))


def verdicts(project: Path) -> list[str]:
    [plan] = json.loads((project / "reports/summary.json").read_text())["plans"]
    return [each["verdict"] for each in plan["scenarios"] if each["known_bug"]]


def test_it_is_visible_everywhere_and_covers_nothing(project: Path, planc: Planc) -> None:
    write(project, ('"bug"', "covers sums\n  expect one == 2"))
    (project / "planc.yaml").write_text("gates: {success-rate: 100%, plan-coverage: 0%}\n")

    done = planc("run")

    assert done.status == 0, done.out
    for text in ("1 passed, 1 xfailed", REASON, "0 of 1 rows"):
        assert text in done.out
    for name in ("summary.md", "summary.json", "index.html", "small/index.html", "small/junit.xml"):
        assert f"known bug: {REASON}" in (project / "reports" / name).read_text(), name
    assert '<skipped type="xfailed"' in (project / "reports/small/junit.xml").read_text()
    for command in ("list", "list --rows", "list --format json", "explain plans/small.plan"):
        assert REASON in " ".join(planc(*command.split()).out.split()), command


def test_no_gate_excuses_a_pass_and_only_a_failure_is_accepted(project: Path, planc: Planc) -> None:
    write(
        project,
        ('"row {n}" for n in [1, 2]', "expect one == n"),
        ('"undecided"', "when one == 2 {\n    expect one == 3\n  }"),
    )
    (project / "planc.yaml").write_text("gates: {total-success-rate: 1%}\n")

    done = planc("run")

    assert (done.status, verdicts(project)) == (1, ["failed", "xfailed", "inconclusive"])
    assert "remove `xfail`" in done.out


def test_one_failing_seed_is_enough(project: Path, planc: Planc) -> None:
    (project / "plans/rare.py").write_text(CODE)
    rare = 'expect python "rare:first_only"()'
    write(project, ('"rare"', rare), ('"fixed"', "expect one == 1"))

    done = planc("run", "--repeat", "2")

    assert verdicts(project) == ["xfailed", "passed", "passed", "failed"]
    assert f"xfailed in 1 of 2 runs: known bug: {REASON}" in done.out
    assert "it passed with all 2 seeds" in done.out


@pytest.mark.nightly
def test_it_catches_no_planted_bug(
    tmp_path: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    planc("init")
    plan = tmp_path / "plans/first.plan"
    plan.write_text(plan.read_text().replace("  catches", f'  xfail "{REASON}"\n  catches', 1))

    done = planc("mutate")

    assert done.status == 0
    for text in (REASON, "their scenarios were skipped: stale_read"):
        assert text in " ".join(done.out.split())


@pytest.mark.parametrize(
    ("old", "new", "found"),
    [
        ("", 'xfail "a"', Verdict.WEAKER),
        ("", "tags xfail", Verdict.WEAKER),
        ("", "tags skip", Verdict.WEAKER),
        ("", "skip on sim", Verdict.WEAKER),
        ("skip on local", "skip on sim", Verdict.WEAKER),
        ('xfail "a"', "", Verdict.STRONGER),
    ],
)
def test_marking_or_skipping_is_weaker(tmp_path: Path, old: str, new: str, found: Verdict) -> None:
    before, after = (HEAD.replace("covers sums", each) for each in (old, new))
    assert found in edits.verdicts(tmp_path, before, after)
