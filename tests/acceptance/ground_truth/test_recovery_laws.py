"""A failure to recover stays a failure, and a healthy system keeps passing, under many changes.

Each law crosses its changes with the systems of `recovery_cases`, and draws their other settings.
The draws are new each time, unless PLANC_SAME_EXAMPLES is set. LAW_SEED repeats those of a failure.
"""

import os
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.recovery import healing

from .families.plans import REGISTER
from .recovery_cases import (
    BROKEN,
    CLOSED_LOOP,
    HEALTHY,
    ROLES,
    SYSTEMS,
    WORKS_AGAIN,
    Case,
    cluster,
    drawn,
    has_not_recovered,
    report,
)

pytestmark = pytest.mark.process

SAME = os.environ.get("PLANC_SAME_EXAMPLES") == "1"
LAW_SEED = os.environ.get("LAW_SEED", "0" if SAME else str(Random().randrange(1, 10**6)))


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("laws")


@pytest.fixture
def rng(request):
    return Random(f"{request.node.name} {LAW_SEED}")


def check(project, system, case, *, lacks_evidence=False):
    run = case.run(project)
    summary = run.summary
    context = f"{report(case, summary)}\nLAW_SEED={LAW_SEED}"
    if system in HEALTHY and lacks_evidence:
        assert summary.verdict in ("passed", "inconclusive"), context
        assert WORKS_AGAIN not in {each.text for each in summary.expectations}, context
    elif system in HEALTHY:
        assert summary.verdict == "passed", context
    elif "breaks=key moment=requests" in case.traits and not run.exposed:
        # The load read the key so rarely that the service never answered wrongly.
        assert summary.verdict == "passed", context
    else:
        assert has_not_recovered(summary), context


@pytest.mark.parametrize("system", SYSTEMS)
def test_the_verdict_without_a_change(project, rng, system):
    check(project, system, drawn(system, rng))


@pytest.mark.parametrize("system", ["ruined", "only writes", "hangs", "prompt", "slow"])
def test_a_load_that_ends_at_the_heal(project, rng, system):
    check(project, system, replace(drawn(system, rng), length="2501ms"))


SPELLINGS_OF_A_RESTART = {
    "with a duration": {},
    "until the block ends": {"timeline": "at 2s crash store.n1"},
    "a stop": {"timeline": "at 2s stop store.n1"},
    "after the load": {"timeline": "", "after": "crash store.n1 for 1s"},
    "until the scenario ends": {"timeline": "", "after": "crash store.n1"},
    "a restart": {"timeline": "", "after": "restart store.n1"},
}
AFTER_A_RESTART = {
    "writes get 500": ("ruined", Case("breaks=write")),
    "writes get 409": ("ruined", Case("breaks=write error=409")),
    "one of two nodes": ("ruined", Case("breaks=write", nodes=2)),
    "a queue gets 500": (
        "ruined",
        Case(
            "breaks=enqueue",
            client='enqueue(v) POST "/enqueue/q" json { value: v }',
            mix="read 50%, enqueue 50%",
        ),
    ),
    "prompt": ("prompt", Case(nodes=2)),
    "slow": ("slow", Case("breaks=all until=50")),
    "conflicts for a while": ("slow", Case("breaks=write error=409 until=50")),
    "sold out": ("prompt", Case("breaks=write quota=50 error=409 until=0")),
    "a tag is only a tag": ("slow", Case("breaks=all until=50", before="tags serves-again")),
}


@pytest.mark.parametrize("spelling", SPELLINGS_OF_A_RESTART)
@pytest.mark.parametrize(("system", "case"), AFTER_A_RESTART.values(), ids=AFTER_A_RESTART)
def test_another_spelling_of_the_restart(project, system, case, spelling):
    check(project, system, replace(case.plus(before=IDLE), **SPELLINGS_OF_A_RESTART[spelling]))


# --- law 1: a healthy cluster with the same node names ---

