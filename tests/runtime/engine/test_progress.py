"""A fault that waits for a number of a load's requests."""

from pathlib import Path

import pytest

from acceptance.ground_truth.runner import run_plan
from planc import pipeline
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.plan.expressions.sent_requests import RequestCollector
from planc_runtime.results.summary import ScenarioVerdict
from planc_vocabulary.scenario_facts import Feature, facts_in

PLAN = """plan "Progress"
use "planc/redis"
workload traffic on redis_nodes {
  client     kv
  clients    4
  operations 200
}
scenario "halfway" {
  $setting
  run traffic {
    at 0s {
      wait until count(traffic.requests) >= $wanted within 2s
      crash n1 for 100ms
    }
  }
  expect no acknowledged write is lost
}
"""


@pytest.mark.process
@pytest.mark.parametrize(("setting", "run"), [("", "stress"), ("stress off", "declared")])
def test_the_fault_comes_at_the_number(tmp_path: Path, setting: str, run: str) -> None:
    summary = run_plan(
        tmp_path, PLAN.replace("$wanted", "100").replace("$setting", setting)
    ).summary
    assert (summary.verdict, summary.run) == (ScenarioVerdict.PASSED, run)
    (path,) = tmp_path.rglob("history.jsonl")
    sent = [o for o in History.read_jsonl(path) if o.workload == "traffic"]
    assert 100 <= sum(o.invoked <= summary.faults[0].start for o in sent) <= 110


@pytest.mark.process
def test_a_load_that_never_gets_that_far_fails(tmp_path: Path) -> None:
    summary = run_plan(tmp_path, PLAN.replace("$wanted", "100_000").replace("$setting", "")).summary
    assert (summary.verdict, summary.run) == (ScenarioVerdict.FAILED, "declared")


def test_a_list_of_requests_keeps_its_state_while_the_load_goes_on() -> None:
    history, collector = History(), RequestCollector("traffic")

    def begin() -> Operation:
        return history.begin(Operation(-1, 1, "read", ("a",), 0, 0, workload="traffic"))

    first = begin()
    earlier = collector.requests((), history.operations)
    first.value = "answer"
    history.end(first)
    begin()
    later = collector.requests((), history.operations)

    assert [each["value"] for each in earlier] == [earlier[-1]["value"]] == [None]
    assert [each["value"] for each in later] == ["answer", None]
    assert [each["value"] for each in later[:1]] == ["answer"]


@pytest.mark.parametrize(
    ("body", "is_watched"),
    [
        ("run traffic for 1s { always count(traffic.requests) < 9 }", True),
        ("run traffic for 1s { at 0s wait until len(traffic.requests) > 9 within 1s }", True),
        ("run traffic for 1s\nexpect count(traffic.requests) > 9", False),
    ],
)
def test_a_load_whose_requests_are_watched_stays_in_the_process(
    tmp_path: Path, body: str, is_watched: bool
) -> None:
    """Other processes would hand over their requests only when the load has ended."""
    head = PLAN.partition("scenario")[0]
    path = tmp_path / "watched.plan"
    path.write_text(f'{head}scenario "it works" {{\n{body}\n}}\n')
    (result,) = pipeline.compile([path], root=tmp_path, cache=False).plans
    assert (Feature.WATCHED_MEASURE in facts_in(result.text.splitlines()).features) is is_watched
