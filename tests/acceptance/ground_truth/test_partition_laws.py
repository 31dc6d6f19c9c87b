"""The law of partitions: for a defect that any route can show, the verdict depends neither on the
route, nor on which node leads, nor on the shape of the load.
"""

import itertools
import re

import pytest

from .runner import run_plan

pytestmark = pytest.mark.process

PLAN = """plan "An elected store"
use "planc/incidents"
service member {{
  python "elected:main"
  env    BEHAVIOUR = "{behaviour}"
  param  first = {first}
  ports  http 8000, peer 7000
  status GET "/status" on http returns json
  role   leader when status.value
}}
cluster store {{ nodes 3 of member }}
client kv over http on port http {{
  read(k)     GET "/read/{{k}}" returns json.value
  write(k, v) POST "/write/{{k}}" json {{ value: v }}
  route {route}
}}
workload traffic on store {{
  client kv
  {load}
}}
scenario "s" {{
  {settings}
  wait until count(leaders(store)) == 1 within 5s
  {run}
  expect {check}
}}
{more}
"""
LINEARIZABLE, DURABLE = "history is linearizable", "no acknowledged write is lost"
PARTITION = "run traffic for 5s { at 1s partition leader(store) | others for 3s }"
PAUSE = "run traffic for 5s { at 1s pause leader(store) for 3s }"
ROUTES = ("sticky", "leader", "any", "each")
LOADS = ("clients 6\nrate 20/s\nkeys 3 uniform", "clients 2\nthink 100ms\nkeys 1000 uniform")
DEFECTS = (
    ("reads_alone", PARTITION, LINEARIZABLE),
    ("writes_alone", PARTITION, DURABLE),
    ("counts_its_lease_in_ticks", PAUSE, LINEARIZABLE),
)


def summary_of(project, behaviour, backend="sim", seed=0, **parts):
    usual = {"first": 1, "route": "leader", "load": LOADS[0], "run": PARTITION}
    usual |= {"check": LINEARIZABLE, "settings": "", "more": ""}
    text = PLAN.format(behaviour=behaviour, **(usual | parts))
    return run_plan(project, text, seed, backend).summary


def grid():
    """CI takes a seventh of the grid, in which each value still occurs."""
    cells = itertools.product(DEFECTS, ROUTES, (1, 2, 3), LOADS)
    for number, (defect, *rest) in enumerate(cells):
        marks = [pytest.mark.nightly] if number % 7 else []
        yield pytest.param(*defect, *rest, marks=marks, id=f"{defect[0]}-{rest[0]}-{number}")


@pytest.mark.parametrize(("defect", "run", "check", "route", "first", "load"), [*grid()])
@pytest.mark.sampled(4)
def test_only_the_defect_decides(tmp_path, defect, run, check, route, first, load):
    parts = {"run": run, "check": check, "route": route, "first": first, "load": load}
    broken, healthy = (summary_of(tmp_path, each, **parts) for each in (defect, "healthy"))

    assert [e.text for e in broken.expectations if e.result == "failed"] == [f"expect {check}"]
    assert healthy.verdict == "passed", healthy.because


@pytest.mark.parametrize("first", [1, 2])
def test_final_reads_find_the_leader_without_a_redirect(tmp_path, first):
    summary = summary_of(tmp_path, "refuses_with_500", route="sticky", first=first, check=DURABLE)
    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize("first", [2, 3])
def test_reads_without_a_probe_write_find_the_leader_too(tmp_path, first):
    """A crash at the end makes planc read back the data, and the first node only follows."""
    run = "run traffic for 3s\n  crash n1 for 100ms\n  wait 2s"
    summary = summary_of(tmp_path, "refuses_with_500", route="sticky", first=first, run=run)
    assert summary.verdict == "passed", summary.because


def test_a_pause_that_ends_with_its_block_is_followed_by_reads(tmp_path):
    """The stale read lasts only an instant, so about one seed in thirty misses it."""
    run = "run traffic for 4s { at 1s pause leader(store) }"
    defect = "counts_its_lease_in_ticks"
    verdicts = [summary_of(tmp_path, defect, seed=seed, run=run).verdict for seed in range(10)]
    assert verdicts.count("failed") >= 9


