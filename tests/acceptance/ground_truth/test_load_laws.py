"""The laws of loads, on seeded random plans. The server's own log is the observer."""

import json
import re
from collections import Counter, defaultdict
from random import Random

import pytest

from .families.plans import REGISTER, plan
from .runner import run_plan

pytestmark = pytest.mark.process

CLIENT = f"""{REGISTER}
  enqueue(v) POST "/enqueue/q" json {{ value: v }}
  dequeue() POST "/dequeue/q" returns json.value
  oversold() GET "/oversold" returns json.value
  size() GET "/size" returns json.value
  timeout 1s"""
LINEARIZABLE = "expect history is linearizable"
DURABLE = "expect no acknowledged write is lost"
MEASURES = [
    "expect availability >= 10%",
    "expect p99 latency < 10s",
    "expect max latency < 1ms",
    "expect throughput > 1/s",
    "expect open files of n1 < 1000",
    'expect max of metric "served" of n1 <= 1',
]
WRITES = "clients 8\n rate 40/s\n mix write 100%"


class Result:
    """A finished scenario, and what the server has logged in each of its runs."""

    def __init__(self, project, behaviour, load, body, seed=0, *, name="traffic", backend="sim"):
        text = plan("observed", CLIENT, load, body).replace("traffic", name)
        text = text.replace("$behaviour", behaviour).replace("$expectations", "")
        self.summary = summary = run_plan(project, text, seed, backend).summary
        [folder] = project.glob("reports/*/scenarios/*")
        self.logs = {summary.run: requests_in(folder)}
        if other := summary.other_run:
            self.logs[other.run] = requests_in(folder / other.run)
        self.failures = {each.text for each in summary.expectations if each.result == "failed"}
        self.reach = {each.condition: each.count for each in summary.reach}


def requests_in(folder):
    requests = defaultdict(dict)
    for line in (folder / "logs/n1.log").read_text().splitlines():
        if line.startswith("{"):
            entry = json.loads(line)
            requests[entry["number"]].update(entry)
    return list(requests.values())


def drawn_load(rng, pace=None):
    pace = pace or rng.choice(["rate 20/s", "rate 50/s", "think 150ms"])
    writes, keys = rng.choice([30, 50, 80]), rng.choice([3, 10, 500])
    mix = f"mix write {writes}%, read {100 - writes}%"
    return f"clients {rng.choice([4, 8])}\n {pace}\n keys {keys} uniform\n {mix}"


def overlaps(requests, slack):
    return sum(
        any(
            a["key"] == b["key"] and "write" in (a["f"], b["f"]) and b["began"] < a["ended"] + slack
            for a in requests[:place]
        )
        for place, b in enumerate(requests)
    )


@pytest.mark.sampled(4)
@pytest.mark.parametrize("seed", range(9))
def test_a_measure_is_what_the_server_answered(tmp_path, seed):
    behaviour = ("sheds", "flaky", "serial")[seed % 3]
    body = f"run traffic for 3s\n {MEASURES[0]}\n expect max latency < 10s\n {LINEARIZABLE}"

    result = Result(tmp_path, behaviour, drawn_load(Random(seed)), body, seed)

    log = result.logs["declared"]
    served = [each["ended"] - each["began"] for each in log if each["status"] == 200]
    availability, latency = (each.data["value"] for each in result.summary.expectations[:2])
    assert availability == pytest.approx(len(served) / len(log))
    assert max(served) <= latency <= max(served) + 0.005


@pytest.mark.sampled(6)
@pytest.mark.parametrize("seed", range(12))
def test_each_run_sends_the_declared_number_and_mix(tmp_path, seed):
    rng = Random(seed)
    rate, share, clients = rng.choice([2, 10, 60]), rng.choice([10, 50, 90]), rng.choice([1, 3, 8])
    load = f"clients {clients}\n rate {rate}/s\n mix write {share}%, read {100 - share}%"
    during = rng.choice(["repeat every 1s { call api.size() }", "at 2s pause n1 for 200ms"])
    body = f"run traffic for 5s {{ {during} }}\n {LINEARIZABLE}\n {DURABLE}\n {MEASURES[0]}"

    result = Result(tmp_path, "healthy", load, body, seed)

    writes, added = 5 * rate * share // 100, Counter(result.summary.added)
    kinds = [[e["f"] for e in log if e["f"] != "size"] for log in result.logs.values()]
    declared = {"write": writes, "read": 5 * rate - writes}
    assert [Counter(each[: 5 * rate]) for each in kinds] == [declared] * 2
    rest = Counter(kind for each in kinds for kind in each[5 * rate :])
    known = Counter(write=added["probe write"], read=added["probe read"] + added["final read"])
    assert known <= rest
    assert (rest - known).total() == added["recovery probe"]


@pytest.mark.parametrize("share", [20, 50])
@pytest.mark.parametrize("restart", ["{ at 6s restart n1 }", "\n restart n1"])
def test_the_backlog_of_a_queue_keeps_the_mix(tmp_path, share, restart):
    load = f"clients 4\n rate 50/s\n mix enqueue {share}%, dequeue {100 - share}%"
    body = f"run traffic for 8s {restart}\n expect history is at-least-once"

    summary = Result(tmp_path, "healthy", load, body).summary

    [history] = tmp_path.glob("reports/*/scenarios/*/history.jsonl")
    kinds = Counter(json.loads(line)["f"] for line in history.read_text().splitlines())
    assert (kinds["enqueue"], summary.verdict) == (4 * share, "failed")


