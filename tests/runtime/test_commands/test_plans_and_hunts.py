"""What the compiler and a hunt make of a test command. The runs of the hunt follow simple rules."""

from pathlib import Path

import pytest
from tests.commands.hunt.test_opening import hunt, place
from tests.commands.hunt.test_outcomes import PASSED

from planc.cli.main import main
from planc.hunt.exit_rule import exit_status
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc_vocabulary.result_kinds import ResultKind

pytestmark = pytest.mark.usefixtures("project")
VIOLATION = TrialViolation("tests passes again", "1 test failed", kind=ResultKind.SUITE_FAILED)
FAILED = TrialResult("failed", (VIOLATION,))
UNUSABLE = TrialResult("inconclusive", reason="cannot pass twice", has_unusable_suite=True)


def plan(body="run tests"):
    loads = (f'workload {e} on api {{ command "{e}" }}\n' for e in ("tests", "other") if e in body)
    return f'plan "p"\nuse "shop.plan"\n{"".join(loads)}scenario "s" {{\n{body}\n}}\n'


def findings():
    return [
        each for each in Path("plans").rglob("*.plan") if each.stem not in ("p", "shop", "site")
    ]


@pytest.mark.parametrize(
    "body", ["run tests for 1s at 5/s", "run tests\nexpect history of tests is linearizable"]
)
def test_a_command_has_no_operations(body, capsys):
    Path("plans/p.plan").write_text(plan(body))
    assert main(["check"]) != 0
    assert "PLC0499" in "".join(capsys.readouterr())


def test_a_command_observes_its_faults(capsys):
    Path("plans/p.plan").write_text(plan("run tests for 9s { at 1s crash db1 for 1s }"))
    main(["lint", "plans/p.plan"])
    assert "fault-unobserved" not in "".join(capsys.readouterr())
    assert main(["explain", "plans/p.plan"]) == 0


def test_a_finding_keeps_the_rules_of_the_hunt():
    stats, _, _ = hunt(lambda e: FAILED if place(e) == "db restarts" else PASSED, plan=plan())
    assert exit_status(stats) == 1
    assert "Found by a hunt: " in findings()[0].read_text()
    assert main(["check"]) == 0


def test_a_check_after_the_load_gets_a_baseline_and_follows_each_round():
    _, [trial], _ = hunt(lambda _: PASSED, plan=plan("run other for 5s\nrun tests"))
    before, _, after = print_plan(trial).partition("run other")
    assert (before.count("run tests"), after.count("run tests")) == (2, len(trial.earlier) + 1)


@pytest.mark.parametrize(
    ("results", "text"),
    [
        ([UNUSABLE], "cannot pass twice"),
        ([FAILED, FAILED, UNUSABLE], "cannot pass twice"),
        ([FAILED], "may be flaky"),
    ],
)
def test_a_fault_of_the_tests_is_no_finding(results, text):
    remaining = iter(results)
    stats, _, summary = hunt(lambda _: next(remaining, PASSED), plan=plan())
    assert (exit_status(stats), findings()) == (3, [])
    assert text in " ".join(summary.split())
