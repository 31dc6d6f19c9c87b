"""The order of a hunt's incidents for each topology, and the time that it keeps for a finding."""

from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.hunt.test_opening import PLAN, folder, hunt, place  # noqa: F401
from tests.commands.hunt.test_outcomes import PASSED, failed, kinds
lazy from tests.commands.hunt.test_outcomes import Executor

from planc.hunt.exit_rule import exit_status
from planc.hunt.incidents.opening_rounds import EpisodeOutcome, Round
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.summary import markdown_report
from planc.hunt.time_budget import Budget
from planc.hunt.trials.trial import PlanFile
from planc.hunt.trials.trial_executor import compile_plan
from planc.project.project import Project

PEERS = PLAN.replace("nodes 2 of api", "nodes 3 of api").replace("  depends on db, cache\n", "")
LEADER = 'status GET "/s" on http returns json\n  role leader when status.leads'


def rounds(trial):
    return (*trial.earlier, trial)


def compiled(trial):
    plan = PlanFile("plans/trial.plan", print_plan(trial))
    compile_plan(Project.find(), plan, Path("test_it.py").absolute())
    return " ".join(plan.text.split())


def test_a_cluster_with_a_leader_begins_with_partitions():
    _, [trial], _ = hunt(lambda _: PASSED, tolerates=LEADER, plan=PEERS)

    assert [set(kinds(each)) for each in rounds(trial)[:8]] == [
        *({"partition"}, {"partition"}, {"slow", "partition_one_way", "cut"}, {"slow", "cut"}),
        *({each} for each in ("partition_one_way", "bridge", "pause")),
        {"partition", "pause"},
    ]
    assert "leader(web) | others repeat 60 times { when not failed_over(web)" in compiled(trial)


def test_without_roles_each_node_of_one_cluster_is_cut_off():
    _, [trial], _ = hunt(lambda _: PASSED, plan=PEERS)
    text = compiled(rounds(trial)[0])
    assert all(f"partition app{number} | others for 5s" in text for number in (1, 2, 3))


@pytest.mark.parametrize(
    ("tolerates", "entries", "status"),
    [("", 1, 0), ("tolerates crash", 0, 0), ("tolerates crash with 3 down", 1, 1)],
)
def test_a_crash_of_all_nodes_breaks_a_promise_only_if_it_is_claimed(tolerates, entries, status):
    def rule(trial):
        return failed() if place(trial) == "web crashes on all nodes" else PASSED

    stats, _, _ = hunt(rule, 2, tolerates, plan=PEERS)
    assert (len(stats.findings), exit_status(stats)) == (entries, status)


def test_a_lone_server_meets_a_silent_dependency_before_any_variation():
    _, trials, _ = hunt(lambda _: PASSED, 12, plan=PLAN.replace("nodes 2 of", "nodes 1 of"))
    episodes = [each for trial in trials for each in rounds(trial) if each.episode]
    variations = [each.episode.incident.is_variation for each in episodes]

    assert place(trials[1]) == "db goes silent for good"
    assert variations == sorted(variations)


@pytest.mark.parametrize(
    ("outcome", "tried"), [(EpisodeOutcome.NO_EFFECT, False), (EpisodeOutcome.PASSED, True)]
)
def test_replicas_get_further_partitions_only_if_they_talk(outcome, tried, monkeypatch):
    def run(self, trial, *rest, usual=Executor.run):
        result = usual(self, trial, *rest)
        if place(rounds(trial)[0]) != "web has each node cut off":
            return result
        return replace(result, rounds=(Round(outcome), *result.rounds[1:]))

    monkeypatch.setattr(Executor, "run", run)
    _, trials, _ = hunt(lambda _: PASSED, 12)
    assert ("web has each node unable to receive" in map(place, trials)) is tried


def test_the_last_lines_name_the_faults_that_were_never_tried():
    _, _, summary = hunt(lambda _: PASSED, tolerates="tolerates pause, drop", plan=PEERS)
    assert summary.splitlines()[-2].startswith("faults that were never tried: drop")


def test_a_hunt_that_has_left_most_of_its_work_says_so_in_its_result():
    stats, _, summary = hunt(lambda _: PASSED, plan=PEERS)

    result = summary.splitlines()[-1]
    assert result.startswith("nothing was found, but the hunt has tried little: 0 of ")
    assert markdown_report(stats, stats.coverage, [], "hunt").splitlines()[4] == result
    assert hunt(lambda _: PASSED, 20, plan=PEERS)[2].endswith("\nnothing was found")


def test_the_search_leaves_time_to_confirm_a_finding():
    budget = Budget(seconds=300.0, deterministic=False)

    def rule(trial):
        if trial.episode and not trial.episode.is_late:
            return PASSED
        left.append(budget.remaining())
        budget.started -= 10
        return PASSED

    left = []
    hunt(rule, budget=budget)
    assert 15 < min(left) < 40, "the search must end in time for one more run, and not earlier"
