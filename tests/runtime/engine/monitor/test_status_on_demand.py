"""A status costs little while no line reads it, and each line still sees what it needs."""

import json
from itertools import takewhile
from pathlib import Path
from types import SimpleNamespace

import pytest

from acceptance.ground_truth.runner import run_plan
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.results.events import StatusEvent, read_events
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.additions import Added

pytestmark = pytest.mark.process
SERVICE = """
import asyncio, json, os, time

async def main(node):
    began, state = time.monotonic(), {"polls": 0, "bumps": 0}

    async def serve(reader, writer):
        try:
            while request := await reader.readuntil(b"\\r\\n\\r\\n"):
                state["bumps" if b"/bump" in request else "polls"] += 1
                age = time.monotonic() - began
                body = json.dumps({
                    **state, "name": "same", "blip": 1.4 < age < 1.6, "late": age > 1.3,
                    "token": os.environ.get("API_TOKEN") if age > 1.3 else "",
                })
                writer.write(f"HTTP/1.1 200 OK\\r\\nContent-Length: {len(body)}\\r\\n\\r\\n{body}".encode())
        except (asyncio.IncompleteReadError, OSError):
            writer.close()

    await (await asyncio.start_server(serve, node.ip, node.ports["http"])).serve_forever()
"""  # noqa: E501
PLAN = """plan "Counters"
service server {
  python "counters:main"
  ports  http 8000
  status GET "/status" returns json
  $setting
}
cluster store { nodes 2 of server }
client api over http {
  bump() POST "/bump"
}
scenario "it works" {
$body
}
"""


def run(project: Path, body: str, setting: str = "") -> ScenarioSummary:
    text = PLAN.replace("$body", body).replace("$setting", setting)
    return run_plan(project, text, files={"counters.py": SERVICE}).summary


def events_path(project: Path) -> Path:
    (path,) = project.glob("reports/*/scenarios/*/events.jsonl")
    return path


def test_a_check_that_reads_no_status_polls_none(tmp_path: Path) -> None:
    body = "repeat 50 times { expect call api.bump() on n1 has code == 200 }\nwait 5s"
    summary = run(tmp_path, body)
    assert summary.verdict is ScenarioVerdict.PASSED
    assert summary.added[Added.STATUS_PROBE] <= 2 * 7


@pytest.mark.parametrize(
    "reading",
    [
        "n2.status.bumps",
        'status(first(["n2", 1])).bumps',
        "n2[word].bumps",
        "n2[words[0]].bumps",
        'first([node(name).status.bumps for name in ["n2"]])',
        'first([each.status.bumps for each in [node(name) for name in ["n2"]]])',
    ],
)
def test_a_line_sees_the_present_status(tmp_path: Path, reading: str) -> None:
    body = f"""
    let word = "status"
    let words = [word]
    wait 300ms
    call api.bump() on n2
    expect {reading} == 1
    wait 300ms
    call api.bump() on n2
    let seen = {reading}
    expect seen == 2
    """
    assert run(tmp_path, body).verdict is ScenarioVerdict.PASSED


@pytest.mark.parametrize(
    ("body", "verdict"),
    [
        ("never n2.status.blip\nwait 3s", "failed"),
        ("stays for 3s not n2.status.blip", "failed"),
        ("wait 1s\nalways n1.status.name == 'same' and not n2.status.blip\nwait 2s", "failed"),
        ("stays for 3s call api.bump() on n1 has not n2.status.blip", "failed"),
        ("abort when n2.status.blip\nwait 3s\nexpect n1.running", "inconclusive"),
        ("eventually within 3s n2.status.blip", "passed"),
        ("never n2.status.name != 'same'\nwait 3s", "passed"),
        # Until the `set`, the condition is decided without the status.
        (
            "let armed = false\nnever armed and not n2.status.late\nwait 1.7s\n"
            "set armed = true\nwait 1s",
            "passed",
        ),
        # The change came before the line, although no idle poll would have seen it by then.
        ("wait 1.7s\neventually within 1s count(changed(n2, 'late')) == 1", "failed"),
        ("eventually within 2s count(changed(n2, 'late')) == 1", "passed"),
    ],
)
def test_a_watching_line_sees_a_short_state(tmp_path: Path, body: str, verdict: str) -> None:
    assert run(tmp_path, body.replace("'", '"')).verdict == verdict


