"""Selection and encoding of the messages between nodes for the report's sequence diagram.

If a page cannot hold all messages, it keeps those nearest to the first failure and to the faults.
"""

from itertools import accumulate, pairwise
from pathlib import Path
from typing import Any

from planc_host.text_sanitizer import strip_escapes
from planc_runtime.interfaces.message_selection import Focus, nearest
from planc_runtime.report.jsonl_reader import read_records
from planc_runtime.report.operation_columns import StringTable

LIMIT = 4_000
"""The maximum number of messages on a page."""
MIN_MESSAGES = 200
_MICRO = 1_000_000
_LOST = -1


def read_messages(path: Path, focus: Focus, share: float = 1.0) -> dict[str, Any] | None:
    """Return the columns of a scenario's most relevant messages, or None if none were recorded."""
    rows = [row for row in read_records(path, "t") if _is_whole(row)]
    if not rows:
        return None
    limit = max(MIN_MESSAGES, int(LIMIT * share))
    places = nearest([row["t"] for row in rows], focus, limit)
    selected = [rows[at] for at in places]
    # The number of each stored message among all that the nodes sent.
    numbers = list(accumulate(1 + row.get("omitted", 0) for row in rows))
    edges = (0, *(numbers[at] for at in places), numbers[-1] + 1)
    strings = StringTable()
    return {
        "total": numbers[-1],
        "stored": len(rows),
        "since": round(rows[0]["t"] * _MICRO),
        # One count before each message, and one after the last.
        "omitted": [after - before - 1 for before, after in pairwise(edges)],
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
    has_numbers = isinstance(arrived, int | float | None) and isinstance(row.get("omitted", 0), int)
    return has_numbers and all(isinstance(text, str) for text in texts)


def _latency_micros(row: dict[str, Any]) -> int:
    arrived = row.get("arrived")
    return _LOST if arrived is None else max(0, round((arrived - row["t"]) * _MICRO))


def _text(row: dict[str, Any]) -> str:
    return strip_escapes(row.get("text") or f"{row.get('size', 0)} bytes")
