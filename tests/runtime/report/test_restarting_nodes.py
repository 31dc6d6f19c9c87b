"""Tests that a report does not call a node down while it may already run."""

from __future__ import annotations

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from planc_runtime.report.node_role_timeline import read_events
from planc_runtime.report.verdict_explanation import _circumstances

EVENTS = [
    {"kind": "node", "state": "running", "t": 1},
    {"kind": "node", "state": "crashed", "t": 2},
    {"kind": "restarting", "t": 4},
    {"kind": "node", "state": "running", "t": 6},
]


@pytest.mark.parametrize(
    ("at", "outcome", "state"),
    [
        (3, "unknown", ", which was down at that time"),
        (3, "ok", ""),
        (5, "unknown", ", which was restarting at that time"),
        (5, "ok", ", which was restarting at that time"),
    ],
)
def test_the_state_of_the_node_of_a_request(
    tmp_path: Path, at: int, outcome: str, state: str
) -> None:
    lines = (json.dumps({**each, "node": "n1"}) + "\n" for each in EVENTS)
    (tmp_path / "events.jsonl").write_text("".join(lines))
    summary: Any = SimpleNamespace(duration=7.0, faults=[], nodes=[])
    request = {"process": 4, "node": "n1", "start": at, "outcome": outcome}

    text = _circumstances(request, summary, read_events(tmp_path, summary))

    assert text == f"client 4 sent the request to n1 at {at}.000 s{state}; no fault was active"
