"""Statistics of a scenario's flows, their requests and its streams, for the HTML report."""

from typing import Any

from planc_runtime.history.operation_kinds import CONNECT, DELIVERY, FLOW, REQUEST
from planc_runtime.report.operation_columns import NEVER, Columns, rank

_STREAM_ROWS = {CONNECT: "connections", DELIVERY: "messages"}


def flow_rows(columns: Columns) -> list[dict[str, Any]]:
    """Return a row for each flow, followed by one for each of its requests, and for each stream."""
    groups: dict[tuple[str, str], dict[str, list[int]]] = {}
    words, flow_names = columns.words.texts, {}
    for at, kind in enumerate(columns.kind):
        if not words[kind]:
            continue
        name, part = words[columns.call[at]].partition("(")[0], ""
        if words[kind] == FLOW:
            flow_names[columns.index[at]] = name
        elif words[kind] == REQUEST and columns.flow[at] in flow_names:
            name, part = flow_names[columns.flow[at]], name
        elif words[kind] in _STREAM_ROWS:
            name = f"{name}: {_STREAM_ROWS[words[kind]]}"
        else:
            continue
        groups.setdefault((words[columns.workload[at]], name), {}).setdefault(part, []).append(at)
    return [
        {"workload": workload, "name": part or name, "inner": bool(part), **_numbers(columns, rows)}
        for (workload, name), parts in groups.items()
        for part, rows in parts.items()
    ]


def _numbers(columns: Columns, rows: list[int]) -> dict[str, Any]:
    outcomes = [columns.outcome[at] for at in rows]
    is_timed = columns.words.texts[columns.kind[rows[0]]] != DELIVERY
    timed = (at for at in rows if is_timed and not columns.outcome[at])
    took = sorted(columns.took[at] for at in timed if columns.took[at] != NEVER)
    counts = [outcomes.count(outcome) for outcome in range(3)]
    return {"counts": counts, "p50": rank(took, 0.5), "p99": rank(took, 0.99)}