SIDE_LOAD = f"""
client side over http on port http {{
  timeout 500ms{REGISTER}  status(code) GET "/status/{{code}}"
  quit() POST "/exit"
}}
workload bystanders on other {{
  client side
  clients 4
  rate 10/s
  keys 4 uniform
  mix read 50%, write 50%
}}
"""


def with_other(case, rng, traits="", service="", *, is_loaded=True):
    """Add the cluster `other`, which has the same node names and exchanges nothing with a case."""
    loads = rng.choice(["traffic, bystanders", "bystanders, traffic"]) if is_loaded else "traffic"
    others = cluster("other", traits, case.nodes, service) + SIDE_LOAD
    return replace(case, others=others, others_first=rng.random() < 0.5, workloads=loads)


@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.sampled(3)
def test_a_loaded_cluster_with_the_same_node_names(project, rng, system):
    check(project, system, with_other(drawn(system, rng), rng))


@pytest.mark.sampled(3)
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_called_cluster_with_the_same_node_names(project, rng, system):
    case = with_other(drawn(system, rng), rng, is_loaded=False)
    calls = 'repeat 12 times { call side.read("traffic-1") on other.n1 }'

    check(project, system, case.plus(after=calls))


LATE = Case("breaks=all until=20", is_hunted=True)
"""It recovers between a hunt's bound for one node and that for several."""


@pytest.mark.parametrize(
    "neighbour",
    [
        {},
        {"others": cluster("other", ""), "after": "expect ready(other)"},
        {
            "others": cluster("other", "breaks=all until=22", 2) + SIDE_LOAD,
            "workloads": "traffic, bystanders",
            "timeline": f"{LATE.timeline}\n at 2s crash all of other for 500ms",
        },
    ],
    ids=["none", "idle", "recovering"],
)
def test_another_cluster_does_not_extend_the_bound(
    project: Path, neighbour: dict[str, str]
) -> None:
    check(project, "ruined", replace(LATE, **neighbour))


def test_another_cluster_does_not_change_the_bound_where_traffic_is_unseen(project, monkeypatch):
    monkeypatch.setattr(healing, "observed_calls", lambda _: None)

    check(project, "slow", LATE)
    check(project, "slow", replace(LATE, others=cluster("other", ""), after="expect ready(other)"))


def test_a_cluster_that_is_called_extends_the_bound(project: Path) -> None:
    check(
        project, "slow", replace(LATE.plus(traits="backend=reconnects"), db="", declares_db=False)
    )


# --- law 2: a call, a fault or an expectation that concerns only another cluster ---

RESTART = "at 1s crash other.n1 for 500ms"
ELSEWHERE = {
    # The traits of the other cluster, and what the plan gains.
    "a call": ("", {"after": 'call side.write("a", 1) on other.n1'}),
    "an expected 500": ("", {"after": "expect call side.status(500) on other.n1 has code == 500"}),
    "an expected 501": (
        "", {"after": 'expect http GET "{url(other.n1, http)}/status/501" has code == 501'}
    ),
    "an expected refusal": (
        "",
        {"after": 'crash other.n1\n expect call side.read("a") on other.n1 fails\n start other.n1'},
    ),
    "an allowed outage": (
        "breaks=all",
        {
            "timeline": "at 2s crash all of other for 500ms",
            "after": 'allow outage on bystanders "it is ruined"',
        },
    ),
    "a crash": ("", {"timeline": RESTART}),
    "a late crash": ("", {"timeline": "at 5800ms crash other.n1 for 100ms"}),
    "a restart after the load": ("", {"after": "restart other.n1"}),
    "a node left down": ("", {"timeline": "at 1s crash other.n1"}),
    "a lasting partition": ("", {"timeline": "at 1s isolate other.n1"}),
    "damaged files": (
        "breaks=all", {"timeline": f'{RESTART}\n at 1200ms truncate "journal" of other.n1'}
    ),
    "failed syncs": ("breaks=all", {"timeline": "at 1s fail fsync of other.n1 for 2s"}),
    "a full disk": (
        "breaks=write",
        {
            "timeline": "at 1s fill disk of other.n1 for 2s",
            "after": 'allow outage of write on bystanders "it stays read-only"',
        },
    ),
    "an exit": ("", {"timeline": "at 3s call side.quit() on other.n1"}),
    "a trigger that never fires": (
        "", {"timeline": 'at 1s crash other.n1 before it writes "nothing" for 100ms'}
    ),
}  # fmt: skip
IDLE = 'allow idle-faults "the other cluster is not under test"'


