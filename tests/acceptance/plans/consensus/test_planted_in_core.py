"""Each planted bug of the core has a schedule that fails with the bug and passes without it."""

from collections.abc import Callable
from typing import Any

import pytest
from memory_cluster import Build, MemoryCluster
from raft_kv.state import Role

Schedule = Callable[..., None]
SCHEDULES: dict[str, Schedule] = {}


def shows(bug: str) -> Callable[[Schedule], Schedule]:
    def keep(schedule: Schedule) -> Schedule:
        SCHEDULES[bug] = schedule
        return schedule

    return keep


@shows("two_votes_per_term")
def two_candidates_ask_in_one_term(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.now += 10
    for name in "ab":
        cluster.rafts[name]._canvassing = False
        cluster.rafts[name].role = Role.CANDIDATE
        cluster.rafts[name]._stand_for_election(cluster.now)
        cluster.settle(name)
    cluster.asks = [ask for ask in cluster.asks if ask[1] == "c"]
    cluster.deliver()


@shows("forget_vote")
def a_voter_restarts_between_two_candidates(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.now += 10
    for name in "ab":
        cluster.rafts[name].role = Role.CANDIDATE
        cluster.rafts[name]._stand_for_election(cluster.now)
        cluster.settle(name)
        cluster.asks = [ask for ask in cluster.asks if ask[1] == "c"]
        cluster.ask(0)
        cluster.crash("c")
        cluster.start("c")
    while cluster.replies:
        cluster.reply(0)


@shows("forget_term")
def a_cluster_restarts_and_terms_go_on(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.elect("b")
    term = cluster.rafts["b"].term
    cluster.crash(*"abc")
    cluster.start()
    cluster.elect("c")
    assert cluster.rafts["c"].term > term


@shows("vote_for_outdated_log")
def a_node_that_missed_a_write_stands_for_election(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.propose("a", value=1)
    cluster.deliver("a", "b")
    cluster.crash("a")
    cluster.now += 10
    cluster.rafts["c"].tick(cluster.now)
    cluster.settle("c")
    cluster.deliver("b", "c")
    assert cluster.rafts["c"].role is not Role.LEADER


@shows("no_step_down")
def an_old_leader_hears_of_a_new_one(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.elect("b", "b", "c")
    cluster.tick("b")
    cluster.deliver()
    assert cluster.rafts["a"].role is Role.FOLLOWER


@shows("ack_before_quorum")
def a_leader_cut_off_commits_nothing(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.propose("a", value=1)
    assert cluster.values("a") == [None]


@shows("waits_for_all")
def a_member_is_gone_and_the_others_go_on(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.crash("c")
    cluster.propose("a", value=1)
    cluster.deliver()
    assert cluster.values("a") == [1]


@shows("truncate_without_conflict")
def an_old_message_arrives_late(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.propose("a", value=1)
    late = next(at for at, ask in enumerate(cluster.asks) if ask[1] == "b")
    old = cluster.asks[late]
    cluster.deliver()
    cluster.propose("a", value=2)
    cluster.deliver()
    cluster.asks = [old]
    cluster.ask(0)
    assert cluster.rafts["b"].log.last_index == cluster.rafts["a"].log.last_index


@shows("applies_uncommitted")
def a_follower_receives_what_is_not_committed(build: Build, *bugs: str) -> None:
    cluster = build("abcde", *bugs)
    cluster.elect("a")
    cluster.propose("a", value=1)
    cluster.deliver("a", "b")
    assert cluster.values("b") == [None]


@shows("commit_old_term")
def figure_8(build: Build, *bugs: str) -> None:
    cluster = build("abcde", *bugs, batch=1)
    cluster.elect("a")
    cluster.propose("a", value=1)
    cluster.deliver("a", "b")
    cluster.crash("a")
    _elect_and_no_more(cluster, "e", "cd")
    cluster.crash("e")
    cluster.start("a")
    _elect_and_no_more(cluster, "a", "bcd")
    while cluster.rafts["c"].log.last_index < 2:
        cluster.now += 0.1
        cluster.rafts["a"].tick(cluster.now)
        cluster.settle("a")
        cluster.asks = [ask for ask in cluster.asks if ask[1] in "bc"]
        while cluster.asks:
            cluster.ask(0)
        while cluster.replies:
            cluster.reply(0)
    # The old entry is now on a, b and c. The new entry from a is only on a and b.
    cluster.crash("a")
    cluster.start("e")
    cluster.elect("e", "c", "d", "e")
    cluster.tick("e")
    cluster.deliver()


def _elect_and_no_more(cluster: MemoryCluster, name: str, voters: str) -> None:
    """Elect the node, and drop the messages that it sends as leader."""
    cluster.asks, cluster.replies = [], []
    for raft in cluster.rafts.values():
        raft._heard_leader = float("-inf")
    cluster.now += 10
    for _ in range(100):
        cluster.asks = [ask for ask in cluster.asks if ask[1] in voters]
        if cluster.rafts[name].role is Role.LEADER:
            break
        if cluster.asks:
            cluster.ask(0)
        elif cluster.replies:
            cluster.reply(0)
        else:
            cluster.tick(name)
    cluster.asks, cluster.replies = [], []


@shows("no_log_check_on_append")
def a_follower_missed_what_the_last_leader_wrote(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.propose("a", value=1)
    cluster.deliver("a", "b")
    cluster.elect("b")
    cluster.tick("b")
    cluster.deliver()
    assert cluster.terms("c") == cluster.terms("b")


@shows("commit_past_match")
def a_follower_with_a_tail_of_its_own_hears_of_a_commit(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    for value in range(4):
        cluster.propose("a", value=value)
    cluster.deliver("a")
    cluster.elect("b", "b", "c")
    cluster.propose("b", value=9)
    cluster.deliver("b", "c")
    cluster.tick("b")
    cluster.deliver("b", "c")
    cluster.rafts["b"].begin_read(cluster.now)
    cluster.settle("b")
    cluster.deliver()


@shows("delayed_reply_accepted")
def an_answer_to_an_earlier_term_of_its_own(build: Build, *bugs: str) -> None:
    cluster = build("abcde", *bugs)
    cluster.elect("a")
    for value in range(3):
        cluster.propose("a", value=value)
    cluster.asks = []
    late = _exchange(cluster, "a", "b")
    cluster.elect("e", "c", "d", "e")
    cluster.tick("e")
    cluster.deliver("a", "b", "e")
    _elect_and_no_more(cluster, "a", "bcd")
    cluster.propose("a", value=9)
    cluster.replies = _exchange(cluster, "a", "c") + late
    while cluster.replies:
        cluster.reply(0)
    # Only a and c hold the entry: two of five.
    assert cluster.rafts["a"].commit < cluster.rafts["a"].log.last_index


def _exchange(cluster: MemoryCluster, leader: str, follower: str) -> list[Any]:
    """Replicate the leader's log to the follower, and return the responses that are in flight."""
    cluster.now += 0.1
    cluster.rafts[leader].tick(cluster.now)
    cluster.settle(leader)
    cluster.asks = [ask for ask in cluster.asks if ask[1] == follower]
    while cluster.asks:
        cluster.ask(0)
    answers, cluster.replies = cluster.replies, []
    return answers


@shows("read_before_first_commit")
def a_new_leader_is_asked_at_once(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.propose("a", value=1)
    cluster.deliver()
    assert cluster.values("a", "b") == [1, None]
    _elect_and_no_more(cluster, "b", "ac")
    read = cluster.rafts["b"].begin_read(cluster.now)
    assert read is not None
    assert read.index > cluster.rafts["a"].commit


@shows("stale_read")
def a_leader_cut_off_is_asked(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    read = cluster.rafts["a"].begin_read(cluster.now)
    assert read is not None
    cluster.settle("a")
    assert not cluster.rafts["a"].confirmed(read)
    cluster.deliver()
    assert cluster.rafts["a"].confirmed(read)


@shows("resume_serves_reads")
def a_leader_sleeps_while_another_is_elected(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.tick("a")
    cluster.deliver()
    cluster.elect("b", "b", "c")
    cluster.tick("a")
    read = cluster.rafts["a"].begin_read(cluster.now)
    assert read is None or not cluster.rafts["a"].confirmed(read)


@shows("membership_old_majority")
def two_of_five_are_no_majority(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    for name in "de":
        cluster.names.append(name)
        cluster.members = ["a", "b", "c"]
        cluster.start(name)
        assert cluster.rafts["a"].change_members(name, None, cluster.now) is None
        cluster.settle("a")
        cluster.deliver()
    assert cluster.rafts["a"].members == list("abcde")
    cluster.propose("a", value=1)
    cluster.deliver("a", "b")
    assert cluster.values("a") == [None]


@shows("snapshot_without_members")
def a_member_is_restored_from_a_snapshot(build: Build, *bugs: str) -> None:
    cluster = build("abcd", *bugs)
    cluster.elect("a")
    assert cluster.rafts["a"].change_members(None, "d", cluster.now) is None
    cluster.settle("a")
    cluster.deliver()
    cluster.snapshot("a")
    cluster.crash("a")
    cluster.start("a")
    assert cluster.rafts["a"].members == list("abc")


@shows("snapshot_drops_tail")
def a_leader_compacts_with_a_write_under_way(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.propose("a", value=1)
    cluster.snapshot("a")
    cluster.deliver()
    assert cluster.values("a") == [1]


@shows("snapshot_at_last_index")
def a_snapshot_is_taken_with_a_write_under_way(build: Build, *bugs: str) -> None:
    cluster = build("abc", *bugs)
    cluster.elect("a")
    cluster.propose("a", value=1)
    cluster.snapshot("a")
    cluster.deliver()
    assert cluster.values("a") == [1]


@pytest.mark.parametrize("bug", sorted(SCHEDULES))
def test_the_schedule_fails_only_with_the_bug(build: Build, bug: str) -> None:
    SCHEDULES[bug](build)
    with pytest.raises((AssertionError, IndexError)):
        SCHEDULES[bug](build, bug)
