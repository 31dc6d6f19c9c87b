"""WebSocket dialogues in whole plans, against real Socket.IO and graphql-ws servers."""

import shutil
from pathlib import Path

import pytest

from acceptance.ground_truth.runner import run_plan
from planc_runtime.results.summary import ScenarioSummary

pytestmark = pytest.mark.process
PLAN = """plan "Chat"
service chat {
  python "chat_servers:$server"
  ports  http 8000
  param  loses = $loses
}
cluster one { nodes 1 of chat }
$clients
workload talk on one {
  client      rooms
  rate        10/s
  clients     2
  keys        2 uniform
  mix         publish 100%
  subscribers 1 of live.feed
}
scenario "delivery" {
  run talk for 4s
  expect history is exactly-once
  expect error rate == 0%
}
"""
SOCKET_IO = r"""
client rooms over websocket on port http {
  publish(room, message) SEND "/socket.io/?EIO=4&transport=websocket" body "427{["say", room, message]}" flow {
    wait until json.sid != none
    send body "40"
    wait until text matches "^40"
    send body "3" when text == "2"
  } only when text matches "^437"
}
client live over websocket on port http {
  feed(room) LISTEN "/socket.io/?EIO=4&transport=websocket" flow {
    wait until text matches "^0"
    send body "40"
    wait until text matches "^40"
    send body "421[\"join\",\"{room}\"]"
    wait until text matches "^431"
    send body "3" when text == "2" and true
  } returns json[1] only when json[0] == "said"
}"""  # noqa: E501
GRAPHQL = r"""
client rooms over http on port http {
  publish(room, message) POST "/" json { query: "mutation {{ say(room: \"{room}\", text: \"{message}\") }}" }
}
client live over websocket on port http {
  header Sec-WebSocket-Protocol "graphql-transport-ws"
  feed(room) LISTEN "/graphql" flow {
    send json { type: "connection_init" }
    wait until json.type == "connection_ack"
    send json { type: "subscribe", id: "1", payload: { query: "subscription {{ said(room: \"{room}\") }}" } }
    send json { type: "pong" } when json.type == "ping"
  } returns json.payload.data.said only when json.type == "next"
}"""  # noqa: E501
CLIENTS = {"socket_io": SOCKET_IO, "graphql": GRAPHQL}


def run(project: Path, server: str, clients: str, *, loses: bool = False) -> ScenarioSummary:
    (project / "plans").mkdir()
    shutil.copy(Path(__file__).with_name("chat_servers.py"), project / "plans")
    text = PLAN.replace("$server", server).replace("$clients", clients)
    return run_plan(project, text.replace("$loses", str(loses).lower())).summary


@pytest.mark.parametrize(("loses", "verdict"), [(False, "passed"), (True, "failed")])
@pytest.mark.parametrize("server", CLIENTS)
def test_a_subscriber_finds_only_a_real_loss(
    server: str, loses: bool, verdict: str, tmp_path: Path
) -> None:
    summary = run(tmp_path, server, CLIENTS[server], loses=loses)

    assert summary.verdict.value == verdict, summary.because
    assert not loses or "1 lost" in summary.because, summary.because


def test_the_server_drops_a_subscriber_that_ignores_heartbeats(tmp_path: Path) -> None:
    run(tmp_path, "socket_io", SOCKET_IO.replace("and true", "and false"))

    history = next(tmp_path.glob("reports/**/history.jsonl")).read_text()
    assert history.count('"kind":"connect"') > 2


def test_an_unanswered_dialogue_proves_no_loss(tmp_path: Path) -> None:
    summary = run(tmp_path, "graphql", GRAPHQL.replace("connection_ack", "welcome"))

    assert summary.verdict.value == "inconclusive"
    assert '`json.type == "welcome"`' in summary.because


def test_an_answer_that_cannot_be_built_is_an_error_of_the_plan(tmp_path: Path) -> None:
    clients = GRAPHQL.replace(
        '"pong" } when json.type == "ping"', "json.nonce } when json.id != none"
    )
    summary = run(tmp_path, "graphql", clients)

    assert summary.verdict.value == "error"
    assert "a message of the dialogue cannot be built" in summary.because
