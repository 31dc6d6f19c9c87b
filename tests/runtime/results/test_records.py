"""Tests of the readers and writers in `planc_runtime.results`."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from planc_runtime.results import progress_messages
from planc_runtime.results.events import (
    Event,
    FaultEvent,
    ScenarioEvent,
    StatusEvent,
    last_event,
    read_events,
)
from planc_runtime.results.json_record import read_record
from planc_runtime.results.manifest import RunManifest, begin_run, read_manifest
from planc_vocabulary.format_versions import RUN, UnsupportedVersion


@pytest.mark.parametrize(
    "message",
    [
        progress_messages.SessionStarted(3, "sim", None, "reports"),
        progress_messages.ScenarioStarted("id", "p", "title", "p.plan:1"),
        progress_messages.ScenarioAdvanced("id", "drive", "crash n1", 1.5),
        progress_messages.ScenarioResult(
            "id", verdict="skipped", remarks=("a",), skip="unavailable"
        ),
        progress_messages.SessionError("the disk is full", "free some space"),
        progress_messages.TerminalRequested(),
        progress_messages.SessionFinished(1),
    ],
)
def test_a_progress_line_round_trips(message: progress_messages.ProgressLine) -> None:
    assert progress_messages.decode(progress_messages.encode(message)) == message


def test_a_result_without_a_verdict_is_an_error() -> None:
    result = progress_messages.decode('{"kind": "end", "id": "a", "from a newer release": 1}')
    assert result == progress_messages.ScenarioResult("a", verdict="error")


def test_events_are_typed_and_a_partial_line_is_ignored(tmp_path: Path) -> None:
    events = [
        {"kind": "scenario", "t": 0, "phase": "setup", "version": 2},
        {"kind": "other", "t": 0},
        {"kind": "status", "t": 1, "node": "n1", "role": "leader", "fields": {"term": 1}},
        {"kind": "fault", "t": 2, "id": "f1", "phase": "start", "trouble": "crash",
         "name": "crash n1", "targets": ["n1"]},
    ]  # fmt: skip
    lines = "".join(json.dumps(each) + "\n" for each in events)
    (tmp_path / "events.jsonl").write_text(lines + '{"kind": "sta')
    fault = FaultEvent("fault", 2, "f1", "start", "crash", "crash n1", ("n1",))
    status = StatusEvent("status", 1, "n1", "leader", {"term": 1})
    setup = ScenarioEvent("scenario", 0, "setup")
    assert list(read_events(tmp_path)) == [setup, Event("other", 0), status, fault]
    assert last_event(tmp_path) == fault


def test_the_manifest_keeps_its_stored_keys(tmp_path: Path) -> None:
    begin_run(tmp_path, ["a"], new_baseline=True)
    stored = json.loads((tmp_path / "run.json").read_text())
    assert (stored["version"], stored["anew"]) == (RUN, True)
    assert read_manifest(tmp_path) == RunManifest(plans=["a"], new_baseline=True)


def test_a_later_version_is_refused_before_its_fields_are_read(tmp_path: Path) -> None:
    (tmp_path / "run.json").write_text(json.dumps({"version": RUN + 1, "plans": 3}))
    with pytest.raises(UnsupportedVersion, match="newer planc"):
        read_record(tmp_path / "run.json", RunManifest, RUN)


@pytest.mark.process
def test_the_plug_in_imports_no_heavy_library() -> None:
    source = "import sys, planc_runtime.pytest_plugin; print(*sys.modules)"
    modules = subprocess.check_output([sys.executable, "-c", source], text=True).split()
    assert "planc_runtime.results.progress_messages" in modules
    assert not {"pydantic", "jinja2"} & set(modules)
