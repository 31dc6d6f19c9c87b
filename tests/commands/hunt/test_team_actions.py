"""A hunt keeps a team's actions, interrupts them, and lets a damaged node lead."""

import pytest
from tests.commands.hunt.test_opening import folder, hunt, place  # noqa: F401
from tests.commands.hunt.test_outcomes import PASSED, failed
from tests.commands.hunt.test_peer_opening import LEADER, PEERS, compiled

from planc.hunt.exit_rule import exit_status

REQUEST = 'wait until http POST "{url(web.app1, http)}/compact" within 5s'
CHECKED = f"{REQUEST}\n eventually within 5s ready(web.app2)"
BLOCKS = f"""
steps compact {{\n{CHECKED}\n}}
steps back_up {{\n{REQUEST.replace("POST", "GET")}\n}}
fault renew() {{\nupgrade web with env VERSION = "2" one by one\n}}
"""


def hunt_with(line, runs=4):
    plan = PEERS.replace("run traffic for 2s", f"run traffic {{\n{line}\n}}") + BLOCKS
    tolerates = f"{LEADER}\n tolerates delays, crash with 3 down"
    return hunt(lambda _: PASSED, runs, tolerates, plan=plan)


@pytest.mark.parametrize(
    ("line", "printed"),
    [
        ("compact()", "compact()"),
        ("back_up()", "back_up()"),
        ("at 1s renew()", "renew()"),
        (f"at 1s {{\n{CHECKED}\n stop app3\n}}", "ready(web.app2) stop app3"),
    ],
)
def test_an_action_runs_alone_and_then_with_a_fault_in_the_middle(line, printed):
    _, trials, summary = hunt_with(line)
    alone, crashed, partitioned = map(compiled, trials[:3])

    assert all(printed in each for each in (alone, crashed, partitioned))
    assert "interrupted-actions" not in alone
    assert "interrupted-actions" in crashed
    assert "at 2100ms crash leader(web)" in crashed
    assert "at 2100ms partition leader(web) | others" in partitioned
    assert "actions left out" not in summary


def test_each_action_of_a_loop_is_its_own_and_joins_random_schedules():
    _, trials, _ = hunt_with("for action in [compact, renew] {\naction()\n}", 70)
    random = [e for e in trials if e.episode is None and e.operator_actions]

    assert [place(each) for each in trials[:2]] == ["web runs compact", "web runs renew"]
    assert {"renew()" in compiled(each) for each in random[:8]} == {True, False}


def test_an_action_that_is_left_out_is_named():
    _, _, summary = hunt_with(f"at 1s {{\npartition app1 | others\n{CHECKED}\n}}", 1)
    assert "actions left out: plans/p.plan:" in summary


@pytest.mark.parametrize("roles", [LEADER, ""])
@pytest.mark.parametrize(("tolerates", "status"), [("", 0), ("tolerates delays, crash, delete", 1)])
def test_lost_files_break_a_promise_only_if_it_is_declared(roles, tolerates, status):
    def rule(trial):
        return failed() if place(trial) == "web is led by a node that lost its files" else PASSED

    stats, trials, _ = hunt(rule, 16, f"{roles}\n{tolerates}", plan=PEERS)
    wiped = next(each for each in trials if rule(each) is not PASSED)

    assert (len(stats.findings), exit_status(stats)) == (1, status)
    assert f'delete "*" of {"next_leader" if roles else "app2"}' in compiled(wiped)


@pytest.mark.parametrize("roles", [LEADER, ""])
def test_a_minority_lags_before_the_power_cut_of_the_next_leader(roles):
    _, trials, _ = hunt(
        lambda _: PASSED, 8, f"{roles}\ntolerates delays, lose unsynced", plan=PEERS
    )
    [text] = (compiled(e) for e in trials if place(e) == "web is led by a node that lost power")

    before, _, after = text.partition("lose unsynced writes of")
    assert before.count("partition one_member") == after.count("partition one_member") == 1


def test_only_the_crash_under_load_has_more_clients():
    _, trials, _ = hunt(lambda _: PASSED, 12, LEADER, plan=PEERS)
    heavy = [place(each) for each in trials if each.episode and "clients 24" in compiled(each)]
    assert heavy == ["web crashes on all nodes under load"]


def test_each_declared_damage_is_in_the_opening():
    tolerates = f"{LEADER}\ntolerates delays, crash, flip bits, truncate"
    stats, trials, _ = hunt(lambda _: PASSED, 5, tolerates, plan=PEERS)
    texts = " ".join(map(compiled, trials[1:]))

    assert not stats.opening.missing()
    assert all(e in texts for e in ('flip 8 bits in "*"', 'truncate "*"', 'truncate "{one_file}"'))
