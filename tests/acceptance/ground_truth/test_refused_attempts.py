"""planc's own retries hide no outage: a request that every node has refused is not served."""

import json

import pytest

from .families.plans import REGISTER, plan
from .runner import run_plan

pytestmark = pytest.mark.process

CLIENT = REGISTER + "  visit(key k) flow { call read(k) }\n  timeout 2s"
LIMITS = [
    "availability >= 99%",
    "error rate < 1%",
    "throughput >= 38/s",
    "goodput >= 38/s",
    "downtime == 0s",
]


def summary_of(project, mix, fault, *lines):
    body = f"run traffic for 2s {{ at 500ms {fault} }}\n"
    body += "\n".join(f"expect {each}" for each in lines)
    text = plan("register", CLIENT, f"clients 24\n rate 40/s\n mix {mix} 100%", body, nodes=3)
    text = text.replace("$behaviour", "healthy").replace("$expectations", "")
    return run_plan(project, text).summary


@pytest.mark.parametrize("mix", ["read", "visit"])
@pytest.mark.parametrize(("target", "result"), [("store", "failed"), ("n1", "passed")])
def test_every_measure_sees_an_outage_within_the_timeout(tmp_path, mix, target, result):
    summary = summary_of(tmp_path, mix, f"crash {target} for 300ms", *LIMITS)

    assert [each.result for each in summary.expectations] == [result] * len(LIMITS)


def test_the_history_has_the_attempts_and_the_last_answer(tmp_path):
    summary = summary_of(tmp_path, "read", "crash store for 300ms", "max latency < 200ms")

    [path] = tmp_path.glob("reports/**/scenarios/*/history.jsonl")
    rows = map(json.loads, path.read_text().splitlines())
    retried = next(each for each in rows if "refused_by_all" in each.get("extra", ()))
    attempts = {(each["node"], each["reply_class"]) for each in retried["extra"]["attempts"]}
    assert attempts == {(node, "connection_refused") for node in ("n1", "n2", "n3")}
    assert retried["outcome"] == "ok"
    assert summary.expectations[0].result == "failed"
