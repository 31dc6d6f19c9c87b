"""Sampling and columnar encoding of an operation history for embedding in the HTML report.

A history of a million operations is hundreds of megabytes of text. A page shows at most `LIMIT`
operations individually: those in counterexamples, those that were not ok, the slowest, and an even
sample of the rest. The throughput, error and percentile bands are computed here from all
operations, so they do not depend on the sample.
"""

import math
from array import array
from bisect import bisect_left
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from planc_runtime.history.operation_kinds import FLOW, FLOW_PROCESS, KIND
from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.report.jsonl_reader import read_records
from planc_vocabulary.cluster_tag import ClusterTag
from planc_vocabulary.phrases import shorten

LIMIT = 100_000
"""The maximum number of individually shown operations per scenario."""
FEWEST_SLICES, PER_SLICE = 30, 25
"""The minimum number of time slices for percentiles, and the target operation count per slice."""
BINS = 600
"""The number of time bins for the throughput bands."""
SLOWEST = 0.02
"""The fraction of the shown operations that is reserved for the slowest."""
MAX_LENGTH = 200
"""The maximum length of an argument, a value or an error."""
OUTCOMES = ("ok", "fail", "unknown")
MICRO = 1_000_000
NEVER = -1
_SAME_MOMENT = 500
"""The microseconds by which the sample of an error may precede the end of its operation."""


@dataclass(slots=True)
class StringTable:
    """A table of distinct strings, indexed by number."""

    texts: list[str] = field(default_factory=list)
    _numbers: dict[str, int] = field(default_factory=dict)

    def number(self, text: str) -> int:
        found = self._numbers.get(text)
        if found is None:
            found = self._numbers[text] = len(self.texts)
            self.texts.append(text)
        return found


@dataclass(slots=True)
class Columns:
    """Operations as columns, with times in microseconds."""

    index: array[int] = field(default_factory=lambda: array("q"))
    sent: array[int] = field(default_factory=lambda: array("q"))
    """An operation's one place on the timeline, which is also its time in every text."""
    lag: array[int] = field(default_factory=lambda: array("q"))
    """The time from the intended start until the request was sent."""
    took: array[int] = field(default_factory=lambda: array("q"))
    """The time from the intended start until the response, or NEVER if there was none."""
    outcome: array[int] = field(default_factory=lambda: array("b"))
    process: array[int] = field(default_factory=lambda: array("q"))
    node: array[int] = field(default_factory=lambda: array("l"))
    call: array[int] = field(default_factory=lambda: array("l"))
    answer: array[int] = field(default_factory=lambda: array("l"))
    workload: array[int] = field(default_factory=lambda: array("l"))
    kind: array[int] = field(default_factory=lambda: array("l"))
    """The word of `history.operation_kinds`, which is empty for a plain operation."""
    flow: array[int] = field(default_factory=lambda: array("q"))
    """The index of the flow that a request belongs to, or -1."""
    words: StringTable = field(default_factory=StringTable)

    def __len__(self) -> int:
        return len(self.sent)


NAMES = (
    "index", "sent", "lag", "took", "outcome", "process", "node", "call", "answer", "workload",
)  # fmt: skip
SORTED = ("index", "sent")
"""The columns that are delta-encoded. They grow slowly, and small numbers compress well."""


def read_columns(path: Path) -> Columns:
    """Read `history.jsonl` line by line, skipping malformed lines."""
    columns = Columns()
    flows: dict[Any, int] = {}
    for row in read_records(path, "intended"):
        due = float(row["intended"])
        completed = row.get("completed")
        took = NEVER if completed is None else round((float(completed) - due) * MICRO)
        outcome = row.get("outcome")
        columns.index.append(int(row.get("index", len(columns))))
        sent = float(row.get("invoked", due))
        columns.sent.append(round(sent * MICRO))
        columns.lag.append(max(0, round((sent - due) * MICRO)))
        columns.took.append(took)
        columns.outcome.append(OUTCOMES.index(outcome) if outcome in OUTCOMES else 2)
        columns.process.append(int(row.get("process", 0)))
        number = columns.words.number
        tag = ClusterTag(row.get("cluster"), is_displayed=row.get("cluster") is not None)
        columns.node.append(number(tag.display_name(str(row.get("node") or ""))))
        columns.call.append(number(_call(row)))
        columns.answer.append(number(_answer(row)))
        columns.workload.append(number(str(row.get("workload") or "")))
        extra = row["extra"] if isinstance(row.get("extra"), dict) else {}
        columns.kind.append(number(str(extra.get(KIND, ""))))
        if extra.get(KIND) == FLOW:
            flows[str(columns.process[-1])] = columns.index[-1]
        columns.flow.append(
            flows.get(str(extra[FLOW_PROCESS]), -1) if FLOW_PROCESS in extra else -1
        )
    return columns


def count_rows(path: Path) -> int:
    """Count the lines of a history file without parsing them."""
    try:
        with path.open("rb") as file:
            return sum(block.count(b"\n") for block in iter(lambda: file.read(1 << 20), b""))
    except OSError:
        return 0


def _call(row: dict[str, Any]) -> str:
    args = ", ".join(_shown(each) for each in row.get("args") or ())
    return f"{row.get('f', '')}({args})"[:MAX_LENGTH]


def _answer(row: dict[str, Any]) -> str:
    if row.get("error"):
        return str(row["error"])[:MAX_LENGTH]
    return _shown(row.get("value"))


def _shown(value: Any) -> str:
    if value is None:
        return "nothing"
    text = value if isinstance(value, str) else json_text(value, ensure_ascii=False)
    return shorten(text, MAX_LENGTH)


