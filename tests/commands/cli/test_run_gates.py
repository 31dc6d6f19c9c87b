"""End-to-end tests of profiles and gates: planc.yaml, the output, the files and the exit status."""

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
from tests.commands.cli.conftest import PLAN, Planc

from planc.execution.runner.pytest_supervisor import PytestSession
from planc.execution.runner.result import RunResult
from planc.project.requirements_catalogue import parse_catalogue
from planc_runtime.report import html

FAILING = """
scenario "this is not so" {
  covers con-size
  let one = 1
  expect one == 2
}
"""


def configure(project: Path, text: str, more: str = "") -> None:
    (project / "planc.yaml").write_text(text)
    (project / "plans/small.plan").write_text(PLAN + more)


def gate_lines(out: str) -> list[list[str]]:
    """Return the words of each gate's line: its verdict, its name and the measured value."""
    lines = out.partition("\ngates")[2].splitlines()[1:]
    return [line.split() for line in lines if line.startswith("  ") and not line.startswith("   ")]


@pytest.fixture
def session_reused(monkeypatch: pytest.MonkeyPatch) -> None:
    """Run only the first session of a test. Later runs evaluate its results again."""
    run, ended = PytestSession.run, []

    def once(session: PytestSession) -> RunResult:
        if not ended:
            ended.append(run(session))
        return ended[0]

    monkeypatch.setattr(PytestSession, "run", once)


@pytest.mark.process
@pytest.mark.usefixtures("session_reused")
def test_a_rate_that_is_gated_decides_instead_of_each_scenario(project: Path, planc: Planc) -> None:
    configure(project, "gates: {success-rate: 60%}\n", FAILING)
    done = planc("run")
    assert done.status == 0
    assert "passed       success rate  66.7 %, 2 of 3 (95 % interval" in done.out
    assert "wanted at least 60 %" in done.out

    configure(project, "gates: {success-rate: 70%}\n", FAILING)
    done = planc("run")
    assert done.status == 1
    assert "failed       success rate  66.7 %, 2 of 3" in done.out


@pytest.mark.process
def test_a_profile_provides_default_options(project: Path, planc: Planc) -> None:
    text = (
        "profiles:\n  ci:\n    backend: sim\n    repeat: 3\n    processes: 1\n    tags: small\n"
        "    seed: 7\n    gates: {success-rate: 98%, plan-coverage: 100%}\n"
    )
    configure(project, text)
    done = planc("run", "--profile", "ci")
    assert done.status == 0, done
    assert "6 passed" in done.out
    assert "seeds 7 to 9" in done.out
    assert "gates of profile ci" in done.out
    assert "passed       plan coverage  100 %, 1 of 1 rows" in done.out
    assert "1 passed" in planc("run", "--profile", "ci", "--repeat", "1", "-k", "moment").out

    summary = json.loads((project / "reports/summary.json").read_text())
    assert summary["profile"] == "ci"
    assert [(each["name"], each["verdict"]) for each in summary["gates"]] == [
        ("success rate", "passed"),
        ("plan coverage", "passed"),
    ]
    page = (project / "reports/summary.md").read_text()
    assert page.startswith("## planc: ")
    assert "### Gates of profile ci" in page
    assert "| ✅ passed | success rate | 100 %" in page
    for name in ("reports/index.html", "reports/small/index.html"):
        assert "Gates of profile ci" in (project / name).read_text()

    planc("run")
    assert "gates" not in json.loads((project / "reports/summary.json").read_text())


