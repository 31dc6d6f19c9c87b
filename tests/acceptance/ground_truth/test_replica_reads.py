"""The final reads ask each node, with a read of its own copy if the client has one."""

import pytest

from .runner import run_plan

pytestmark = pytest.mark.process

PLAN = """plan "Replicas"
service server {{
  python "copying:main"
  env BEHAVIOUR = "{behaviour}"
  ports http 8000
  ready tcp on http within 60s
  {roles}
}}
cluster store {{ nodes {nodes} of server }}
client kv {{
  read(k) GET "/read/{{k}}" returns text
  write(k, v) PUT "/write/{{k}}/{{v}}"
  {local}
}}
workload traffic on store {{
  client kv
  rate 20/s
  {targets}
}}
scenario "cell" {{
  stress off
  {body}
  expect no acknowledged write is lost
}}
"""
LOCAL = 'local_read(k) GET "/local/{k}" returns text'
LOAD = "run traffic for 2s\n expect history is linearizable"
CALLS = 'call kv.write("a", "1") on n1\n call kv.write("b", "2") on n1'
CRASH = "run traffic for 2s { at 1s crash n2 }"
ROLES = 'status GET "/role/own" returns text\n role leader when status == "first"'
UNCHECKED = "the client kv has no `local_read`"


def summary_of(project, behaviour, body, *, local="", targets="", nodes=3, roles=""):
    text = PLAN.format(
        behaviour=behaviour, body=body, local=local, targets=targets, nodes=nodes, roles=roles
    )
    return run_plan(project, text).summary


@pytest.mark.parametrize("body", [LOAD, CALLS], ids=["load", "calls"])
@pytest.mark.parametrize(
    ("behaviour", "local", "verdict"),
    [
        ("forwards", LOCAL, "passed"),
        ("forwards lags", LOCAL, "passed"),
        ("forwards empty", LOCAL, "failed"),
        ("forwards empty", "", "passed"),
        ("forwards", LOCAL.replace("/local/", "/unknown/"), "inconclusive"),
    ],
)
def test_only_a_local_read_checks_a_node_that_forwards(tmp_path, body, behaviour, local, verdict):
    summary = summary_of(tmp_path, behaviour, body, local=local)

    assert summary.verdict == verdict, summary.because
    assert any(UNCHECKED in each for each in summary.remarks) == (not local)


@pytest.mark.parametrize(
    ("behaviour", "path", "verdict"),
    [
        ("refuses", "/read/", "passed"),
        ("refuses", "/unknown/", "inconclusive"),
        ("refuses empty", "/local/", "failed"),
    ],
)
def test_followers_may_refuse_only_a_local_read_that_is_the_usual_read(
    tmp_path, behaviour, path, verdict
):
    local = LOCAL.replace("/local/", path)

    summary = summary_of(tmp_path, behaviour, LOAD, local=local, targets="clients 3")

    assert summary.verdict == verdict, summary.because


@pytest.mark.parametrize(
    ("behaviour", "verdict"), [("", "passed"), ("lags", "passed"), ("empty", "failed")]
)
def test_the_writes_of_calls_are_read_at_each_node(tmp_path, behaviour, verdict):
    summary = summary_of(tmp_path, behaviour, CALLS)

    assert summary.verdict == verdict, summary.because


@pytest.mark.parametrize("body", [LOAD, f"{CALLS}\n {LOAD}"], ids=["load", "calls"])
def test_a_node_that_the_workload_leaves_out_is_skipped(tmp_path, body):
    summary = summary_of(tmp_path, "empty", body, targets="nodes n1")

    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize(("behaviour", "verdict"), [("slow", "passed"), ("slow empty", "failed")])
def test_a_node_that_starts_slowly_is_awaited(tmp_path, nodes, behaviour, verdict):
    summary = summary_of(tmp_path, f"forwards {behaviour}", CRASH, local=LOCAL, nodes=nodes)

    assert summary.verdict == verdict, summary.because


def test_shards_that_redirect_lack_nothing(tmp_path):
    summary = summary_of(tmp_path, "shards", LOAD)

    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(
    ("behaviour", "verdict"),
    [("", "passed"), ("refuses", "passed"), ("misdirects", "passed"), ("locked", "failed")],
)
def test_a_follower_must_serve_what_it_served_before(tmp_path, behaviour, verdict):
    body = "run traffic for 6s { at 4s crash n2 }"

    summary = summary_of(tmp_path, behaviour, body, targets="clients 3", roles=ROLES)

    assert summary.verdict == verdict, summary.because


@pytest.mark.parametrize(
    ("behaviour", "route", "clients", "verdict"),
    [
        ("", "", 1, "passed"),
        ("dead", "", 1, "inconclusive"),
        ("misdirects", "", 1, "passed"),
        ("refuses", "", 3, "passed"),
        ("refuses", "route leader", 1, "passed"),
    ],
)
def test_errors_of_restarted_followers_are_no_design(tmp_path, behaviour, route, clients, verdict):
    body = "run traffic for 3s { at 1s crash followers(store) for 1s }"

    summary = summary_of(
        tmp_path, behaviour, body, local=route, targets=f"clients {clients}", roles=ROLES
    )

    assert summary.verdict == verdict, summary.because


@pytest.mark.parametrize("writes", ["run traffic for 1s", CALLS], ids=["load", "calls"])
def test_a_cluster_gets_the_time_of_a_recovery_to_serve(tmp_path, writes):
    summary = summary_of(tmp_path, "loads", f"{writes}\n crash n1 for 1s", nodes=1)

    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(
    ("line", "verdict"), [("", "inconclusive"), ("stop n2 for good", "passed")]
)
def test_the_remedy_for_a_member_without_data_needs_no_load(tmp_path, line, verdict):
    summary = summary_of(tmp_path, "dead", f"{CALLS}\n crash n2 for 1s\n {line}")

    assert summary.verdict == verdict, summary.because
    assert ("write `stop n2 for good`" in (summary.because or "")) == (not line)


def test_a_call_with_on_says_why_it_was_not_sent_on(tmp_path):
    summary = summary_of(tmp_path, "misdirects", 'call kv.write("a", "1") on n2')

    assert summary.verdict == "failed"
    assert "a call with `on` is not sent on to other nodes" in summary.because
