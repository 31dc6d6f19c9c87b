"""Reconstruction of each node's role over time from the event log."""

import json
from pathlib import Path

import pytest
from tests.runtime.report.conftest import summary

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.fault_coverage import hits
from planc_runtime.report.node_role_timeline import ScenarioEvents, read_events
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.summary import NodeSummary

DIED = 8.351180117904873
"""The summary has the full time. The event log rounds it to six digits, which is earlier."""


@pytest.fixture
def scene(tmp_path: Path) -> ScenarioEvents:
    events = [
        {"kind": "node", "t": 0.1, "node": "n1", "state": "running"},
        {"kind": "status", "t": 0.2, "node": "n1", "role": "follower", "fields": {"term": 1}},
        {"kind": "status", "t": 0.5, "node": "n1", "role": "leader", "fields": {"term": 2}},
        {"kind": "node", "t": round(DIED, 6), "node": "n1", "state": "dead"},
        {"kind": "node", "t": 9.0, "node": "n1", "state": "running"},
    ]
    text = "".join(json.dumps(event) + "\n" for event in events)
    (tmp_path / "events.jsonl").write_text(text)
    return read_events(tmp_path, SUMMARY)


PAUSED = FaultSummary(
    name="pause n1",
    kind="pause",
    targets=["n1"],
    start=2.0,
    end=3.0,
    hold=InjectionStatus.INSTALLED,
)
CRASHED = FaultSummary(
    name="crash n1",
    kind="crash",
    targets=["n1"],
    start=DIED,
    end=9.0,
    hold=InjectionStatus.INSTALLED,
)
SUMMARY = summary(nodes=[NodeSummary(name="n1")], faults=[PAUSED, CRASHED], duration=10.0)


def test_a_lane_has_no_gaps_and_a_pause_overrides_the_role(scene: ScenarioEvents) -> None:
    [lane] = scene.lanes
    roles = [segment.role for segment in lane.segments]
    assert roles == [
        "down", "unknown", "follower", "leader", "paused", "leader", "down", "unknown",
    ]  # fmt: skip
    for before, after in zip(lane.segments, lane.segments[1:], strict=False):
        assert before.end == after.start
    assert (lane.segments[0].start, lane.segments[-1].end) == (0.0, 10.0)


def test_a_targets_role_is_the_one_before_the_fault(scene: ScenarioEvents) -> None:
    assert [(hit.kind, hit.role) for hit in hits(SUMMARY, scene)] == [
        ("pause", "leader"),
        ("crash", "leader"),
    ]