@pytest.mark.process
@pytest.mark.cold
def test_each_page_is_rendered_once_and_has_the_gates(
    project: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    pages: list[str] = []
    render_index = html.render_index

    def recording(*arguments: Any) -> str:
        pages.append(render_index(*arguments))
        return pages[-1]

    monkeypatch.setattr(html, "render_index", recording)
    configure(project, "gates: {success-rate: 100%}\n")
    (project / "conftest.py").write_text(
        "import sys\n"
        "def pytest_unconfigure():\n"
        "    print('session rendered:', 'planc_runtime.report' in sys.modules)\n"
    )
    assert planc("run").status == 0
    assert pages == [(project / "reports/index.html").read_text()]
    assert 'id="gates"' in pages[0]
    assert "session rendered: False" in (project / "reports/pytest.log").read_text()


@pytest.mark.process
def test_no_profile_is_used_implicitly(
    project: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("CI", "true")
    configure(project, "profiles:\n  ci:\n    repeat: 3\n")
    assert "2 passed" in planc("run").out


def test_an_unknown_profile(project: Path, planc: Planc) -> None:
    configure(project, "profiles:\n  nightly:\n    repeat: 3\n")
    done = planc("run", "--profile", "nightl")
    assert done.status == 2
    assert "there is no profile `nightl`" in done.err
    assert "did you mean `nightly`?" in done.err
    configure(project, "backend: sim\n")
    assert "planc.yaml has no `profiles`" in planc("run", "--profile", "ci").err
    configure(project, "profiles: {ci: {backend: locla}}\n")
    assert "there is no backend `locla`" in planc("run", "--profile", "ci").err


def test_errors_in_planc_yaml_are_reported_with_their_lines(project: Path, planc: Planc) -> None:
    configure(project, "backend: sim\ngates:\n  sucess-rate: 98%\n  code-coverage: 80\n")
    for verb in ("check", "run", "mutate"):
        done = planc(verb)
        assert done.status == 2
        assert "planc.yaml:3: `gates.sucess-rate`: is not a gate; did you mean `success" in done.err
        assert "planc.yaml:4: `gates.code-coverage`: 80 has no unit; write 80%" in done.err


@pytest.mark.process
def test_a_stretched_run_lasts_longer_and_says_so_in_its_replay(
    project: Path, planc: Planc
) -> None:
    plan = 'scenario "a while" {\n  over 2s {\n    always 1 == 1\n  }\n  expect 1 == 2\n}\n'
    configure(project, "profiles: {production: {stretch: 30}}\n", plan)
    done = planc("run", "--profile", "production", "-k", "while")
    path = next((project / "reports/small/scenarios").glob("test_a_while*/summary.json"))
    assert json.loads(path.read_text())["duration"] >= 60
    [replay] = [line for line in done.out.splitlines() if "replay: " in line]
    assert "--stretch 30" in replay
    assert planc("run", "--stretch", "0.5").status == 2


@pytest.mark.process
def test_coverage_is_measured_where_it_is_gated(project: Path, planc: Planc) -> None:
    configure(project, "gates: {code-coverage: 90%}\n")
    done = planc("run")
    assert done.status == 3
    assert "inconclusive code coverage no line was measured" in " ".join(done.out.split())


def git(*words: str) -> None:
    identity = ["-c", "user.name=x", "-c", "user.email=x@y"]
    subprocess.run(["git", *identity, *words], check=True, capture_output=True)


@pytest.mark.process
@pytest.mark.usefixtures("session_reused")
def test_plans_may_not_become_weaker(project: Path, planc: Planc) -> None:
    limit = 'scenario "fast" {\n  eventually within %s 1 == 1\n}\n'
    configure(project, "gates: {weakening: main}\n", limit % "5s")
    assert planc("run").status == 3
    git("init", "-b", "main")
    git("add", ".")
    git("commit", "-m", "x")
    done = planc("run")
    assert done.status == 3
    assert "the work tree is main itself, so there is nothing to compare" in done.out
    assert "`weakening: main~1`" in done.out

    configure(project, "gates: {weakening: main}\n", limit % "4s")
    done = planc("run")
    assert done.status == 0
    assert "no weakening changes; wanted nothing weaker than at main" in done.out

    configure(project, "gates: {weakening: main}\n", limit % "50s")
    done = planc("run")
    assert done.status == 1
    assert "failed       weakening  1 weakening change" in done.out
    assert "plans/small.plan:" in done.out
    configure(project, "gates: {weakening: mian}\n")
    done = planc("run")
    assert done.status == 3
    assert "inconclusive weakening" in " ".join(done.out.split())


@pytest.mark.process
def test_a_catalogue_names_what_no_plan_covers(project: Path, planc: Planc) -> None:
    (project / "rows.yaml").write_text(
        "consensus:\n  rows:\n    con-lifecycle: x\n    con-size: y\n"
    )
    configure(project, "catalogue: rows.yaml\ngates: {plan-coverage: 100%}\n")
    done = planc("run")
    assert done.status == 1
    assert "50 %, 1 of 2 rows" in done.out
    assert "con-size: no scenario covers it" in done.out
    configure(project, "catalogue: rowz.yaml\ngates: {plan-coverage: 100%}\n")
    done = planc("run")
    assert done.status == 2
    assert "rowz.yaml cannot be read" in done.err
    assert "[1/" not in done.out, "what cannot be checked is reported before anything is run"


@pytest.mark.process
@pytest.mark.usefixtures("session_reused")
def test_a_row_that_is_deleted_is_missed(project: Path, planc: Planc) -> None:
    rows = project / "rows.yaml"
    rows.write_text("- con-lifecycle\n- con-split\n")
    configure(project, "catalogue: rows.yaml\ngates: {plan-coverage: 100%}\n")
    git("init", "-b", "main")
    git("add", ".")
    git("commit", "-m", "x")
    git("checkout", "-b", "work")
    rows.write_text("- con-lifecycle\n")
    git("commit", "-am", "fewer")

    done = planc("run")
    assert done.status == 1
    assert "con-split: it was removed from rows.yaml at main" in done.out

    reason = "weaker: {catalogue.con-split: the split is gone}\n"
    configure(project, "catalogue: rows.yaml\ngates: {plan-coverage: 100%}\n" + reason)
    assert planc("run").status == 0


def test_catalogues() -> None:
    assert list(parse_catalogue("- a-b\n- c\n", "x")) == ["a-b", "c"]
    assert list(parse_catalogue("rows: [a, b]\n", "x")) == ["a", "b"]
    assert list(parse_catalogue("- 4.10\n- REQ 12\n- {id: a, text: b}\n- c: d\n", "x")) == [
        "4.10",
        "REQ 12",
        "a",
        "c",
    ]
    assert list(
        parse_catalogue("s:\n  system: x\n  rows:\n    a: one\nt:\n  rows: {b: two}\n", "x")
    ) == [
        "a",
        "b",
    ]


def test_rows_are_listed_with_what_covers_them(planc: Planc, project: Path) -> None:
    (project / "rows.yaml").write_text("rows: {con-split: halves stop, con-new: 'a | b'}\n")
    configure(project, "catalogue: rows.yaml\n")

    text = planc("list", "--rows").out
    assert "con-split  halves stop" in text
    assert "con-new  a | b\n    no scenario covers it" in text
    table = planc("list", "--rows", "--format", "markdown").out
    assert "| `con-new` | a \\| b |  |  |  |" in table
    assert planc("list", "--format", "markdown").status == 2
