"""Profiles and gates, as a user meets them: planc.yaml, a run, its lines, files and exit status."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from tests.cli.conftest import PLAN, Planc

from planc.config.schema import Gates
from planc.gates.evaluation import evaluate, exit_status
from planc.gates.inputs import GateInputs
from planc.gates.thresholds import percent
from planc.project.catalogue import parse_catalogue
from planc.project.project import Compiled, CompiledPlan, CompiledScenario
from planc.runner.result import RunResult
from planc.runner.session import PytestSession
from planc_runtime.checkers.measures.baseline_comparison import compare
from planc_runtime.results.gates import Gate, GateVerdict
from planc_runtime.results.line_coverage import read_line_coverage
from planc_runtime.results.progress import ScenarioResult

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
    """Return the words of each gate's line: how it ended, its name and what was measured."""
    lines = out.partition("\ngates")[2].splitlines()[1:]
    return [line.split() for line in lines if line.startswith("  ") and not line.startswith("   ")]


@pytest.fixture
def judged_again(monkeypatch: pytest.MonkeyPatch) -> None:
    """The first run of a test is a real one; those after it only judge what that one left."""
    run, ended = PytestSession.run, []

    def once(session: PytestSession) -> RunResult:
        if not ended:
            ended.append(run(session))
        return ended[0]

    monkeypatch.setattr(PytestSession, "run", once)


# --- from the outside ---------------------------------------------------------------------------


@pytest.mark.usefixtures("judged_again")
def test_a_rate_that_is_gated_decides_instead_of_each_scenario(project: Path, planc: Planc) -> None:
    configure(project, "gates: {success-rate: 60%}\n", FAILING)
    done = planc("run")
    assert done.status == 0
    assert "passed     success rate  66.7 %, 2 of 3 (95 % interval" in done.out
    assert "wanted at least 60 %" in done.out

    configure(project, "gates: {success-rate: 70%}\n", FAILING)
    done = planc("run")
    assert done.status == 1
    assert "failed     success rate  66.7 %, 2 of 3" in done.out


def test_a_profile_stands_for_options(project: Path, planc: Planc) -> None:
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
    assert "passed     plan coverage  100 %, 1 of 1 rows" in done.out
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


