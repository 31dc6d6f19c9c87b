"""Lone surrogates in responses, which must not break any file of a run.

The Redis client returns undecodable bytes as lone surrogates. JSON can represent them, but UTF-8
cannot.
"""

import json
from pathlib import Path

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.engine.state.event_log import EventLog
from planc_runtime.history import History, Result
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict
from support.histories import history, op

HALF = "w\udcffrong"


def test_a_history_keeps_them(tmp_path: Path) -> None:
    path = tmp_path / "history.jsonl"
    made = history(op(0, "read", "x", at=(0, 1), value=[HALF, {HALF: "\ud800"}]))
    made.write_jsonl(path)
    assert path.read_bytes().isascii()
    assert History.read_jsonl(path).operations == made.operations


def test_events_keep_them(tmp_path: Path) -> None:
    log = EventLog(tmp_path / "events.jsonl", lambda: 1.0)
    log.add("mark", name=HALF)
    log.close()
    [line] = (tmp_path / "events.jsonl").read_text("utf-8").splitlines()
    assert json.loads(line) == {"t": 1.0, "kind": "mark", "name": HALF, "version": 3}


def test_a_summary_escapes_them_in_every_field(tmp_path: Path) -> None:
    checked = ExpectationSummary(
        line="x.plan:1",
        text="expect reply == 1",
        result=Result.FAILED,
        measured=HALF,
        evidence=[HALF],
        data={HALF: [(HALF,)]},
    )
    summary = ScenarioSummary(
        plan="x", source="x.plan", title="t", test="test_t", expectations=[checked]
    )
    summary.because = f"reply was {HALF}"
    summary.verdict = ScenarioVerdict.FAILED
    summary.write(tmp_path)
    read = ScenarioSummary.read(tmp_path)
    escaped = "w\\udcffrong"
    assert read.because == f"reply was {escaped}"
    [found] = read.expectations
    assert (found.measured, found.evidence) == (escaped, [escaped])
    assert found.data == {escaped: [[escaped]]}


def test_a_verdict_can_be_printed() -> None:
    made = history(
        op(0, "write", "x", 1, at=(0, 1)), op(0, "read", "x", at=(2, 3), value=[HALF, {HALF}])
    )
    for name in ("linearizable", "serializable", "no-acknowledged-write-lost"):
        verdict = HISTORY_CHECKS[name](made, options={}, budget=Budget(10_000))
        "\n".join([verdict.measured, *verdict.evidence]).encode("utf-8")
