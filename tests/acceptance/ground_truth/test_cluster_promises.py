"""The promises of a replicated system: its majority serves, and each replica has the data."""

import pytest

from .test_busy_host_law import Host
from .test_partition_laws import DURABLE, ROUTES, summary_of

pytestmark = pytest.mark.process

MAJORITY = "always majority_serves(store, 8s)"
FOLLOWER_ALONE = "run traffic { follower_alone(store) }"
LEADER_ALONE = "run traffic { leader_alone(store) }"


def failures(summary):
    return [each for each in summary.expectations if each.result == "failed"]


@pytest.mark.parametrize("route", ROUTES)
@pytest.mark.parametrize(
    ("defect", "run"), [("has_no_failover", LEADER_ALONE), ("needs_all_nodes", FOLLOWER_ALONE)]
)
@pytest.mark.sampled(2)
def test_only_a_majority_that_stops_fails(tmp_path, route, defect, run):
    parts = {"settings": MAJORITY, "run": run, "route": route}
    [failed] = failures(summary_of(tmp_path, defect, **parts))
    healthy = summary_of(tmp_path, "healthy", **parts)

    assert "no change was acknowledged for " in failed.evidence[0]
    if defect == "needs_all_nodes":
        assert failed.story.exchanges[0].request.startswith("POST /write/")
    assert failed.story.found[-1].startswith("the service came back ")
    assert (healthy.verdict, healthy.remarks) == ("passed", []), healthy.because


@pytest.mark.parametrize("fault", ["pause n1, n2", "partition n1 | n2 | n3"])
def test_nothing_is_promised_without_a_majority(tmp_path, fault):
    run = f"run traffic for 16s {{ at 1s {fault} for 10s }}"
    summary = summary_of(tmp_path, "healthy", settings=MAJORITY, run=run)
    assert summary.verdict == "passed", summary.because


def test_a_load_that_ends_between_two_observations_keeps_the_promise(tmp_path):
    """The loads of a hunt's trials at failure points are that short."""
    load, run = "clients 1\noperations 1\nmix read 100%", "wait 1010ms\nrun traffic"
    summary = summary_of(tmp_path, "reads_alone", settings=MAJORITY, run=run, load=load)

    [result] = (each for each in summary.expectations if "majority" in each.text)
    assert result.result == "passed", result.measured


def test_a_majority_that_the_load_does_not_ask_is_inconclusive(tmp_path):
    load = "clients 3\nthink 100ms\nnodes n1"
    summary = summary_of(tmp_path, "healthy", settings=MAJORITY, run=LEADER_ALONE, load=load)

    assert not any("majority" in each.text for each in failures(summary))
    assert any("sent no change" in each.text for each in summary.reasons)


def test_a_fault_that_is_shorter_than_the_bound_gets_a_remark(tmp_path):
    run = "run traffic for 8s { at 1s partition n2 | others for 4s }"
    summary = summary_of(tmp_path, "needs_all_nodes", settings=MAJORITY, run=run)
    assert any("only a fault of more than 8 s" in each for each in summary.remarks)


@pytest.mark.parametrize(
    ("behaviour", "bound", "length"),
    [("healthy", "600ms", "5s"), ("has_no_failover", "4s", "6s")],
    ids=["the majority serves", "the fault ends"],
)
def test_an_outage_that_ends_in_the_extra_time_is_no_pass(
    tmp_path, monkeypatch, behaviour, bound, length
):
    parts = {
        "settings": f"stress off\nalways majority_serves(store, {bound})",
        "run": f"run traffic for 10s {{ at 1s crash leader(store) for {length} }}",
        "route": "any",
        "load": "clients 6\nthink 10ms\ntimeout 50ms",
    }
    quiet = summary_of(tmp_path, behaviour, **parts)
    Host(tmp_path, monkeypatch, behaviour)

    busy = summary_of(tmp_path, behaviour, **parts)

    assert quiet.verdict == "failed", quiet.because
    [result] = (each for each in busy.expectations if "majority" in each.text)
    assert result.result == "inconclusive", result.measured
    assert "instead of at most" in result.measured


def test_a_fault_that_outlasts_the_bound_while_all_clients_wait_is_no_pass(tmp_path):
    settings = "stress off\nalways majority_serves(store, 4s)"
    run = "run traffic for 10s { at 1s crash leader(store) for 6s }"

    summary = summary_of(tmp_path, "has_no_failover", settings=settings, run=run)

    assert summary.verdict == "inconclusive", summary.because