@pytest.mark.sampled(4)
@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("change", ELSEWHERE)
def test_a_change_that_concerns_only_another_cluster(project, rng, change, system):
    traits, lines = ELSEWHERE[change]
    case = with_other(drawn(system, rng), rng, traits, "mortal" * (change == "an exit"))
    case = replace(case.plus(**lines), before=IDLE)
    # A skipped fault was not tested.
    check(project, system, case, lacks_evidence=change == "a trigger that never fires")


# --- law 3: another spelling of the error ---

SPELLINGS = {
    "http": "400 401 403 404 429 502 503 504 lost",
    "redis": "ERR LOADING READONLY MISCONF OOM lost",
    "grpc": "INTERNAL UNAVAILABLE UNKNOWN DATA_LOSS RESOURCE_EXHAUSTED PERMISSION_DENIED",
}
RESPELLED = [
    (protocol, error, system)
    for protocol, errors in SPELLINGS.items()
    for error in errors.split()
    for system in SYSTEMS
    if system not in ("hangs", "prompt", "prompt on two nodes", "rate limiter")
    # To a read, 404 says that the key is absent.
    if not (error == "404" and system in ("only reads", "only one key"))
    # With READONLY, a node says that it is a replica, and clients rightly move to the other one.
    if (error, system) != ("READONLY", "only one node")
]


@pytest.mark.sampled(5)
@pytest.mark.parametrize(("protocol", "error", "system"), RESPELLED)
def test_another_spelling_of_the_error(project, rng, protocol, error, system):
    case = drawn(system, rng).plus(traits=f"error={error}")

    check(project, system, case if protocol == "http" else replace(case, protocol=protocol))


NO_FAULT = Case("breaks=write", timeline="", stress="on", after="expect ready(store)")


@pytest.mark.parametrize("error", ["500", "lost", "401", "403", "404"])
@pytest.mark.sampled(2)
def test_another_spelling_of_the_error_after_a_race(project: Path, error: str) -> None:
    check(project, "only writes", NO_FAULT.plus(traits=f"race=30 error={error}"))


@pytest.mark.parametrize(
    "traits", ["quota=30 error=403", "race=30 error=429", "race=30 error=lost until=20"]
)
def test_a_limit_is_no_race(project: Path, traits: str) -> None:
    check(project, "rate limiter", NO_FAULT.plus(traits=traits))


def test_a_quota_that_the_declared_load_barely_exceeds(project: Path) -> None:
    # The stress run sends 61 writes. The declared run sends 60, so its ending is not suspect.
    case = replace(
        NO_FAULT.plus(traits="quota=56 error=403"), load="clients 8\n think 410ms", seed=14
    )

    summary = case.run(project).summary

    assert summary.verdict == "passed", report(case, summary)
    assert any("a quota that is used up" in each.text for each in summary.excuses)


# --- law 4: the service works for a moment after the heal ---


def during_the_probes(rng):
    start = rng.uniform(4, 20)
    return f"seconds:{start:.1f}:{start + rng.uniform(0.3, 1):.1f}"


MOMENTS = {
    "the first requests": lambda rng: f"requests:{rng.randint(1, 4)}",
    "the first seconds": lambda rng: f"seconds:0:{rng.uniform(0.2, 1.5):.1f}",
    "one request in ten": lambda _: "every:10",
    "the end of the load": lambda _: "seconds:3.3:3.6",
    "during the probes": during_the_probes,
}


@pytest.mark.sampled(5)
@pytest.mark.parametrize("system", [*BROKEN, "slow", "slow writes"])
@pytest.mark.parametrize("moment", MOMENTS)
def test_a_moment_in_which_the_service_works(project, rng, moment, system):
    check(project, system, drawn(system, rng).plus(traits=f"moment={MOMENTS[moment](rng)}"))


