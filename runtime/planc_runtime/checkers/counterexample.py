"""Serialization of a checker's counterexample to JSON data for the HTML report and other programs.

The format is stable and documented in docs/internals/checkers.md. It appears in `data["evidence"]`
of a failed verdict, and therefore in the scenario's `summary.json`.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.checkers.operation_formatting import action
from planc_runtime.history import Operation, Outcome

MAX_OPERATIONS = 100
"""The maximum number of operations in a counterexample."""
MIN_CONTEXT = 5
"""The places reserved for operations other than culprits, such as the read that misses a write."""
IMPOSSIBLE = "impossible"


@dataclass(frozen=True, slots=True)
class Dependency:
    """An edge of a dependency cycle: `source` must precede `target`, for the reason in `text`."""

    source: Operation
    target: Operation
    kind: str
    """"ww", "wr", "rw", "session" or "realtime"."""
    text: str
    key: str = ""
    """The key that causes the dependency. It is empty for session and realtime edges."""


def counterexample_data(
    operations: Iterable[Operation],
    culprits: Collection[int] | None = None,
    dependencies: Sequence[Dependency] = (),
    against: Operation | None = None,
    mark: str = IMPOSSIBLE,
    premises: Iterable[Operation] = (),
) -> dict[str, Any]:
    """Return a counterexample, with its dependency cycle if it has one, as plain data.

    `culprits` holds the indices of the operations to highlight. The default is the ok operation
    that completed last, because the history is valid up to that operation. A cycle has no default
    culprit. `against` is the operation that most directly contradicts the first culprit. It is
    always included. `mark` is the label that the report shows on culprits. `premises` are further
    operations that the proof needs and a diagram does not, such as the changes of a counter.
    """
    unique = {operation.index: operation for operation in operations}
    if against is not None:
        unique.setdefault(against.index, against)
    proof = list(unique.values())
    if not dependencies:
        proof.sort(key=_order)
    if culprits is None:
        culprits = () if dependencies else _last(proof)
    shown = proof
    if len(proof) > MAX_OPERATIONS and not dependencies:
        shown = _most_relevant(proof, culprits, against)
    return {
        "kind": "cycle" if dependencies else "operations",
        "operations": [
            {
                **_operation_data(o, o.index in culprits),
                "label": f"T{place}" if dependencies else "",
            }
            for place, o in enumerate(shown, start=1)
        ],
        "edges": [
            {
                "source": d.source.index,
                "target": d.target.index,
                "kind": d.kind,
                "key": d.key,
                "text": d.text,
            }
            for d in dependencies
        ],
        "against": None if against is None else against.index,
        "mark": mark,
        "omitted": len(proof) - len(shown),
        "premises": sorted({each.index for each in premises} - unique.keys()),
    }


def against_first(conflicts: Iterable[tuple[Operation, Operation | None]]) -> Operation | None:
    """Return what contradicts the first culprit, given each culprit with what contradicts it."""
    first = min(conflicts, key=lambda pair: _order(pair[0]), default=None)
    return first[1] if first else None


def _order(operation: Operation) -> tuple[float, int]:
    return operation.invoked, operation.index


def _most_relevant(
    proof: Sequence[Operation], culprits: Collection[int], against: Operation | None
) -> list[Operation]:
    """Select the operations that fit into a counterexample: culprits first, but never only
    those.
    """
    others = [o.index for o in proof if o.index not in culprits]
    blamed = [o.index for o in proof if o.index in culprits]
    if against is not None:
        others = list(dict.fromkeys([against.index, *others]))
    selected = {*others[: max(MAX_OPERATIONS - len(blamed), MIN_CONTEXT)]}
    selected |= {*blamed[: MAX_OPERATIONS - len(selected)]}
    return [o for o in proof if o.index in selected]


def _last(proof: Sequence[Operation]) -> tuple[int, ...]:
    ended = [o for o in proof if o.outcome is Outcome.OK and o.completed is not None]
    last = max(ended, key=lambda o: (o.completed or 0.0, o.ended, o.index), default=None)
    return () if last is None else (last.index,)


def _operation_data(operation: Operation, culprit: bool) -> dict[str, Any]:
    ok = operation.outcome is Outcome.OK
    return {
        "id": operation.index,
        "process": operation.process,
        "start": operation.invoked,
        "end": None if operation.outcome is Outcome.UNKNOWN else operation.completed,
        "outcome": operation.outcome.value,
        "text": action(operation) if ok else f"{action(operation)} ({operation.outcome.value})",
        "node": operation.display_node,
        "workload": operation.workload,
        "culprit": culprit,
    }
