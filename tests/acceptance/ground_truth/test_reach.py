"""Loads produce the conditions that bugs need, and a pass without them is inconclusive."""

import pytest

from .families.plans import plan
from .runner import run_plan

pytestmark = pytest.mark.process

CLIENT = """read(k) GET "/read/{k}" returns json.value
  increment(k, n) POST "/increment/{k}" json { value: n }
  page() GET "/page"
  buy(k) POST "/buy/{k}"
  oversold() GET "/oversold" returns json.value
  put(k, v) PUT "/put/{k}" json { value: v }
  fetch(k) GET "/get/{k}" returns json.value
  mine(k) as read GET "/own/{k}" returns json.value
  swap() POST "/swap"
  whole() as read_all GET "/whole" returns json.value
  move() POST "/move"
  unfinished() GET "/unfinished" returns json.value
  store(k, v) as write PUT "/store/{k}" json { value: v }
  load(k) as read GET "/load/{k}" returns json.value
  own(k, v) flow {
    call put(k, v)
    let found = call fetch(k)
    expect found == v
  }
  timeout 500ms"""
COUNTERS = "clients 8\n mix read 50%, increment 50%"
TOTAL = "run traffic for 4s\n expect history is counter-total"
PAGES = "clients 4\n rate 30/s\n mix page 100%"
CRASH = "run traffic for 6s { at 1s crash n1 for 1s }"
AVAILABLE = "expect availability after heal >= 99%"
CANARY = """run traffic for 6s { at 1s {
    upgrade n2 with param version = 2
    wait 2s
    roll back n2
  } }
  expect availability >= 99%"""


def run(project, behaviour, workload, body, nodes=1, service="", backend="sim"):
    service = f"param version = 1\n {service}"
    text = plan("contended", CLIENT, workload, body, nodes=nodes, service=service)
    text = text.replace("$behaviour", behaviour).replace("$expectations", "")
    return run_plan(project, text, backend=backend).summary


@pytest.mark.parametrize(
    "load",
    [
        "rate 50/s",
        "rate 3/s\n keys 1 uniform",
        "rate 50/s\n keys 1000000 uniform",
        "rate 50/s\n keys 10 sequential",
        "think 100ms\n keys 100000 uniform",
        "operations 400\n keys 1000000 uniform",
    ],
)
def test_a_lost_update_is_found_with_any_load(tmp_path, load):
    healthy = run(tmp_path, "healthy", f"{COUNTERS}\n {load}", TOTAL)
    broken = run(tmp_path, "races", f"{COUNTERS}\n {load}", TOTAL)

    assert (healthy.verdict, broken.verdict) == ("passed", "failed"), healthy.because
    assert [each.condition for each in healthy.reach if each.count] == ["overlap"]


def test_a_double_booking_is_found_by_a_call(tmp_path):
    load = "clients 4\n rate 20/s\n mix buy 100%\n keys 3 uniform"
    body = "run traffic for 2s\n let extra = call api.oversold() on store\n expect extra == 0"

    assert run(tmp_path, "healthy", load, body).verdict == "passed"
    assert run(tmp_path, "races", load, body).verdict == "failed"


def test_flows_that_read_their_own_value_overlap_on_different_keys(tmp_path):
    load, body = "clients 8\n rate 20/s\n mix own 100%\n keys 3 uniform", "run traffic for 4s"

    assert run(tmp_path, "healthy", load, body).verdict == "passed"
    assert run(tmp_path, "shares_state", load, body).verdict == "failed"


@pytest.mark.parametrize(
    ("defect", "mix"), [("mixes_keys", "mine 100%"), ("tears", "swap 50%, whole 50%")]
)
def test_clumps_also_spread_over_keys_and_over_time(tmp_path, defect, mix):
    load, body = (
        f"clients 4\n rate 50/s\n mix {mix}",
        "run traffic for 6s\n expect error rate == 0%",
    )

    assert run(tmp_path, "healthy", load, body).verdict == "passed"
    assert run(tmp_path, defect, load, body).verdict == "failed"