FLAPPING = {
    "the load ends in an open moment": ("ruined", Case("flaps=2:8", length="14s")),
    "the clients have left the node": ("ruined", Case("flaps=2:8", nodes=3, length="8200ms")),
    "the probes begin in an open moment": ("ruined", Case("flaps=2:8", nodes=3, length="13s")),
    "it settles": ("slow", Case("flaps=2:8 until=25", nodes=3, length="13s")),
}


@pytest.mark.parametrize(("system", "case"), FLAPPING.values(), ids=FLAPPING)
def test_a_port_that_is_mostly_closed(project, system, case):
    check(project, system, case)


# --- law 5: a minority stays away ---

GROUP = Case(nodes=3, service=ROLES, timeline="")
ABSENCES = {
    "a retired follower": {"timeline": "at 2s stop n3 for good"},
    "a follower that its block restarts": {"timeline": "at 2s crash n3"},
    "a retired leader": {"timeline": "at 2s crash n1 for good"},
    "an isolated follower": {"timeline": "at 2s isolate n3 for good"},
    "between two loads": {"before": "run traffic for 2s\n stop n3"},
}
RETIRED = GROUP.plus(**ABSENCES["a retired follower"])


@pytest.mark.parametrize("absence", ABSENCES)
@pytest.mark.sampled(3)
def test_a_minority_excuses_no_total_outage(project, absence):
    check(project, "ruined", GROUP.plus(traits="group=all", **ABSENCES[absence]))


@pytest.mark.sampled(3)
@pytest.mark.parametrize("group", ["quorum", "primary", "shards"])
@pytest.mark.parametrize("absence", ABSENCES)
def test_a_minority_fails_no_healthy_design(project, group, absence):
    check(project, "prompt", GROUP.plus(traits=f"group={group}", **ABSENCES[absence]))


STOPPED = RETIRED.plus(traits="group=all")
WITH_ABSENCE = {
    "the leader resigns": ("ruined", RETIRED.plus(traits="group=resigns")),
    "no roles, and no recovery": ("ruined", replace(RETIRED, traits="group=wedges", service="")),
    "a step on the absent node": (
        "ruined", STOPPED.plus(after='expect call api.read("a") on n3 fails')
    ),
    "a member leaves by itself": (
        "ruined",
        GROUP.plus(
            traits="group=all", service="mortal", client='quit() POST "/exit"',
            timeline="at 2s call api.quit() on n3",
        ),
    ),
    "no roles": ("prompt", replace(STOPPED, service="")),
    "no failover": ("prompt", GROUP.plus(traits="group=primary", **ABSENCES["a retired leader"])),
    "no majority": ("prompt", STOPPED.plus(timeline="at 2s stop n2 for good")),
    "a step sees it": (
        "ruined", STOPPED.plus(after='expect call api.write("a", 1) on n1 has code == 500')
    ),
}  # fmt: skip


@pytest.mark.parametrize(("system", "case"), WITH_ABSENCE.values(), ids=WITH_ABSENCE)
def test_what_a_minority_excuses(project, system, case):
    check(project, system, case)


def test_the_advice_accepts_an_outage_without_the_minority(project):
    [failure] = STOPPED.run(project).summary.expectations

    check(project, "prompt", replace(STOPPED, stress="on", after=failure.evidence[0].split("`")[1]))


# --- law 6: silence is an outage, unless the host explains it ---

SILENT = {
    "after a fault": BROKEN["hangs"],
    "after a race": NO_FAULT.plus(traits="race=30 error=hang"),
}


@pytest.mark.parametrize(("delay", "verdict"), [("", "failed"), ("no CPU", "inconclusive")])
@pytest.mark.parametrize("case", SILENT.values(), ids=SILENT)
def test_a_hang_names_its_nodes(project, monkeypatch, case, delay, verdict):
    monkeypatch.setattr(OverloadMonitor, "explain_delay", lambda *_: delay)

    summary = case.run(project).summary

    [found] = (each for each in summary.expectations if each.text == WORKS_AGAIN)
    assert (summary.verdict, found.data["silent_nodes"]) == (verdict, ["n1"])


