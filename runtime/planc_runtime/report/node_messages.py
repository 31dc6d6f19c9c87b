"""Selection and encoding of the messages between nodes for the report's sequence diagram.

If a page cannot hold all messages, it keeps those nearest to a failed expectation, a fault or an
operation in a counterexample.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Collection
from itertools import pairwise
from pathlib import Path
from typing import Any

from planc_host.text_sanitizer import strip_escapes
from planc_runtime.report.jsonl_reader import read_records
from planc_runtime.report.operation_columns import StringTable

LIMIT = 4_000
"""The maximum number of messages on a page."""
MIN_MESSAGES = 200
_MICRO = 1_000_000
_LOST = -1


def read_messages(
    folder: Path, around: Collection[float], share: float = 1.0
) -> dict[str, Any] | None:
    """Return the columns of a scenario's most relevant messages, or None if none were recorded."""
    rows = [row for row in read_records(folder / "messages.jsonl", "t") if _is_whole(row)]
    if not rows:
        return None
    limit = max(MIN_MESSAGES, int(LIMIT * share))
    places = list(range(len(rows)))
    if len(rows) > limit:
        moments = sorted(around) or [rows[-1]["t"]]
        places = sorted(sorted(places, key=lambda at: _distance(rows[at]["t"], moments))[:limit])
    selected = [rows[at] for at in places]
    strings = StringTable()
    return {
        "total": len(rows),
        "since": round(rows[0]["t"] * _MICRO),
        "omitted": [at - before - 1 for before, at in pairwise((-1, *places))],
        "sent": [round(row["t"] * _MICRO) for row in selected],
        "took": [_latency_micros(row) for row in selected],
        "source": [strings.number(row["from"]) for row in selected],
        "target": [strings.number(row["to"]) for row in selected],
        "text": [strings.number(_text(row)) for row in selected],
        "words": strings.texts,
    }


def _is_whole(row: dict[str, Any]) -> bool:
    arrived = row.get("arrived")
    texts = (row.get("from"), row.get("to"), row.get("text", ""))
    return all(isinstance(text, str) for text in texts) and isinstance(arrived, int | float | None)


def _latency_micros(row: dict[str, Any]) -> int:
    arrived = row.get("arrived")
    return _LOST if arrived is None else max(0, round((arrived - row["t"]) * _MICRO))


def _text(row: dict[str, Any]) -> str:
    return strip_escapes(row.get("text") or f"{row.get('size', 0)} bytes")


def _distance(time: float, moments: list[float]) -> float:
    place = bisect_left(moments, time)
    return min(abs(time - moment) for moment in moments[max(0, place - 1) : place + 1])
