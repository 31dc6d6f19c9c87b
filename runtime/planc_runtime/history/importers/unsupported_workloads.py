"""Detection of imported workloads that no checker supports, so that they are rejected by name."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from planc_runtime.history.importers.drain_expansion import DRAIN
from planc_runtime.history.importers.value_decoding import is_transaction
from planc_runtime.history.operation import Operation, Outcome
from planc_vocabulary.operation_verbs import VERBS, canonical_verb
from planc_vocabulary.phrases import backquoted, first_few, noun_for, shorten

GENERATE = "generate"
"""The operation of Jepsen's unique-ids workload."""
_KNOWN = frozenset({*VERBS, DRAIN, GENERATE, "final_read"})
_WORKLOADS = {
    "assign": "kafka",
    "subscribe": "kafka",
    "read-init": "causal",
    "broadcast": "broadcast",
    "echo": "echo",
}
"""Workloads of Jepsen and Maelstrom by an operation that only they have."""
_KAFKA_STEPS = frozenset({"send", "poll"})
_MAX_LISTED = 5


def unknown_names(operations: Iterable[Operation]) -> Counter[str]:
    """Count the operations whose name means nothing to the checkers."""
    return Counter(each.f for each in operations if canonical_verb(each.f) not in _KNOWN)


def unsupported(operations: Sequence[Operation]) -> str | None:
    """Describe the part of a history that no checker supports, as a noun phrase, or return None."""
    possible = [each for each in operations if each.outcome is not Outcome.FAIL]
    steps = {name for each in operations for name in _step_names(each)}
    names = unknown_names(possible)
    if steps & _KAFKA_STEPS:
        return "the `kafka` workload"
    if workload := next((_WORKLOADS[name] for name in names if name in _WORKLOADS), None):
        return f"the `{workload}` workload"
    if names:
        listed = first_few(backquoted(sorted(names)), _MAX_LISTED)
        return f"the {noun_for(len(names), 'operation')} {listed}"
    for each in possible:
        if not _is_well_formed(each):
            if unknown_steps := set(_step_names(each)) - {"r", "w", "append", "read", "write"}:
                return (
                    f"transactions with the {noun_for(len(unknown_steps), 'step')} "
                    f"{first_few(backquoted(sorted(unknown_steps)), _MAX_LISTED)}"
                )
            return f"`{each.f}` with the value {_shown(each.args)}"
    if _reads_all_writes(possible):
        return "the `comments` workload: it writes single values, and reads collections of them"
    return None


def _step_names(operation: Operation) -> Iterator[str]:
    """Yield the names of the steps in a transaction, or in an operation of the kafka workload."""
    if canonical_verb(operation.f) not in ("txn", "enqueue", "dequeue"):
        return
    for value in (*operation.args[-1:], operation.value):
        if isinstance(value, list):
            for step in value:
                if isinstance(step, list) and step and isinstance(step[0], str):
                    yield step[0]


def _is_well_formed(operation: Operation) -> bool:
    args = operation.args
    match canonical_verb(operation.f):
        case "txn":
            parts = (*args, operation.value)
            return len(args) <= 1 and all(not part or is_transaction(part) for part in parts)
        case "cas":
            return len(args) >= 2
        case "transfer":
            return len(args) == 3 and None not in args
    return True


def _reads_all_writes(operations: Sequence[Operation]) -> bool:
    if {canonical_verb(each.f) for each in operations} != {"read", "write"}:
        return False
    written = [
        each.args[-1] for each in operations if canonical_verb(each.f) == "write" and each.args
    ]
    read = [each.value for each in operations if each.value is not None]
    collections = bool(read) and all(isinstance(value, list) for value in read)
    return collections and not any(isinstance(value, list) for value in written)


def _shown(args: tuple[Any, ...]) -> str:
    text = repr(args[0] if len(args) == 1 else list(args))
    return shorten(text, 80, "...")