def test_the_function_cannot_pass_without_having_watched(tmp_path):
    check = "majority_serves(store, 8s)"
    summary = summary_of(tmp_path, "has_no_failover", run=LEADER_ALONE, check=check)
    assert summary.verdict != "passed"


def test_a_plan_without_the_promise_gets_a_remark_on_the_missing_failover(tmp_path):
    summary = summary_of(tmp_path, "has_no_failover", run=LEADER_ALONE)

    assert summary.verdict == "passed", summary.because
    assert any("no new leader served" in each for each in summary.remarks)


@pytest.mark.parametrize(
    ("behaviour", "nodes", "verdict", "is_unread"),
    [
        ("has_an_empty_follower", "", "failed", False),
        ("has_an_empty_follower", "nodes n1, n2", "passed", False),
        ("has_a_follower_with_unreadable_keys", "", "inconclusive", False),
        ("has_an_unreadable_follower", "", "inconclusive", False),
        ("has_a_late_follower", "", "passed", False),
        ("has_stale_followers", "", "passed", False),
        ("healthy", "", "passed", True),
    ],
)
def test_the_final_reads_ask_every_replica(tmp_path, behaviour, nodes, verdict, is_unread):
    run, load = "run traffic for 2s", f"clients 3\nthink 100ms\n{nodes}"
    summary = summary_of(tmp_path, behaviour, load=load, run=run, check=DURABLE)

    assert summary.verdict == verdict, summary.because
    assert any("data of n2, n3 was not checked" in each for each in summary.remarks) == is_unread


@pytest.mark.parametrize(
    ("fault", "is_doubted"),
    [("partition n3 | others", False), ("lose unsynced writes of n3\nstart n3", True)],
)
def test_only_a_fault_that_lasts_excuses_a_silent_replica(tmp_path, fault, is_doubted):
    parts = {"run": f"run traffic for 2s\n{fault}"}
    summary = summary_of(tmp_path, "has_an_unreadable_follower", check=DURABLE, **parts)

    assert any("n3 failed final reads" in e.measured for e in summary.expectations) == is_doubted
    unchecked = "n3" if is_doubted else "single nodes"
    assert any(f"data of {unchecked} was not checked" in each for each in summary.remarks)


COUNTING = """client counters over http on port http {
  read(k)      GET "/read/{k}" returns json.value
  increment(k) POST "/increment/{k}"
  route leader
}
workload counting on store {
  client counters
  think 100ms
  keys 2 uniform
}"""


def test_a_silent_replica_also_leaves_a_total_undecided(tmp_path):
    parts = {"run": "run counting for 2s", "check": "history is counter-total", "more": COUNTING}
    summary = summary_of(tmp_path, "has_an_unreadable_follower", **parts)

    assert summary.verdict == "inconclusive"
    assert "n3 failed final reads" in summary.because


def test_unreadable_keys_share_one_deadline(tmp_path):
    parts = {"run": "run traffic for 4s", "check": DURABLE}
    load = "clients 2\nthink 20ms\nmix write 100%\nkeys 40 sequential"
    summary = summary_of(tmp_path, "cannot_read_odd_keys", load=load, **parts)

    assert summary.verdict != "passed"
    assert summary.added["final read"] < 500, "15 s for each key would make 3,000"


@pytest.mark.parametrize(
    ("tags", "verdict"), [("tags interrupted-actions", "passed"), ("", "failed")]
)
def test_the_tag_gives_up_only_the_action_that_a_fault_interrupts(tmp_path, tags, verdict):
    run = """run traffic {
      at 1s pause n2 for 3s
      at 2s {
        http POST "{url(n2, http)}/status/all" timeout 100ms
        expect false
      }
      at 0s wait 6s
    }"""
    summary = summary_of(tmp_path, "healthy", settings=tags, run=run)

    assert summary.verdict == verdict, summary.because
    assert any("an action was given up" in each for each in summary.remarks) == bool(tags)


def test_requests_that_hang_from_before_the_failover_leave_the_outage_open(tmp_path):
    load = "clients 3\nthink 100ms\ntimeout 10s"
    settings = f"stress off\n{MAJORITY}"
    summary = summary_of(tmp_path, "healthy", settings=settings, run=LEADER_ALONE, load=load)
    assert summary.verdict == "inconclusive", summary.because
    assert "a shorter `timeout`" in summary.because