@pytest.mark.parametrize("seed", range(3))
def test_state_that_writes_share_is_found(tmp_path, seed):
    load = "clients 6\n rate 40/s\n mix load 60%, store 40%\n keys 10 uniform"
    body = f"seed {seed}\n run traffic for 3s\n expect history is linearizable"

    assert run(tmp_path, "healthy", load, body).verdict == "passed"
    assert run(tmp_path, "mixes_bodies", load, body).verdict == "failed"


@pytest.mark.parametrize(
    "faults",
    [
        "at 1010ms crash n1 for 500ms",
        "at 1010ms together { crash n1 for 500ms }",
        "repeat every 1010ms { crash n1 for 200ms }",
    ],
)
def test_a_scheduled_crash_interrupts_operations(tmp_path, faults):
    body = f"""run traffic for 3s {{ {faults} }}
  wait until ready(n1) within 2s
  expect call api.unfinished() has value == 0"""

    summary = run(tmp_path, "repairs_nothing", "clients 4\n rate 20/s\n mix move 100%", body)

    assert summary.verdict == "failed", summary.because


def test_a_pass_counts_the_interrupted_operations(tmp_path):
    load = "clients 4\n rate 20/s\n mix load 50%, store 50%"
    body = "run traffic for 3s { at 1010ms cut connections of n1 }\n expect history is linearizable"

    summary = run(tmp_path, "healthy", load, body)

    assert summary.verdict == "passed", summary.because
    assert [each.count >= 3 for each in summary.reach if each.condition == "interrupted"] == [True]


def test_a_measured_load_gets_no_clump_at_a_fault(tmp_path):
    body = "run traffic for 3s { at 1010ms cut connections of n1 }\n expect availability == 100%"

    summary = run(tmp_path, "healthy", "clients 4\n rate 20/s\n mix move 100%", body)

    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(
    ("load", "remark"),
    [
        ("clients 2\n mix move 100%", "overlapped on one node"),
        ("clients 4\n mix move 100%", None),
        ("clients 4\n mix own 100%", "each `own` flow stays on one node"),
    ],
)
def test_the_gaps_of_sticky_clients_are_named(tmp_path, load, remark):
    body = "run traffic for 2s\n expect call api.page() has code == 200"

    summary = run(tmp_path, "healthy", f"rate 20/s\n {load}", body, nodes=2)

    assert summary.verdict == "passed", summary.because
    remarks = [each for each in summary.remarks if "on one node" in each]
    assert [remark in each for each in remarks] == [True] * bool(remark)


def test_a_node_that_fails_after_the_fault_of_another_has_not_recovered(tmp_path):
    body = f"{CRASH}\n expect recovery after each fault < 3s"

    summary = run(tmp_path, "never_reconnects", PAGES, body, nodes=3)

    assert "n2 failed every request" in summary.expectations[0].measured
    assert summary.verdict == "failed"


@pytest.mark.parametrize(("target", "verdict"), [("store", "inconclusive"), ("n2", "failed")])
def test_a_call_must_reach_the_new_version(tmp_path, target, verdict):
    body = f"upgrade n2 with param version = 2\n expect call api.page() on {target} has code == 200"

    assert run(tmp_path, "bad_version", PAGES, body, nodes=2).verdict == verdict


@pytest.mark.parametrize(
    ("behaviour", "measure", "verdict"),
    [
        ("limits", "availability == 100%", "passed"),
        ("limits", "goodput within 1% of 50/s", "passed"),
        ("serial", "max latency < 20ms", "passed"),
        ("serial", "max latency < 14ms", "failed"),
        ("flaky", "error rate within 1% of 10%", "passed"),
    ],
)
def test_clumps_do_not_distort_a_measure(tmp_path, behaviour, measure, verdict):
    summary = run(tmp_path, behaviour, f"{COUNTERS}\n rate 50/s", f"{TOTAL}\n expect {measure}")

    assert summary.verdict == verdict, summary.because
    assert summary.reach[0].count > 5


def test_a_scenario_that_only_measures_speed_has_no_clumps(tmp_path):
    body = "run traffic for 2s\n expect max latency < 20ms"

    summary = run(tmp_path, "serial", f"{COUNTERS}\n rate 50/s", body)

    assert (summary.verdict, summary.reach) == ("passed", [])


