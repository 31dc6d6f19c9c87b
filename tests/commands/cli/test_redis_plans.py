"""Redis subscriptions and commands of any length in whole plans, on the stand-in for Redis."""

from pathlib import Path

import pytest

from acceptance.ground_truth.runner import run_plan
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict

pytestmark = pytest.mark.process
PLAN = """plan "News"
use "planc/redis"
cluster store { nodes 1 of redis }
let GET = ["GET"]
client news over redis on port redis {
  publish(room, message) command ["PUBLISH", room, message]
  feed(room)   command ["SUBSCRIBE", room] returns reply
  rooms()      command ["psubscribe", "*"] returns reply
  others()     command ["PSUBSCRIBE", "*"] returns "{channel}: {reply}" only when channel != "a"
}
client admin over redis on port redis {
  set_all(pairs) command ["MSET", *pairs]
  get(k)         command [*GET, k] returns reply
  run(words)     command words returns reply
  between(words) command ["RPUSH", *words, "end"] returns reply
}
workload talk on store {
  client      news
  rate        10/s
  keys        2 uniform
  mix         publish 100%
  subscribers 2 of $stream
}
steps announce() {
  wait 100ms
  call news.publish("a", "first")
  call news.publish("b", "second")
}
scenario "it works" {
$body
}
"""
DELIVERY = "run talk for 3s\nexpect history is exactly-once"


def run(project: Path, body: str, stream: str = "feed") -> ScenarioSummary:
    (project / "plans").mkdir()
    text = PLAN.replace("$body", body).replace("$stream", stream)
    return run_plan(project, text).summary


@pytest.mark.parametrize("stream", ["feed", "rooms"])
def test_one_server_delivers_every_message(tmp_path: Path, stream: str) -> None:
    summary = run(tmp_path, DELIVERY, stream)
    assert summary.verdict is ScenarioVerdict.PASSED, summary


def test_a_server_that_does_not_forward_its_messages_fails(tmp_path: Path) -> None:
    summary = run(tmp_path, DELIVERY, "feed on redis_nodes")
    assert summary.verdict is ScenarioVerdict.FAILED
    assert "60 lost of 60" in summary.expectations[0].measured


def test_a_call_returns_the_first_wanted_message(tmp_path: Path) -> None:
    body = """
    together {
      expect call news.others() has value == "b: second"
      expect call admin.run(["SUBSCRIBE", "b", "a"]) has value == "first"
      announce()
    }
    expect call admin.run(["SUBSCRIBE"]) fails
    """
    summary = run(tmp_path, body)
    assert summary.verdict is ScenarioVerdict.PASSED, summary


def test_a_command_takes_a_list_of_any_length(tmp_path: Path) -> None:
    body = """
    call admin.set_all([word for i in 1..50 for word in ["key{i}", i]])
    expect call admin.get("key50") has value == "50"
    expect call admin.run(["MGET", *["key{i}" for i in 1..3]]) has value == ["1", "2", "3"]
    call admin.between(["list", true, [1]])
    expect call admin.run(["LRANGE", "list", 0, -1]) has value == ["true", "[1]", "end"]
    """
    summary = run(tmp_path, body)
    assert summary.verdict is ScenarioVerdict.PASSED, summary