def test_no_profile_is_taken_by_itself(
    project: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("CI", "true")
    configure(project, "profiles:\n  ci:\n    repeat: 3\n")
    assert "2 passed" in planc("run").out


def test_a_profile_that_is_not_there(project: Path, planc: Planc) -> None:
    configure(project, "profiles:\n  nightly:\n    repeat: 3\n")
    done = planc("run", "--profile", "nightl")
    assert done.status == 2
    assert "there is no profile `nightl`" in done.err
    assert "did you mean `nightly`?" in done.err
    configure(project, "backend: sim\n")
    assert "planc.yaml has no `profiles`" in planc("run", "--profile", "ci").err
    configure(project, "profiles: {ci: {backend: locla}}\n")
    assert "there is no backend `locla`" in planc("run", "--profile", "ci").err


def test_mistakes_in_planc_yaml_are_told_with_their_lines(project: Path, planc: Planc) -> None:
    configure(project, "backend: sim\ngates:\n  sucess-rate: 98%\n  code-coverage: 80\n")
    for verb in ("check", "run", "mutate"):
        done = planc(verb)
        assert done.status == 2
        assert "planc.yaml:3: `gates.sucess-rate`: is not a gate; did you mean `success" in done.err
        assert "planc.yaml:4: `gates.code-coverage`: 80 has no unit; write 80%" in done.err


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


def test_coverage_is_measured_where_it_is_gated(project: Path, planc: Planc) -> None:
    configure(project, "gates: {code-coverage: 90%}\n")
    done = planc("run")
    assert done.status == 3
    assert "can't tell code coverage no line was measured" in " ".join(done.out.split())


def git(*words: str) -> None:
    identity = ["-c", "user.name=x", "-c", "user.email=x@y"]
    subprocess.run(["git", *identity, *words], check=True, capture_output=True)


@pytest.mark.usefixtures("judged_again")
def test_plans_may_not_become_weaker(project: Path, planc: Planc) -> None:
    limit = 'scenario "fast" {\n  eventually within %s 1 == 1\n}\n'
    configure(project, "gates: {weakening: main}\n", limit % "5s")
    assert planc("run").status == 3
    git("init", "-b", "main")
    git("add", ".")
    git("commit", "-m", "x")
    done = planc("run")
    assert done.status == 3
    assert "this is main itself: there is nothing to compare" in done.out
    assert "`weakening: main~1`" in done.out

    configure(project, "gates: {weakening: main}\n", limit % "4s")
    done = planc("run")
    assert done.status == 0
    assert "no changes for the weaker; wanted nothing weaker than at main" in done.out

    configure(project, "gates: {weakening: main}\n", limit % "50s")
    done = planc("run")
    assert done.status == 1
    assert "failed     weakening  1 change for the weaker" in done.out
    assert "plans/small.plan:" in done.out
    configure(project, "gates: {weakening: mian}\n")
    done = planc("run")
    assert done.status == 3
    assert "can't tell weakening" in " ".join(done.out.split())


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
    assert "[1/" not in done.out, "what cannot be judged is said before anything is run"


# --- single gates -------------------------------------------------------------------------------


def outcome(verdict: str, test: str = "test_a") -> ScenarioResult:
    return ScenarioResult(f"m.py::{test}", "p", "t", "p.plan:1", verdict, "", 0.1, "f", "")


COMPILED = Compiled(
    (
        CompiledPlan(
            "p", "P", "plans/p.plan", Path("m.py"), (),
            (
                CompiledScenario("t", "test_a", 1, "high", covers=("a", "both")),
                CompiledScenario("u", "test_b", 2, "critical", covers=("b", "both")),
            ),
        ),
    )
)  # fmt: skip


def judged(outcomes: Sequence[ScenarioResult], tmp_path: Path, **gates: Any) -> Gate:
    [gate] = evaluate(Gates.model_validate(gates), GateInputs(outcomes, COMPILED, tmp_path))
    return gate


def test_a_severity_has_a_rate_of_its_own(tmp_path: Path) -> None:
    outcomes = [outcome("failed"), outcome("passed", "test_b")]
    assert judged(outcomes, tmp_path, critical="100%").state is GateVerdict.PASSED
    gate = judged(outcomes, tmp_path, high="100%")
    assert (gate.name, gate.state) == ("success rate, high", GateVerdict.FAILED)
    assert judged(outcomes, tmp_path, low="100%").measured == "none was to run"
    skipped = [outcome("skipped", "test_b")]
    assert judged(skipped, tmp_path, critical="100%").state is GateVerdict.UNKNOWN


def test_a_severity_says_what_it_did_not_judge(tmp_path: Path) -> None:
    outcomes = [outcome("passed", "test_b[1]"), outcome("skipped", "test_b[2]")]
    gate = judged(outcomes, tmp_path, critical="100%")
    assert gate.measured.endswith("; 1 skipped")
    assert gate.details == ["p.plan:1  t: skipped"]
    assert "1 of the scenarios" in judged(outcomes, tmp_path, high="100%").details[0]

    missed = [{"line": "p.plan:1", "title": "t", "severity": "high", "because": "it ended"}]
    wanted = Gates.model_validate({"critical": "100%", "high": "100%"})
    gates = evaluate(wanted, GateInputs(outcomes, COMPILED, tmp_path, not_reached=missed))
    assert [gate.state for gate in gates] == [GateVerdict.PASSED, GateVerdict.UNKNOWN]


@pytest.mark.parametrize(("gated", "expected"), [("high", 0), ("critical", 1)])
def test_failures_within_the_rate_of_their_severity_do_not_count(
    tmp_path: Path, gated: str, expected: int
) -> None:
    outcomes = [*runs("test_a", "failed", "passed", "passed"), outcome("passed", "test_b")]
    wanted, measured = (
        Gates.model_validate({gated: "60%"}),
        GateInputs(outcomes, COMPILED, tmp_path),
    )
    assert exit_status(wanted, evaluate(wanted, measured), outcomes, 1, measured) == expected


@pytest.mark.parametrize(
    ("better", "interval", "state"),
    [
        ("lower", [1.2, 1.5], GateVerdict.FAILED),
        ("lower", [1.05, None], GateVerdict.PASSED),
        ("lower", [0.5, 0.6], GateVerdict.PASSED),
        ("higher", [0.5, 0.6], GateVerdict.FAILED),
        ("higher", [0.5, None], GateVerdict.PASSED),
        ("higher", None, GateVerdict.UNKNOWN),
    ],
)
def test_a_trend_is_worse_where_that_is_certain(
    tmp_path: Path, better: str, interval: Any, state: GateVerdict
) -> None:
    course = {"plan": "p", "text": "expect throughput > 1/s", "better": better, "ratio": 1.3}
    trends = [{**course, "runs": 9, "interval": interval}]
    (tmp_path / "summary.json").write_text(json.dumps({"trends": trends}))
    assert judged([outcome("passed")], tmp_path, trend="10%").state is state


@pytest.mark.parametrize(("better", "slow"), [("lower", 50), ("higher", 2)])
def test_one_good_run_among_far_worse_ones_passes_no_trend(tmp_path, better, slow):
    ratio = compare([10, 10, 10, 10], [10, slow, slow, slow, slow])
    course = {"plan": "p", "text": "expect it", "better": better, "ratio": ratio.value}
    trends = [{**course, "runs": 9, "interval": [ratio.low, ratio.high]}]
    (tmp_path / "summary.json").write_text(json.dumps({"trends": trends}))
    gate = judged([outcome("passed")], tmp_path, trend="10%")
    assert gate.state is GateVerdict.UNKNOWN
    assert f"{slow / 10:g} times" in gate.details[0]


def would_notice(folder: Path, *powers: tuple[int, int]) -> None:
    """Leave a scenario's summary with expectations that would have noticed so many of so many."""
    folder.mkdir(parents=True)
    expectations = [
        {"line": f"p.plan:{line}", "text": "expect history is linearizable",
         "data": {"power": {"noticed": noticed, "invented": invented}}}
        for line, (noticed, invented) in enumerate(powers, 5)
    ]  # fmt: skip
    rest = {"line": "p.plan:3", "text": "expect availability > 99%", "data": {"value": 1}}
    text = json.dumps({"expectations": [rest, *expectations]})
    (folder / "summary.json").write_text(text)


def test_the_weakest_expectation_decides_what_would_have_been_noticed(tmp_path: Path) -> None:
    would_notice(tmp_path / "f", (50, 50), (41, 50))
    gate = judged([outcome("passed")], tmp_path, power="80%")
    assert gate.state is GateVerdict.PASSED
    assert gate.measured.startswith("82 %, 41 of 50 (95 % interval 69.2 % to 90.2 %)")
    gate = judged([outcome("passed")], tmp_path, power="90%")
    assert gate.state is GateVerdict.FAILED
    [detail] = gate.details
    assert detail.startswith("p.plan:6  expect history is linearizable: 82 %, 41 of 50")


def test_what_could_not_be_red_at_all_has_no_power(tmp_path: Path) -> None:
    assert judged([outcome("passed")], tmp_path, power="0%").state is GateVerdict.UNKNOWN
    would_notice(tmp_path / "f", (0, 0))
    gate = judged([outcome("inconclusive")], tmp_path, power="10%")
    assert gate.state is GateVerdict.FAILED
    assert "no violation could be invented" in gate.measured


@pytest.mark.parametrize(
    ("passed", "ran", "share", "state"),
    [
        (49, 50, "98%", GateVerdict.PASSED),
        (48, 50, "98%", GateVerdict.FAILED),
        (19, 20, "95%", GateVerdict.PASSED),
        (199, 200, "99.5%", GateVerdict.PASSED),
        (198, 200, "99.5%", GateVerdict.FAILED),
        (0, 0, "0%", GateVerdict.UNKNOWN),
    ],
)
def test_success_rates(
    tmp_path: Path, passed: int, ran: int, share: str, state: GateVerdict
) -> None:
    outcomes = [outcome("passed")] * passed + [outcome("error")] * (ran - passed)
    gate = judged([*outcomes, outcome("skipped")], tmp_path, **{"success-rate": share})
    assert gate.state is state


def runs(test: str, *verdicts: str) -> list[ScenarioResult]:
    """Return the repetitions of one scenario."""
    return [outcome(verdict, f"{test}[planc_repeat{i}]") for i, verdict in enumerate(verdicts)]


@pytest.mark.parametrize(
    ("red", "share", "each", "total"),
    [
        (["failed"] * 3, "95%", GateVerdict.FAILED, GateVerdict.PASSED),
        (["error"], "90%", GateVerdict.FAILED, GateVerdict.PASSED),
        (["failed"], "60%", GateVerdict.PASSED, GateVerdict.PASSED),
        (["failed", *["passed"] * 4], "95%", GateVerdict.PASSED, GateVerdict.PASSED),
        (["failed"] * 12, "95%", GateVerdict.FAILED, GateVerdict.FAILED),
    ],
)
def test_many_green_scenarios_hide_no_red_one(
    tmp_path: Path, red: Sequence[str], share: str, each: GateVerdict, total: GateVerdict
) -> None:
    green = [one for n in range(20) for one in runs(f"test_a[{n}]", *["passed"] * 5)]
    outcomes = [*green, *runs("test_b", *red)]

    gate = judged(outcomes, tmp_path, **{"success-rate": share})
    assert gate.state is each
    assert bool(gate.details) is (each is GateVerdict.FAILED)
    assert judged(outcomes, tmp_path, **{"total-success-rate": share}).state is total


def test_a_scenario_that_never_proves_anything_is_not_rare(tmp_path: Path) -> None:
    outcomes = [*runs("test_a", *["passed"] * 60), *runs("test_b", *["inconclusive"] * 3)]

    assert judged(outcomes, tmp_path, **{"inconclusive-rate": "10%"}).state is GateVerdict.FAILED
    assert (
        judged(outcomes, tmp_path, **{"total-inconclusive-rate": "10%"}).state is GateVerdict.PASSED
    )


def test_rows_that_are_gone_still_count(tmp_path: Path) -> None:
    wanted = Gates.model_validate({"plan-coverage": "100%"})
    outcomes = [outcome("passed")]
    gone = {"c": "rows.yaml at main"}
    looked = GateInputs(
        outcomes, COMPILED, tmp_path, catalogue=["a", "b", "4.1"], gone=lambda: gone
    )

    [gate] = evaluate(wanted, looked)
    assert (gate.state, gate.measured) == (GateVerdict.FAILED, "25 %, 1 of 4 rows")
    assert gate.details == [
        "4.1: no scenario can name it: letters, digits, `_` and single `-` do",
        "b: did not run",
        "c: it stood in rows.yaml at main",
    ]


def test_coverage_of_another_run_does_not_count(tmp_path: Path) -> None:
    (tmp_path / "p").mkdir()
    (tmp_path / "p/coverage.xml").write_text(
        '<coverage><class filename="a.py"><line number="1" hits="1"/></class></coverage>'
    )

    assert (
        judged([outcome("passed")], tmp_path, **{"code-coverage": "1%"}).state is GateVerdict.PASSED
    )
    assert (
        judged([outcome("skipped")], tmp_path, **{"code-coverage": "1%"}).state
        is GateVerdict.UNKNOWN
    )


def test_a_row_is_proven_by_all_that_ran(tmp_path: Path) -> None:
    outcomes = [outcome("passed"), outcome("passed", "test_b"), outcome("failed", "test_b")]
    gate = judged(outcomes, tmp_path, **{"plan-coverage": "100%"})
    assert (gate.state, gate.measured) == (GateVerdict.FAILED, "33.3 %, 1 of 3 rows")
    assert gate.details == ["b: not passed", "both: not passed"]


def test_lines_count_once_over_all_plans(tmp_path: Path) -> None:
    def file(name: str, hits: Sequence[int]) -> Path:
        lines = "".join(f'<line number="{n}" hits="{h}"/>' for n, h in enumerate(hits, 1))
        path = tmp_path / name
        path.write_text(
            "<coverage><sources><source>/src</source></sources><packages><package><classes>"
            f'<class filename="a.py"><lines>{lines}</lines></class>'
            "</classes></package></packages></coverage>"
        )
        return path

    covered = read_line_coverage(
        [file("1.xml", [1, 0, 0, 0]), file("2.xml", [1, 1, 0, 0]), tmp_path / "none.xml"]
    )
    assert (covered.hit, covered.lines) == (2, 4)
    assert covered.worst == [("/src/a.py", 2, 4)]


def test_a_gate_that_cannot_be_told_never_hides_a_failure() -> None:
    unknown = [Gate("x", GateVerdict.UNKNOWN, "", "")]
    assert exit_status(Gates(), unknown, [], otherwise=0) == 3
    assert exit_status(Gates(), unknown, [outcome("failed")], otherwise=1) == 1
    assert exit_status(Gates(), [Gate("x", GateVerdict.FAILED, "", "")], [], otherwise=3) == 1
    assert exit_status(Gates(), [], [], otherwise=3) == 3


def test_a_run_that_skipped_everything_has_a_status_of_its_own() -> None:
    skipped = [outcome("skipped"), outcome("skipped")]
    unknown = [Gate("success rate", GateVerdict.UNKNOWN, "", "")]
    assert exit_status(Gates(), [], skipped, otherwise=0) == 4
    assert exit_status(Gates(), unknown, skipped, otherwise=0) == 4
    assert exit_status(Gates(), [Gate("x", GateVerdict.FAILED, "", "")], skipped, otherwise=0) == 1
    assert exit_status(Gates(), [], [*skipped, outcome("passed")], otherwise=0) == 0


def test_no_rate_excuses_what_failed_besides_the_scenarios() -> None:
    green = [outcome("passed"), outcome("skipped")]
    for rate in ("success-rate", "inconclusive-rate"):
        wanted = Gates.model_validate({rate: "95%"})
        passed = [Gate("success rate", GateVerdict.PASSED, "", "")]
        assert exit_status(wanted, passed, green, otherwise=1) == 1
        assert exit_status(wanted, passed, green, otherwise=0) == 0


def test_what_proves_nothing_may_be_rare(tmp_path: Path) -> None:
    outcomes = [outcome("inconclusive"), *[outcome("passed")] * 3]
    gates = Gates.model_validate({"inconclusive-rate": "25%"})
    [gate] = found = evaluate(gates, GateInputs(outcomes, COMPILED, tmp_path))
    assert (gate.state, gate.measured[:12]) == (GateVerdict.PASSED, "25 %, 1 of 4")
    assert exit_status(gates, found, outcomes, otherwise=3) == 0
    assert exit_status(gates, found, [*outcomes, outcome("failed")], otherwise=1) == 1
    assert judged(outcomes, tmp_path, **{"inconclusive-rate": "24%"}).state is GateVerdict.FAILED


@pytest.mark.parametrize(
    ("share", "text"),
    [(1, "100 %"), (0, "0 %"), (0.98, "98 %"), (0.995, "99.5 %"), (0.99999, "99.999 %"),
     (0.00001, "0.001 %"), (2 / 3, "66.7 %")],
)  # fmt: skip
def test_shares_are_never_rounded_to_all_or_nothing(share: float, text: str) -> None:
    assert percent(share) == text


@pytest.mark.usefixtures("judged_again")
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
    assert "con-split: it stood in rows.yaml at main" in done.out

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
