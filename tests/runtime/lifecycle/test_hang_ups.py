"""Clients that give up on a request, as a server with plain streams sees them."""

import json

import pytest

from .conftest import Project


def system(*settings: str) -> str:
    return f"""
service app {{ python "programs:patient"; ports http 7000, other 7001 }}
cluster web {{ nodes 2 of app }}
client site over http on port http {{ visit() GET "/"; fail on connection lost }}
workload traffic on web {{ client site; clients 8; {"; ".join(settings)} }}"""


@pytest.mark.parametrize("on", ["sim", pytest.param("local", marks=pytest.mark.system)])
def test_clients_leave_one_node_throughout_its_requests(project: Project, on: str) -> None:
    summary = project.run(
        system("processes 2"),
        "run traffic for 3s { at 1s cut connections of n1 mid request for 1500ms }; "
        """expect log(n1) contains "first half: b''" and log(n1) contains "second half: b''"; """
        'expect no log line of n2 matches "left"; repeat 3 times { call site.visit() on n1 }',
        on,
    )
    assert summary.verdict == "passed", summary.because
    assert summary.faults[0].met
    [history] = project.root.glob("reports/**/scenarios/*/history.jsonl")
    left = [json.loads(each) for each in history.read_text().splitlines() if "hung up" in each]
    assert {each["outcome"] for each in left} == {"unknown"}


def test_a_port_without_clients_has_no_effect(project: Project) -> None:
    body = "run traffic for 2s { at 1s cut connections of n1 mid request on port other }"
    summary = project.run(system(), body)
    assert summary.verdict == "inconclusive"
    assert "no client of planc was waiting for n1" in summary.because


@pytest.mark.parametrize("answers_later", [True, False])
def test_short_timeouts_count_if_the_system_answers(project: Project, answers_later: bool) -> None:
    steps = ["call site.visit() on n1", "run traffic for 1s"]
    body = "; ".join(reversed(steps) if answers_later else steps)
    summary = project.run(system("timeout 50ms"), body + "; expect ready(web)")
    assert summary.verdict == ("passed" if answers_later else "inconclusive"), summary.because
    assert answers_later or "traffic got a response: timeout" in summary.because
