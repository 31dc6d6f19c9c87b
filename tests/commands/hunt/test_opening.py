"""The opening of a hunt on a stack, with an executor whose results follow simple rules."""

import re
from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.hunt.test_outcomes import PASSED, Executor, failed, kinds

from planc.hunt.exit_rule import exit_status
from planc.hunt.findings.failure_grouping import failures_of
from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.incidents.episode_confirmation import suspects
from planc.hunt.incidents.opening_rounds import undecided_in_rounds
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.search import Search
from planc.hunt.summary import markdown_report, terminal_summary
from planc.hunt.time_budget import Budget
from planc.hunt.trials.trial import PlanFile
from planc.hunt.trials.trial_executor import compile_plan
from planc.hunt.trials.trial_result import TrialResult
from planc.project.project import Project
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary

PLAN = """plan "p"
use "planc/redis" as r
service api {
  command "server"
  ports   http 8000
  TOLERATES
}
cluster db { nodes 1 of r.redis as db1 }
cluster cache { nodes 1 of r.redis as cache1 }
cluster web {
  nodes 2 of api as app
  depends on db, cache
}
client site over http on port http {
  visit() GET "/"
  timeout 9s
}
workload traffic on web {
  client  site
  clients 4
  rate    10/s
}
scenario "s" {
  run traffic for 2s
  invariant eventually within 15s call site.visit() on web
}
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("plans").mkdir()
    Path("planc.yaml").touch()


def hunt(rule, runs=1, tolerates="", budget=None, plan=PLAN):
    Path("plans/p.plan").write_text(plan.replace("TOLERATES", tolerates))
    project, executor = Project.find(), Executor(rule)
    executor.backend = "local"
    bases = load_base_scenarios(project, ["plans/p.plan"], "local")
    store = FindingStore(project, None, "planc hunt", "local")
    budget, kept = budget or Budget(runs, deterministic=False), UnresolvedSchedules(Path("kept"))
    search = Search(bases, executor, store, 1, None, (), budget, kept)
    stats = search.run(1)
    return stats, executor.trials, "\n".join(terminal_summary(stats, bases))


def place(trial):
    has_episode = trial.episode and trial.schedule
    return f"{trial.episode.victim} {trial.episode.incident.name}" if has_episode else ""


def test_one_cluster_gets_every_incident_and_the_matrix_shows_each():
    stats, [trial], summary = hunt(lambda _: PASSED)

    plan = PlanFile("plans/trial.plan", print_plan(trial))
    compile_plan(Project.find(), plan, Path("test_it.py").absolute())
    text = " ".join(plan.text.split())
    for node in ("db1", "cache1"):
        assert f"pause {node} for 10s" in text, "a stall must outlast the callers' timeout"
        assert re.search(rf"over \w+ {{ at 500ms restart {node} ", text)
        assert re.search(rf"restart {node} for 4s at \w+ crash all of web ", text)
        assert f"lose unsynced writes of {node}" not in text, "stock servers come later"
    assert "partition app2 | others for 5s" in text, "a replica may hold a lease in its database"
    assert "lose unsynced writes of all of web" in text
    assert text.count("call site.visit()") == len(trial.earlier) + 1
    assert exit_status(stats) == 0
    assert re.search(r"(?m)^stalls +- +0.0 s +0.0 s$", summary)
    assert max(map(len, summary.splitlines())) <= 120
    assert "| stalls | - | 0.0 s |" in markdown_report(stats, stats.coverage, [], "hunt")[:500]


def test_the_long_incidents_compile():
    _, trials, _ = hunt(lambda _: PASSED, 35)
    late = {e.episode.incident: e for e in trials[1:] if e.episode}
    assert sum(each.watches_leaks for each in late) == 4
    for each in late.values():
        plan = PlanFile("plans/trial.plan", print_plan(each))
        compile_plan(Project.find(), plan, Path("test_it.py").absolute())


def test_a_declared_fault_model_turns_the_unclaimed_incidents_off():
    _, [trial], _ = hunt(lambda _: PASSED, tolerates="tolerates restart, hang up with 1 down")
    own = [e for e in (*trial.earlier, trial) if e.episode.victim == "web"]
    assert set().union(*map(kinds, own)) == {"restart", "hang_up"}
    assert not re.search("(crash|restart) all of web", print_plan(trial))


def test_a_failure_hides_no_other_and_is_confirmed_before_the_opening_goes_on():
    broken = {"db stalls", "cache stalls", "db resets its connections", "db restarts"}
    stats, trials, summary = hunt(lambda e: failed() if place(e) in broken else PASSED, 9)

    [finding] = stats.findings
    assert set(finding.occasions) == {f"when {each}" for each in broken}
    assert summary.count("FAILED") == len(broken)
    assert not stats.opening.missing()
    assert [each.reports_rounds for each in trials[:2]] == [True, False]
    assert "hunt-unconfirmed" not in finding.plan.text
    for each in broken:
        assert f'scenario "x when {each}"' in finding.plan.text


def test_an_incomplete_opening_passes_and_says_what_it_has_left_out():
    Path("planc.yaml").write_text("hunt: {faults: [pause]}")
    assert exit_status(hunt(lambda _: PASSED)[0]) == 0
    stats, _, summary = hunt(lambda e: TrialResult("interrupted") if e.earlier else PASSED)
    assert exit_status(stats) == 0
    assert re.search(r"it needs about \d+ s for 6 more incidents", summary)
    assert "the hunt has tried little: 1 of 7 incidents of the opening" in summary

    stats.was_interrupted = True
    assert exit_status(stats) == 3


def test_a_hunt_that_has_judged_no_incident_is_inconclusive():
    stats, _, summary = hunt(lambda e: TrialResult("interrupted") if e.episode else PASSED, 30)

    assert stats.outcomes["passed"], "random schedules do not make up for the incidents"
    assert exit_status(stats) == 3
    assert "raise `--for`" in summary.splitlines()[-1]


@pytest.mark.parametrize("runs_out", [False, True])
def test_a_violation_that_is_not_repeated_keeps_its_logs_and_earlier_faults(runs_out):
    Path("run/logs").mkdir(parents=True)
    Path("run/logs/app1.log").write_text("the evidence")
    budget = Budget(1, 1000.0, deterministic=False)

    def rule(trial):
        if place(trial) != "cache stalls" or trial.stop_at or seen:
            return PASSED
        seen.append(trial)
        budget.started -= 1000 * runs_out
        return failed(folder=Path("run"))

    seen = []
    stats, _, _ = hunt(rule, budget=budget)

    [finding] = stats.findings
    first, *_, last = re.findall(r"pause (\w+)", finding.plan.text)
    assert (first, last) == ("db1", "cache1")
    assert "kept/failed_1" in finding.plan.text
    assert Path("kept/failed_1/logs/app1.log").read_text() == "the evidence"


def test_a_bug_that_needs_several_faults_becomes_a_loop():
    def rule(trial):
        stalls = sum(e.episode.repeats for e in (*trial.earlier, trial) if "pause" in kinds(e))
        return failed() if stalls > 1 else PASSED

    [finding] = hunt(rule)[0].findings
    assert "repeat 4 times" in finding.plan.text
    assert "db1" not in finding.plan.text.partition("scenario")[2]


def test_an_alias_moves_away_from_a_node_that_stops():
    pair = '{\n  nodes 2 of api as db\n  alias "writer" to db1\n}'
    _, trials, _ = hunt(
        lambda _: PASSED, 3, plan=PLAN.replace("{ nodes 1 of r.redis as db1 }", pair)
    )
    for each in trials[:2]:
        plan = PlanFile("plans/trial.plan", print_plan(each))
        compile_plan(Project.find(), plan, Path("test_it.py").absolute())
    assert 'stop db1 for good at 1s move alias "writer" to db2' in " ".join(plan.text.split())


def test_a_finding_leaves_time_for_a_stop_and_uses_the_services_of_its_plan():
    [finding] = hunt(lambda e: failed() if place(e) == "web restarts" else PASSED)[0].findings
    assert "run traffic for 12s" in finding.plan.text
    assert 'use "plans/p.plan"' in finding.plan.text
    assert "service api" not in finding.plan.text


@pytest.mark.parametrize(
    ("results", "undecided"),
    [
        ("flows_stopped check pass", []),
        ("flows_stopped flows_stopped pass", [0]),
        ("vacuous pass vacuous", [2]),
        ("overload pass", [0]),
    ],
)
def test_only_a_load_that_was_too_short_is_made_up_for(results, undecided):
    summary = ScenarioSummary(plan="p", source="p", title="t", test="t")
    for kind in results.split():
        result = (
            {"result": "passed"} if kind == "pass" else {"result": "inconclusive", "kind": kind}
        )
        summary.expectations.append(ExpectationSummary(line="p.plan:3", text="x", **result))
    assert [*undecided_in_rounds(summary)] == undecided


def test_dependencies_whose_nodes_have_the_same_name_get_a_scenario_each():
    plan = PLAN.replace(" as db1", "").replace(" as cache1", "")
    broken = {"db stalls", "cache stalls"}
    stats, _, _ = hunt(lambda e: failed() if place(e) in broken else PASSED, 2, plan=plan)
    assert {each.removeprefix("when ") for each in stats.findings[0].occasions} == broken


def test_a_control_that_fails_without_faults_is_its_own_only_suspect():
    _, trials, _ = hunt(lambda *_: PASSED)
    comparison = replace(trials[0], schedule=(), earlier=())

    assert comparison.episode is not None
    [failure] = failures_of(comparison, failed())
    assert list(suspects(failure)) == [comparison]