def test_a_stall_of_each_node_finds_the_leader(tmp_path):
    parts = {"run": "run traffic { stalled_node(store) }", "first": 3}
    assert summary_of(tmp_path, "counts_its_lease_in_ticks", **parts).verdict == "failed"


@pytest.mark.realtime
@pytest.mark.only_on("Linux")
def test_a_load_in_several_processes_is_probed_too(tmp_path):
    summary = summary_of(tmp_path, "reads_alone", "local", load=f"{LOADS[0]}\nprocesses 2")
    assert (summary.verdict, summary.added["side probe"] > 0) == ("failed", True), summary.because


def test_a_pass_says_what_each_side_was_asked(tmp_path):
    sides = r"\(n1, n3: \d+ reads and \d+ writes.*; old leader n2: \d+ reads and \d+ writes, none"
    assert re.search(sides, summary_of(tmp_path, "healthy", first=2).reach_line)


@pytest.mark.parametrize("check", [LINEARIZABLE, DURABLE])
def test_a_side_that_nobody_has_asked_prevents_a_pass(tmp_path, check):
    summary = summary_of(tmp_path, "reads_alone", settings="stress off", check=check)

    assert summary.verdict == "inconclusive"
    assert "n2, n3: no request" in summary.because
    assert "side probe" not in summary.added


def test_a_node_that_passes_its_requests_on_was_asked(tmp_path):
    run = PARTITION.replace("leader(store)", "n3")
    summary = summary_of(tmp_path, "healthy", settings="stress off", route="any", run=run)
    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(("route", "verdict"), [("leader", "passed"), ("sticky", "failed")])
def test_probes_spare_the_followers_that_a_route_avoids(tmp_path, route, verdict):
    run = "run traffic for 3s { at 1s partition n3 | others }"
    summary = summary_of(tmp_path, "has_stale_followers", route=route, run=run)
    assert summary.verdict == verdict, summary.because


def test_a_single_writer_gets_no_rival_and_a_remark(tmp_path):
    summary = summary_of(tmp_path, "healthy", load="clients 1\nmix write 100%", check=DURABLE)

    assert "side probe" not in summary.added
    assert any("n2, n3: no request" in each for each in summary.remarks)


def test_the_declared_run_has_no_probes(tmp_path):
    check = f"{LINEARIZABLE}\nexpect availability > 1%"
    summary = summary_of(tmp_path, "healthy", check=check)
    assert (summary.verdict, summary.workloads[0].operations) == ("passed", 5 * 20)


@pytest.mark.parametrize(
    ("behaviour", "shortest", "longest"), [("healthy", 2, 3.5), ("has_no_failover", 16, 17)]
)
def test_an_incident_ends_when_a_new_leader_has_served(tmp_path, behaviour, shortest, longest):
    summary = summary_of(tmp_path, behaviour, run="run traffic { leader_alone(store) }")
    [fault] = summary.faults

    assert summary.verdict == "passed", summary.because
    assert shortest < fault.end - fault.start < longest


def test_a_healthy_store_passes_the_incidents_among_peers(tmp_path):
    names = (
        "follower_alone, deaf_leader, mute_leader, bridge_partition, stalled_leader, "
        "lagging_follower, node_alone"
    )
    run = f"run traffic {{ for incident in [{names}] {{ incident(store) }} }}"
    summary = summary_of(tmp_path, "healthy", run=run, load="clients 3\nrate 5/s")
    assert summary.verdict == "passed", summary.because


def test_a_crash_of_all_nodes_loses_what_is_only_in_memory(tmp_path):
    summary = summary_of(tmp_path, "healthy", run="run traffic { all_crash(store) }", check=DURABLE)
    assert summary.verdict == "failed"


def test_a_plan_keeps_its_own_fault_of_the_same_name(tmp_path):
    own = "fault leader_alone(target) { pause leader(target) for 1s }"
    run = "run traffic for 8s {\nat 1s leader_alone(store)\nat 1s follower_alone(store)\n}"
    summary = summary_of(tmp_path, "healthy", run=run, more=own)
    assert [each.kind for each in summary.faults] == ["pause", "partition"]