def test_a_state_that_is_left_over_from_before_a_fault_is_no_recovery(tmp_path: Path) -> None:
    body = "wait 1.48s\ncrash n1\neventually within 2s n2.status.blip"
    assert run(tmp_path, body).verdict is ScenarioVerdict.FAILED


def test_a_role_is_polled_quickly_and_its_counters_are_rarely_stored(tmp_path: Path) -> None:
    body = "wait 5s\nexpect n1.status.polls > 90\nwait 10ms"
    assert run(tmp_path, body, "role leader when status.blip").verdict is ScenarioVerdict.PASSED
    path = events_path(tmp_path)
    events = [e for e in read_events(path.parent) if isinstance(e, StatusEvent) and e.node == "n1"]
    assert len(events) <= 10
    assert {each.fields["blip"] for each in events if each.role == "leader"} == {True}
    assert events[-1].fields["polls"] > 90
    assert path.read_text().count('"name": "same"') == 2


def test_a_restarted_node_has_a_whole_status_again(tmp_path: Path) -> None:
    body = "wait 500ms\ncrash n1 for 1s\nexpect n1.status.polls < 9"
    assert run(tmp_path, body).verdict is ScenarioVerdict.PASSED
    lines = map(json.loads, events_path(tmp_path).read_text().splitlines())
    forms = [e.get("state") or "fields" in e for e in lines if e.get("node") == "n1"]
    assert forms[:6] == ["running", True, False, "crashed", "running", True]


def test_a_secret_in_a_difference_is_masked(tmp_path: Path) -> None:
    secret = "k8Zq2LmW9xTb4RvN7pYc"
    (tmp_path / ".env").write_text(f"API_TOKEN={secret}\n")
    summary = run(tmp_path, "wait 3s\nexpect n1.status.late", 'env from "../.env"')
    assert summary.verdict is ScenarioVerdict.PASSED
    text = events_path(tmp_path).read_text()
    assert secret not in text
    assert '"token": "***' in text


@pytest.fixture
def in_real_time(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the observer treat a simulation as it treats real nodes."""
    start = Observer.__post_init__

    def start_as_real(observer: Observer) -> None:
        observer.world = SimpleNamespace(name="local", real_time=True, now=observer.world.now)
        start(observer)

    monkeypatch.setattr(Observer, "__post_init__", start_as_real)


ROLE = "role leader when status.late"


@pytest.mark.usefixtures("in_real_time")
@pytest.mark.parametrize(
    ("body", "least", "most"),
    [
        ("wait 10s", 20, 30),
        ("wait until n1.status.polls >= 100 within 20s", 100, 125),
        ("wait 10s\nexpect leader_changes(store) >= 0", 200, 210),
        ('over 10s { at 1s mark "m" }', 200, 210),
    ],
)
def test_a_wait_polls_only_the_roles_that_it_needs(
    tmp_path: Path, body: str, least: int, most: int
) -> None:
    summary = run(tmp_path, f"expect n1.running\n{body}", ROLE)
    assert summary.verdict is ScenarioVerdict.PASSED
    assert least <= summary.added[Added.STATUS_PROBE] <= most


@pytest.mark.usefixtures("in_real_time")
def test_the_roles_are_current_when_a_wait_ends(tmp_path: Path) -> None:
    run(tmp_path, 'expect n1.running\nwait 1500ms\nmark "after"', ROLE)
    events = [json.loads(each) for each in events_path(tmp_path).read_text().splitlines()]
    before = takewhile(lambda each: each["kind"] != "mark", events)
    assert {each["node"] for each in before if each.get("role") == "leader"} == {"n1", "n2"}


@pytest.mark.usefixtures("in_real_time")
def test_a_wait_looks_again_within_its_first_period(tmp_path: Path) -> None:
    body = "let seen = n1.status.polls\neventually within 1s n1.status.polls >= seen + 3"
    (result,) = run(tmp_path, body).expectations
    assert result.data["value"] < 0.05
