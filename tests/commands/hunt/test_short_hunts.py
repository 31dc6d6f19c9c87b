"""What a short hunt tries first, and how it divides its time among the stages."""

import time
from collections import Counter
from dataclasses import replace
from itertools import accumulate
from pathlib import Path

import pytest
from tests.commands.hunt.test_opening import folder, hunt, place  # noqa: F401
from tests.commands.hunt.test_outcomes import PASSED, Executor
from tests.commands.hunt.test_peer_opening import LEADER, PEERS, compiled, rounds

from planc.execution.runner.missing_results import why_no_result
from planc.execution.runner.result import RunProgress, RunResult
from planc.hunt.exit_rule import exit_status
from planc.hunt.time_budget import Budget
from planc.hunt.time_shares import Account, TimeShares
from planc.hunt.trials.trial_result import TrialResult

CUT_OFF, FAILS_OVER = "web has its leader cut off", "web fails over"


def with_faults(line):
    plan = PEERS.replace("run traffic for 2s", f"run traffic for 9s {{\n{line}\n}}")
    return plan.replace('use "planc/redis"', 'use "planc/incidents"\nuse "planc/redis"')


def places(trials):
    return [place(each) for trial in trials for each in rounds(trial) if each.episode]


@pytest.mark.parametrize(
    ("line", "repeated"),
    [
        ("leader_alone(web)", [CUT_OFF]),
        ("all_crash(web)", ["web crashes on all nodes", "web crashes"]),
        ("at 1s crash leader(web) for 2s", [FAILS_OVER]),
        ("at 1s partition any 1 of followers(web) | others for 4s", ["web has a follower cut off"]),
        ("at 1s partition any 1 of followers(web) | others for 1s", []),
    ],
)
def test_what_the_plan_does_itself_comes_last(line, repeated):
    tolerates = f"{LEADER}\ntolerates delays, crash with 3 down"
    stats, trials, _ = hunt(lambda _: PASSED, tolerates=tolerates, plan=with_faults(line))
    order = places(trials)

    assert [place(each.trial) for each in stats.opening.cells if each.is_in_plan] == repeated
    assert order[len(order) - len(repeated) :] == repeated


@pytest.fixture
def clock(monkeypatch):
    """Let each run take as long as its loads would, and count those seconds by stage."""
    spent, usual = Counter(), Executor.run

    def run(self, trial, *rest):
        result = usual(self, trial, *rest)
        ends = [*accumulate(2 + (each.load_duration or 0) / 1000 for each in rounds(trial))]
        spent["incidents" if trial.episode else "schedules"] += ends[-1]
        timed = (replace(each, end=end) for each, end in zip(result.rounds, ends, strict=False))
        return replace(result, rounds=tuple(timed))

    monkeypatch.setattr(Executor, "run", run)
    monkeypatch.setattr(time, "monotonic", spent.total)
    return spent


def timed_hunt(seconds, line):
    budget = Budget(seconds=seconds, started=0.0, deterministic=False)
    return hunt(lambda _: PASSED, tolerates=LEADER, budget=budget, plan=with_faults(line))


def test_an_opening_that_is_too_long_leaves_time_to_the_next_stage(clock):
    stats, trials, summary = timed_hunt(120, "at 1s pause app1 for 1s")

    assert trials[0].episode, "the opening still comes first"
    assert clock["incidents"] > clock["schedules"] > 0
    assert stats.opening.missing()
    assert exit_status(stats) == 0
    assert "is incomplete: it needs about" in summary


@pytest.mark.usefixtures("clock")
def test_on_real_servers_the_incidents_of_the_plan_follow_the_long_ones():
    stats, trials, _ = timed_hunt(1200, "leader_alone(web)")

    assert places(trials)[-1] == CUT_OFF
    assert stats.opening.missing() == stats.opening.missing(late=True) == []


@pytest.mark.parametrize("is_simulated", [False, True])
@pytest.mark.usefixtures("clock")
def test_each_kind_of_incident_comes_once_before_any_comes_twice(is_simulated):
    budget = Budget(seconds=1500, started=0.0, deterministic=is_simulated)
    _, trials, _ = hunt(lambda _: PASSED, budget=budget)
    episodes = (each.episode for trial in trials for each in rounds(trial) if each.episode)
    opening = [each.incident for each in episodes if not each.is_late]
    kinds = {each for each in opening if not each.is_variation}

    assert len(opening) > len(kinds)
    assert set(opening[: len(kinds)]) == kinds


def test_a_failure_whose_run_is_killed_before_it_is_stored_is_no_pass():
    killed = TrialResult("interrupted", unstored_failure="`expect x`: not x")
    stats, _, summary = hunt(lambda each: killed if place(each) == "db stalls" else PASSED)

    assert exit_status(stats) == 3
    assert "inconclusive" in summary


def test_each_stage_gets_its_share_of_the_time_however_long_its_runs_are(clock):

    def stage(name, share, seconds):
        return Account(share, lambda: clock.update({name: seconds}) or True)

    idle = Account(0.5, lambda: False)
    shares = TimeShares(idle, stage("slow", 0.1, 50), stage("quick", 0.4, 2))
    while clock.total() < 1000:
        shares.step()

    assert clock["slow"] == pytest.approx(200, abs=50)


@pytest.mark.parametrize("roles", [LEADER, ""])
def test_the_other_nodes_lead_after_a_crash_in_a_cluster_of_its_own(roles):
    _, trials, _ = hunt(lambda _: PASSED, 2, roles, plan=PEERS)
    _, _, after = compiled(trials[1]).rpartition("crash all of web")

    assert place(trials[1]) == "web crashes on all nodes under load"
    assert ("pause leader(web)" in after, "partition leader(web)" in after) == (bool(roles),) * 2


@pytest.mark.parametrize(
    ("status", "output", "cause"),
    [
        (4, "one\nImportError: two\n", "pytest could not run (exit status 4): ImportError: two"),
        (-9, "", "pytest was killed by SIGKILL"),
    ],
)
def test_a_run_without_a_result_keeps_its_cause(status, output, cause):
    Path("pytest.log").write_text(output)
    reason = why_no_result(RunResult(status, RunProgress(), 0.0, interrupted=False), Path())

    assert reason == f"{cause}\n{output}".strip()