@pytest.mark.parametrize("seed", range(3))
def test_clumps_keep_the_rate_of_clients_that_think(tmp_path, seed):
    load = drawn_load(Random(seed), "think 200ms")

    logs = Result(tmp_path, "healthy", load, f"run traffic for 5s\n {MEASURES[0]}", seed).logs

    assert len(logs["stress"]) == pytest.approx(len(logs["declared"]), rel=0.05)


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seed", range(len(MEASURES)))
def test_a_measure_and_a_name_keep_the_stress_run_and_its_failures(tmp_path, seed):
    behaviour, load = ("records_late", "mixes_bodies")[seed % 2], drawn_load(Random(seed))
    faults = "at 2s crash n1 for 300ms\n at 4s crash n1 for 300ms"
    body = f"run traffic for 6s {{ {faults} }}\n MEASURE\n {LINEARIZABLE}\n {DURABLE}"

    plain = Result(tmp_path, behaviour, load, body.replace("MEASURE", ""), seed)
    measured = Result(tmp_path, behaviour, load, body.replace("MEASURE", MEASURES[seed]), seed)
    renamed = Result(tmp_path, behaviour, load, body.replace("MEASURE", ""), seed, name="latency")

    assert plain.failures
    assert plain.failures == renamed.failures <= measured.failures
    assert measured.logs["stress"] == plain.logs["stress"]
    assert str(renamed.logs).replace("latency", "traffic") == str(plain.logs)


@pytest.mark.sampled(4)
@pytest.mark.parametrize("seed", range(8))
def test_reach_counts_what_the_server_saw(tmp_path, seed):
    stress = ("on", "off")[seed % 2]
    body = f"stress {stress}\n run traffic for 3s\n {LINEARIZABLE}"

    result = Result(tmp_path, "healthy", drawn_load(Random(seed), "rate 40/s"), body, seed)

    [log] = result.logs.values()
    count = int(re.match(r"(\d+) overlaps? on one key", result.summary.reach_line)[1])
    # A client's operation also spans its time in the network.
    assert overlaps(log, 0) <= count <= overlaps(log, 0.003)
    assert (count == 0) == (stress == "off")
    assert any("no race was provoked" in each for each in result.summary.remarks) == (count == 0)


@pytest.mark.parametrize("pace", ["rate 20/s", "think 200ms"])
@pytest.mark.parametrize("stress", ["on", "off"])
def test_reach_counts_the_operations_that_a_crash_met(tmp_path, pace, stress):
    body = f"stress {stress}\n run traffic for 3s {{ at 2030ms crash n1 for 300ms }}\n {DURABLE}"

    result = Result(tmp_path, "healthy", f"clients 4\n {pace}\n mix write 100%", body)

    [log] = result.logs.values()
    unfinished = sum("ended" not in each for each in log)
    assert unfinished <= result.reach["interrupted"] <= 2 * unfinished
    assert (unfinished > 0) == (stress == "on")


@pytest.mark.parametrize(
    ("behaviour", "expected", "verdict", "runs"),
    [
        ("healthy", DURABLE, "passed", ["stress"]),
        ("serial", "expect max latency < 25ms", "passed", ["declared"]),
        ("serial", f"{DURABLE}\n expect max latency < 25ms", "passed", ["declared", "stress"]),
        ("serial", f"{DURABLE}\n expect max latency < 5ms", "failed", ["declared", "stress"]),
        ("sheds", "expect availability == 100%", "passed", ["declared", "stress"]),
        ("pool_of_errors", "expect availability == 100%", "passed", ["declared", "stress"]),
        ("corrupts", "expect error rate < 1%", "failed", ["stress", "declared"]),
        ("corrupts", LINEARIZABLE, "failed", ["stress", "declared"]),
        ("deadlocks", "expect availability == 100%", "failed", ["stress", "declared"]),
        ("sheds", "expect call api.size() has value == 120", "passed", ["declared", "stress"]),
        ("pool", "expect call api.size() has value == 120", "passed", ["declared", "stress"]),
        (
            "pool_races",
            "expect call api.oversold() has value == 0",
            "failed",
            ["stress", "declared"],
        ),
    ],
)
def test_each_run_judges_what_it_can(tmp_path, behaviour, expected, verdict, runs):
    result = Result(tmp_path, behaviour, WRITES, f"run traffic for 3s\n {expected}")

    assert (result.summary.verdict, list(result.logs)) == (verdict, runs), result.summary.because


@pytest.mark.quiet
def test_the_clients_of_several_processes_meet_on_a_key(tmp_path):
    load = "clients 2\n processes 2\n rate 20/s\n keys 100000 uniform\n mix write 100%"

    result = Result(
        tmp_path, "serial", load, f"run traffic for 4s\n {LINEARIZABLE}", backend="local"
    )

    assert len(result.logs["stress"]) == 80
    assert overlaps(result.logs["stress"], 0) > 0


def test_the_errors_of_a_stress_run_are_quoted_without_secrets(tmp_path, monkeypatch):
    secret, engine = "a-long-secret-token", "planc_runtime.engine"
    errors = iter([Counter([f"500: {secret}"]), Counter()])
    monkeypatch.setattr(f"{engine}.summary.outcome.count_errors", lambda *_: next(errors))
    monkeypatch.setenv("API_TOKEN", secret)

    summary = Result(tmp_path, "healthy", WRITES, f"run traffic for 1s\n {MEASURES[0]}").summary

    assert "mostly 500" in summary.excuses[0].text
    assert secret not in summary.model_dump_json()