def chosen(columns: Columns, evidence: Collection[int], limit: int) -> Sequence[int]:
    """Return the positions of the operations to show, in the order of sending."""
    # Pairs as the keys of one sort would take twice the memory of all columns.
    order = sorted(range(len(columns)), key=columns.index.__getitem__)
    order.sort(key=columns.sent.__getitem__)
    if len(order) <= limit:
        return order
    requests: dict[int, list[int]] = {}
    for i in order:
        if columns.flow[i] >= 0:
            requests.setdefault(columns.flow[i], []).append(i)
    if not requests:
        return _sample(columns, order, evidence, limit)
    # A flow is shown with all of its requests.
    whole = [i for i in order if columns.flow[i] < 0]
    cited = {columns.flow[i] for i in order if columns.index[i] in evidence}
    selected = set(_sample(columns, whole, {*evidence, *cited}, limit * len(whole) // len(order)))
    selected.update([*requests.get(columns.index[i], ()) for i in selected])
    return [i for i in order if i in selected]


def _sample(
    columns: Columns, order: Sequence[int], evidence: Collection[int], limit: int
) -> Sequence[int]:
    selected = {i for i in order if columns.index[i] in evidence}
    notable = [i for i in order if columns.outcome[i] != 0 and i not in selected]
    selected.update(_sample_evenly(notable, max(0, limit // 2 - len(selected))))
    slowest = sorted(order, key=lambda i: columns.took[i], reverse=True)
    selected.update(slowest[: math.ceil(limit * SLOWEST)])
    rest = [i for i in order if i not in selected]
    selected.update(_sample_evenly(rest, max(0, limit - len(selected))))
    return [i for i in order if i in selected]


def _sample_evenly(positions: Sequence[int], most: int) -> Sequence[int]:
    """Return at most `most` evenly spaced positions."""
    if len(positions) <= most:
        return positions
    return [positions[i * len(positions) // most] for i in range(most)]


def encoded(columns: Columns, evidence: Collection[int], limit: int = LIMIT) -> dict[str, Any]:
    """Return the operations to show, as plain lists for JSON."""
    rows = chosen(columns, evidence, limit)
    words = StringTable()
    found: dict[str, Any] = {"total": len(columns), "shown": len(rows)}
    for name in NAMES:
        column: Sequence[int] = getattr(columns, name)
        values = [column[i] for i in rows]
        if name in ("node", "call", "answer", "workload"):
            values = [words.number(columns.words.texts[value]) for value in values]
        found[name] = _differences(values) if name in SORTED else values
    if any(columns.words.texts[kind] for kind in set(columns.kind)):
        found["kind"] = [words.number(columns.words.texts[columns.kind[i]]) for i in rows]
        found["flow"] = [columns.flow[i] for i in rows]
    return {**found, "words": words.texts}


def error_samples(columns: Columns, errors: Iterable[Exchange]) -> list[dict[str, Any]]:
    """Return the stored responses, each with the operation that got it, if only one can have."""
    texts = columns.words.texts
    failed = (i for i in range(len(columns)) if columns.outcome[i] and columns.took[i] != NEVER)
    ended = sorted((columns.sent[i] - columns.lag[i] + columns.took[i], i) for i in failed)
    samples = []
    for error in errors:
        if error.first is None:
            continue
        moment = round(error.first * MICRO)
        # Each of the three columns is rounded.
        start, stop = (bisect_left(ended, (moment + each,)) for each in (-3, _SAME_MOMENT))
        candidates = [i for _, i in ended[start:stop] if texts[columns.node[i]] == error.node]
        if len(candidates) == 1:
            [i] = candidates
            samples.append(
                {
                    "index": columns.index[i],
                    "name": texts[columns.call[i]].partition("(")[0],
                    "error": texts[columns.answer[i]],
                    "response": error.response,
                }
            )
    return samples


def _differences(values: Sequence[int]) -> list[int]:
    return [b - a for a, b in zip([0, *values], values, strict=False)]


def bands(columns: Columns, length: float) -> dict[str, Any]:
    """Count the operations by the time of sending, without requests and stream events.

    `p50` and `p99` are the latencies of ok operations in microseconds, or None for a slice without
    any. They use their own slices, `slice` seconds wide, which hold enough operations for a
    percentile.
    """
    width = max(length, 1e-6) / BINS
    slices = min(BINS, max(FEWEST_SLICES, len(columns) // PER_SLICE))
    counts = [[0] * BINS for _ in OUTCOMES]
    took: list[list[int]] = [[] for _ in range(slices)]
    counted = {at for at in set(columns.kind) if columns.words.texts[at] in ("", FLOW)}
    for i in range(len(columns)):
        if columns.kind and columns.kind[i] not in counted:
            continue
        place = min(BINS - 1, max(0, int(columns.sent[i] / MICRO / width)))
        counts[columns.outcome[i]][place] += 1
        if columns.took[i] != NEVER and columns.outcome[i] == 0:
            took[place * slices // BINS].append(columns.took[i])
    for slice_ in took:
        slice_.sort()
    return {
        "width": width,
        "slice": width * BINS / slices,
        **dict(zip(OUTCOMES, counts, strict=True)),
        "p50": [rank(slice_, 0.5) for slice_ in took],
        "p99": [rank(slice_, 0.99) for slice_ in took],
    }


def rank(values: Sequence[int], share: float) -> int | None:
    return values[min(len(values) - 1, int(share * len(values)))] if values else None
