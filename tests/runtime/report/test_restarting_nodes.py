"""Tests that a report does not call a node down while it may already run."""

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from planc_runtime.report.node_role_timeline import read_events

EVENTS = [
    {"kind": "node", "state": "running", "t": 1},
    {"kind": "node", "state": "crashed", "t": 2},
    {"kind": "restarting", "t": 4},
    {"kind": "node", "state": "running", "t": 6},
]


@pytest.mark.parametrize(("at", "state"), [(3, "down"), (5, "restarting")])
def test_the_state_of_a_node(tmp_path: Path, at: int, state: str) -> None:
    lines = (json.dumps({**each, "node": "n1"}) + "\n" for each in EVENTS)
    (tmp_path / "events.jsonl").write_text("".join(lines))
    summary: Any = SimpleNamespace(duration=7.0, faults=[], nodes=[])

    assert read_events(tmp_path, summary).lane("n1").at(at).role == state