def test_without_an_overlap_a_pass_is_inconclusive(tmp_path):
    load = "clients 2\n mix increment 100%\n operations 1"

    summary = run(tmp_path, "races", load, TOTAL)

    assert summary.verdict == "inconclusive"
    assert "no two conflicting operations of traffic overlapped" in summary.because


@pytest.mark.parametrize(("load", "settings"), [("clients 1", ""), ("clients 8", "stress off\n")])
def test_power_admits_that_a_serial_load_finds_no_race(tmp_path, load, settings):
    load = f"{load}\n rate 50/s\n mix read 50%, increment 50%"
    text = plan("contended", CLIENT, load, settings + TOTAL)
    text = text.replace("$behaviour", "races").replace("$expectations", "")

    summary = run_plan(tmp_path, text, seed=5).summary

    assert summary.verdict == "passed"
    assert "but no race" in summary.expectations[0].measured
    assert summary.reach_line == "0 overlaps on one key"


LATE = "run traffic for 3s { at 1s crash n1 for 1s }\n expect availability before faults >= 99%"
NODES = {
    "healthy": ("healthy", PAGES, f"{CRASH}\n {AVAILABLE}", "passed", "answers from n1"),
    "errors": ("errors", PAGES, f"{CRASH}\n {AVAILABLE}", "failed", "answers from n1"),
    "closed loop": (
        "errors", "clients 2\n think 10ms\n mix page 100%", f"{CRASH}\n {AVAILABLE}", "failed", ""
    ),
    "hangs": (
        "hangs", PAGES, f"{CRASH}\n expect recovery after each fault < 2s", "failed",
        "on n1 still ends with timeout",
    ),
    "never listens": (
        "never_listens", PAGES, f"{CRASH}\n {AVAILABLE}", "failed", "connection refused"
    ),
    "slow start": ("starts_slowly", PAGES, LATE, "passed", "n1 was asked only after the scenario"),
    "healed by the block": (
        "errors", PAGES, "run traffic for 3s { at 1s crash n1 }\n expect availability >= 95%",
        "failed", "on n1 still ends with 500",
    ),
    "healthy canary": ("healthy", PAGES, CANARY, "passed", "after its change of version"),
    "broken canary": ("bad_version", PAGES, CANARY, "failed", ""),
    "canary without a client": (
        "bad_version", "clients 1\n rate 30/s\n mix page 100%", CANARY, "inconclusive",
        "no request reached n2 while it ran this version",
    ),
}  # fmt: skip


@pytest.mark.parametrize(
    ("behaviour", "load", "body", "verdict", "words"), NODES.values(), ids=NODES
)
def test_a_restarted_node_is_asked(tmp_path, behaviour, load, body, verdict, words):
    summary = run(tmp_path, behaviour, load, body, nodes=2)

    assert summary.verdict == verdict, summary.because
    assert words in f"{summary.because} {summary.reach_line}"


def test_a_client_returns_only_to_a_node_that_is_ready(tmp_path):
    probe = 'ready GET "/page" on http within 10s'

    summary = run(tmp_path, "warms_up", PAGES, f"{CRASH}\n {AVAILABLE}", nodes=2, service=probe)

    assert summary.verdict == "passed", summary.because
    assert summary.reach[0].count > 10


@pytest.mark.parametrize("processes", [1, 2])
@pytest.mark.realtime
def test_the_clients_of_real_processes_return(tmp_path, processes):
    load = f"clients 4\n processes {processes}\n mix page 100%"
    body = """stress off
      run traffic for 4s { at 200ms crash n1 for 200ms }
      expect availability after heal >= 99%"""

    summary = run(tmp_path, "errors", load, body, nodes=2, backend="local")

    assert summary.verdict != "passed"
    assert summary.reach[0].count > 0


def test_calls_that_poll_add_no_operations(tmp_path):
    load = "clients 4\n rate 20/s\n mix load 50%, store 50%"
    body = """run traffic for 3s { repeat every 100ms { call api.page() } }
      expect history is linearizable"""

    [workload] = run(tmp_path, "healthy", load, body).workloads

    assert workload.operations == 60
