"""A healthy system fails neither for a mistake of its plan nor for the length of its scenario."""

from pathlib import Path

import pytest

from planc.cli.main import main
from support.running import ran

HEADER = """plan "Mistakes" { stress off }
use "systems/register.plan"
cluster store { nodes 1 of register }
workload slow on store {
  client kv
  rate 1/min
  operations 15
}
"""
NEVER = 'crash n1 before it answers "PATCH /nothing"'


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert main(["init", "."]) == 0
    Path("plans/first.plan").unlink()
    Path("plans/hooks.py").write_text(
        "import asyncio\nasync def hang(): await asyncio.sleep(1e5)\n"
    )

    def run(body, plant=None):
        [summary] = ran(tmp_path, f'{HEADER}scenario "case" {{\n{body}\n}}\n', plant=plant)
        return summary

    return run


def results(summary):
    return [each.result for each in summary.expectations]


@pytest.mark.parametrize(
    "line",
    [
        "run kv for 11min at 1/min",
        "run slow",
        "over 11min { at 1s expect n1.running }",
        "wait 11min",
        "stop n1 for 11min",
        "stays for 11min n1.running",
        "repeat 3 times { wait 4min }",
        "together {\n wait 11min\n wait 1s\n}",
    ],
)
def test_the_default_timeout_starts_after_the_declared_durations(run, line):
    summary = run(f'call kv.write("a", 1)\n{line}')

    assert summary.verdict == "passed", summary.because
    assert summary.duration > 600


def test_the_default_timeout_still_ends_a_scenario_that_hangs(run):
    summary = run('call kv.write("a", 1)\nwait 100s\npython "hooks:hang"()')

    assert summary.verdict == "failed"
    assert "did not end within 700 s" in summary.because


def test_a_stated_timeout_includes_the_durations(run):
    summary = run("timeout 60s\ncrash n1 for 100s")

    assert "did not end within 60 s" in summary.because


CHECKS_OF_A_CRASH = [
    "expect not n1.running",
    "eventually within 1s not n1.running",
    "wait until not n1.running within 1s",
    'expect call kv.write("a", 2) fails',
]


@pytest.mark.parametrize("check", CHECKS_OF_A_CRASH)
def test_a_check_of_a_fault_that_was_not_applied_is_inconclusive(run, check):
    summary = run(f'call kv.write("a", 1)\n{NEVER}\n{check}')

    assert (summary.verdict, results(summary)) == ("inconclusive", ["inconclusive"])
    assert "was not applied" in summary.expectations[0].measured


@pytest.mark.parametrize("check", CHECKS_OF_A_CRASH)
def test_a_name_in_a_response_is_the_target_of_a_fault(run, check):
    fault = 'crash json("{{\\"node\\": \\"n1\\"}}").node'

    summary = run(f'call kv.write("a", 1)\n{fault}\n{check}')

    assert summary.verdict == "passed", summary.because
    assert [each.hold.value for each in summary.faults] == ["installed"]


def test_a_failure_before_that_fault_stands(run):
    summary = run(f"expect not n1.running\nwait 1s\n{NEVER}\nexpect not n1.running")

    assert (summary.verdict, results(summary)) == ("failed", ["failed", "inconclusive"])


def test_a_plan_that_needs_no_effect_keeps_its_failures(run):
    summary = run(f'allow idle-faults "any"\n{NEVER}\nexpect not n1.running')

    assert summary.verdict == "failed"


def test_a_lost_write_fails_although_another_fault_was_not_applied(run):
    load = f"run kv for 3s at 20/s {{\n{NEVER}\nat 1s crash n1 for 1s\n}}"
    body = f"catches memory_only\n{load}\nexpect no acknowledged write is lost"

    assert run(body, plant="memory_only").verdict == "failed"


@pytest.mark.parametrize(
    "wait",
    [
        'eventually within 30s call kv.read("a") has value == 1',
        'wait until call kv.read("a") has value == 1 within 30s',
        'repeat until call kv.read("a") has value == 1 within 30s { wait 1s }',
    ],
)
def test_a_wait_goes_on_past_a_wrong_type_from_the_system(run, wait):
    summary = run(f'call kv.write("a", "one")\n{wait}')

    assert summary.verdict == "failed"
    assert "compares a string" in summary.because
    assert summary.duration >= 30


def test_a_type_error_of_the_plan_ends_a_wait_at_once(run):
    summary = run("let a = 1\nset a = env.PATH\neventually within 30s n1.running and a > 1")

    assert summary.verdict == "inconclusive"
    assert "compares a string" in summary.because
    assert summary.duration < 5
