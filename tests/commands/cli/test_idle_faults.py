"""`allow idle-faults` lets a scenario pass although a fault met no traffic, and says so."""

import re
from pathlib import Path

import pytest

from planc.cli.main import main

PLAN = """plan "Idle links"

use "systems/register.plan"

cluster pair {
  nodes 2 of register
}

scenario "the nodes survive" {
  allow covers-nothing "an example"
  ALLOW

  partition n1 | n2 for 1s
  LAST
  wait until ready(pair) within 2s
  expect count(running(pair)) == 2
}
"""
ALLOW = 'allow idle-faults "there is no load"'


def write(allow: str, last: str = "") -> None:
    Path("plans/first.plan").write_text(PLAN.replace("ALLOW", allow).replace("LAST", last))


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert main(["init"]) == 0


@pytest.mark.process
def test_an_idle_fault_is_listed_and_a_failed_step_names_the_last_fault(
    capfd: pytest.CaptureFixture[str],
) -> None:
    scenario = PLAN[PLAN.index("scenario") :]
    variants = {"strict": ("", ""), "allowed": (ALLOW, ""), "down": (ALLOW, "crash n2")}
    Path("plans/first.plan").write_text(
        PLAN.removesuffix(scenario)
        + "".join(
            scenario.replace("the nodes survive", title)
            .replace("ALLOW", allow)
            .replace("LAST", last)
            for title, (allow, last) in variants.items()
        )
    )
    assert main(["run"]) == 1
    output = " ".join(capfd.readouterr().out.split())
    assert "inconclusive first.plan:9 strict" in output
    assert "passed first.plan:18 allowed" in output
    assert "no effect, as allowed: `partition n1 | n2 for 1s`" in output
    assert "crash n2 from " in output


@pytest.mark.process
def test_idle_faults_are_reported_and_cannot_be_all_that_a_scenario_does(
    capfd: pytest.CaptureFixture[str],
) -> None:
    scenario = PLAN[PLAN.index("scenario") :].replace("ALLOW", ALLOW)
    unchecked = scenario.replace("expect count(running(pair)) == 2", "")
    Path("plans/first.plan").write_text(
        PLAN[: PLAN.index("scenario")]
        + unchecked.replace("the nodes survive", "all idle").replace("LAST", "")
        + unchecked.replace("the nodes survive", "one idle").replace("LAST", "restart n2")
        + scenario.replace("LAST", "")
    )
    assert main(["run"]) == 3
    output = " ".join(capfd.readouterr().out.split())
    assert "inconclusive first.plan:9 all idle" in output
    assert "2 passed" in output
    for name in ("summary.md", "first/junit.xml", "first/index.html"):
        text = Path("reports", name).read_text().replace("\\", "")
        assert re.search(r"(idle faults|as allowed)[^\n]*partition n1 \| n2", text), name


def test_lint_accepts_it_only_in_a_scenario(capsys: pytest.CaptureFixture[str]) -> None:
    write(ALLOW)
    assert main(["lint"]) == 0, capsys.readouterr()
    with Path("plans/first.plan").open("a") as file:
        file.write(f"\n{ALLOW}\n")
    main(["lint"])
    assert "has no effect outside a scenario" in "".join(capsys.readouterr())


def test_adding_it_weakens_the_scenario(capsys: pytest.CaptureFixture[str]) -> None:
    write("")
    Path("plans/first.plan").rename("plans/before.plan")
    write(ALLOW)
    main(["diff", "plans/before.plan", "plans/first.plan"])
    output = capsys.readouterr().out
    assert "weaker" in output
    assert "faults without an effect" in output