# --- law 7: a fault is not to blame for the refusals that the load causes ---

PAUSED = Case(timeline="at 2s pause n1 for 1s", after="expect ready(store)")


@pytest.mark.sampled(3)
@pytest.mark.parametrize("error", [403, 429, 507])
@pytest.mark.parametrize("quota", ["breaks=write quota=30", "key_quota=8"])
@pytest.mark.parametrize(
    "change",
    [{}, {"stress": "on"}, {"protocol": "flow"}],
    ids=["declared", "stress", "flow"],
)
def test_a_quota_is_no_outage(project, error, quota, change):
    check(project, "rate limiter", replace(PAUSED, traits=f"{quota} error={error}", **change))


def test_a_quota_that_a_flow_has_used_up_before_the_fault_is_no_evidence(project):
    case = replace(PAUSED, traits="breaks=write quota=10 error=429", protocol="flow")

    summary = case.run(project).summary

    assert summary.verdict == "inconclusive", report(case, summary)
    assert "did not work reliably before the first fault" in summary.because


@pytest.mark.parametrize("traits", ["quota=70", "limit=5", "noise=random:30"])
def test_refusals_that_would_not_last_without_the_fault_excuse_nothing(project, traits):
    check(project, "ruined", Case(f"breaks=write error=429 {traits}"))


# --- law 8: an operation that may block must work again too ---

CONSUMED = Case(
    client='enqueue(v) POST "/enqueue/q" json { value: v }\n  dequeue() POST "/dequeue/q"',
    mix="enqueue 50%, dequeue 50%",
)
AFTER_THE_LOAD = replace(CONSUMED, timeline="", after="restart store.n1")
DEQUEUES = {
    "server errors": ("ruined", CONSUMED.plus(traits="breaks=dequeue")),
    "refusals": ("ruined", CONSUMED.plus(traits="breaks=dequeue error=403")),
    "silence": ("ruined", CONSUMED.plus(traits="breaks=dequeue error=hang")),
    "errors after the load": ("ruined", AFTER_THE_LOAD.plus(traits="breaks=dequeue")),
    "errors for a while": ("slow", CONSUMED.plus(traits="breaks=dequeue until=20")),
    "an empty queue blocks": ("prompt", AFTER_THE_LOAD.plus(traits="breaks=dequeue error=hang")),
}


@pytest.mark.parametrize(("system", "case"), DEQUEUES.values(), ids=DEQUEUES)
def test_a_dequeue_after_a_restart(project, system, case):
    check(project, system, case)


# --- draws that have broken a law, which a sample may leave out ---

COUNTEREXAMPLES = {
    "a key that works now and then": ("only one key", Case("breaks=key moment=every:10")),
    "404 after a few of them": (
        "ruined after occasional errors",
        Case("breaks=all noise=random:4 error=404", load=CLOSED_LOOP, seed=621),
    ),
    "404 after many of them": (
        "ruined after occasional errors",
        Case("breaks=all noise=random:29 error=404", protocol="flow", seed=487),
    ),
    "an error that clients retry": (
        "only reads", Case("breaks=read error=READONLY", protocol="redis", seed=925)
    ),
}  # fmt: skip


@pytest.mark.parametrize(("system", "case"), COUNTEREXAMPLES.values(), ids=COUNTEREXAMPLES)
def test_a_former_counterexample(project, system, case):
    check(project, system, case)


@pytest.mark.parametrize(("good", "is_exposed"), [(4, False), (2, True)])
def test_a_broken_key_passes_only_if_it_never_got_an_error(project, good, is_exposed):
    run = Case(f"breaks=key moment=requests:{good}", load=CLOSED_LOOP, seed=526).run(project)

    assert (run.exposed, has_not_recovered(run.summary)) == (is_exposed, is_exposed)
