"""The JUnit files after `--lf`, under `planc run` and under bare pytest."""

import json
import os
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from support import launch

pytestmark = pytest.mark.process

PLAN = """plan "Weather"

scenario "steady" {
  steps "part" { wait 1ms }
}

scenario "moody" {
  expect env.MOOD == "ok"
}

scenario "wrong" {
  let two = 2
  expect two == 3
}
"""
STEADY = ("a moment passes", "this is so", "steady / part")


@pytest.fixture(params=["planc run", "pytest plans"])
def run(request, project):
    Path("plans/weather.plan").write_text(PLAN)

    def call(*options: str, mood: str = "ok"):
        return launch.module(*request.param.split(), *options, env=os.environ | {"MOOD": mood})

    return call


def cases() -> dict[str, ET.Element]:
    files = Path("reports").glob("*/junit.xml")
    return {case.get("name"): case for file in files for case in ET.parse(file).iter("testcase")}


def outcomes() -> dict[str, str]:
    return {name: case[0].tag.replace("system-out", "pass") for name, case in cases().items()}


def test_reruns_keep_every_test_until_an_edit_makes_it_stale(run):
    run(mood="bad")
    expected = dict.fromkeys(STEADY, "pass") | {"moody": "flakyFailure", "wrong": "failure"}
    assert "flaky: " in run("--lf").stdout
    assert outcomes() == expected
    assert all("of an earlier run" in cases()[name].findtext("system-out") for name in STEADY)

    run("--lf")
    assert outcomes() == expected

    Path("plans/weather.plan").write_text(PLAN.replace("== 3", "== 1 + 1"))
    assert run("--lf").returncode == 0
    assert outcomes() == dict.fromkeys((*STEADY, "moody"), "skipped") | {"wrong": "pass"}
    assert all("plans/weather.plan" in cases()[name][0].get("message") for name in STEADY)


def test_a_failure_that_is_not_repeated_stays_until_its_test_is_removed(run):
    run(mood="bad")
    Path("service.py").write_text("VERSION = 2\n")
    run("--lf", "-k", "moody", mood="bad")
    assert outcomes() == dict.fromkeys(STEADY, "skipped") | {"moody": "failure", "wrong": "failure"}

    Path("plans/weather.plan").write_text(PLAN.partition('scenario "wrong"')[0])
    run("--lf")
    assert "wrong" not in outcomes()


def test_a_rerun_runs_what_was_not_reached(run):
    run("-x", mood="bad")
    assert run("--lf").returncode == 1
    assert outcomes() == dict.fromkeys(STEADY, "pass") | {
        "moody": "flakyFailure",
        "wrong": "failure",
    }


@pytest.mark.parametrize("first", [["-x"], []])
def test_a_narrow_rerun_does_not_clear_the_rest(run, first):
    run(*first, mood="bad")
    assert run("--lf", "-k", "moody").returncode != 0
    assert json.loads(Path("reports/summary.json").read_text())["verdict"] != "passed"
    assert outcomes()["wrong"] == ("skipped" if first else "failure")


def test_a_renamed_failure_runs_under_its_new_name(project, planc, monkeypatch):
    Path("plans/weather.plan").write_text(PLAN)
    monkeypatch.setenv("MOOD", "bad")
    planc("run")
    Path("plans/weather.plan").write_text(PLAN.replace('"wrong"', '"still wrong"'))
    monkeypatch.setenv("MOOD", "ok")
    assert planc("run", "--lf").status == 1
    assert outcomes()["still wrong"] == "failure"


@pytest.mark.parametrize("is_edited", [False, True])
def test_the_gates_of_the_first_run_see_all_results(project, planc, monkeypatch, is_edited):
    plan = PLAN.partition('scenario "wrong"')[0]
    plan = plan.replace('"steady" {', '"steady" {\n  covers R1')
    Path("plans/weather.plan").write_text(plan.replace('"moody" {', '"moody" {\n  covers R2'))
    with open("planc.yaml", "a") as config:
        config.write("profiles:\n  ci:\n    gates:\n      plan-coverage: 100%\n")
    monkeypatch.setenv("MOOD", "bad")
    assert planc("run", "--profile", "ci").status == 1
    if is_edited:
        Path("service.py").write_text("VERSION = 2\n")
    monkeypatch.setenv("MOOD", "ok")
    again = planc("run", "--lf")
    assert (again.status, "3 of 3 rows" in again.out) == (0, True)
    assert ("`--lf` keeps 3 results" in again.out) != is_edited


def test_a_gate_of_a_profile_that_failed_alone_is_evaluated_again(project, planc):
    with open("planc.yaml", "a") as config:
        config.write("profiles:\n  ci:\n    gates:\n      power: 50%\n")
    assert planc("run", "--profile", "ci").status == 3
    assert planc("run", "--lf").status == 3


def test_the_seed_of_a_failure_does_not_replace_that_of_another_scenario(project, planc):
    plan = PLAN.replace('"wrong" {', '"wrong" {\n  seed 42')
    Path("plans/weather.plan").write_text(plan.replace("env.MOOD ==", 'lower("a") =='))
    planc("run", "-x", "-n", "1")
    assert "--seed 42" in planc("run", "--lf").out


def test_a_failure_from_before_the_last_run_is_not_repeated(project):
    Path("plans/weather.plan").write_text(PLAN)
    Path("plans/older.plan").write_text('plan "Older"\nscenario "old" { expect env.MOOD == "x" }\n')
    environment = os.environ | {"MOOD": "ok"}
    launch.planc("run", "plans/older.plan", env=environment)
    launch.planc("run", "plans/weather.plan", env=environment)
    output = launch.planc("run", "--lf", env=environment).stdout
    assert "wrong" in output
    assert "older.plan" not in output
