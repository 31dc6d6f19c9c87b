"""Parser that converts history operations to transactions of read, write and append
micro-operations.

A transaction is an operation named txn whose only argument is a list of [f, key, value], where f is
"r", "w" (a register) or "append" (a list). An ok transaction returns the same list with the results
of its reads. The operations read, write, append, delete (a write of None) and cas (a read and a
write) each count as a transaction, so isolation can be checked on any key-value history. Only the
reads of ok transactions count.
"""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.realtime_order import changed_nothing
from planc_runtime.history import History, Operation, Outcome
from planc_vocabulary.operation_verbs import names_of

_READS = names_of("read") | {"r", "final_read"}
_WRITES = names_of("write") | {"w"}
OTHER = "other"
"""A micro-operation other than read, write and append. A key that it changes is not checked."""


class Step(NamedTuple):
    f: str
    """"r", "w", "append", or OTHER."""
    key: Hashable
    value: Any
    """The canonical value that was written or appended, or the unconverted result of a read."""


@dataclass(slots=True, eq=False)
class Transaction:
    operation: Operation
    steps: list[Step]

    @property
    def committed(self) -> bool:
        return self.operation.outcome is Outcome.OK

    @property
    def aborted(self) -> bool:
        return self.operation.outcome is Outcome.FAIL


def transactions(history: History, initial: Any = None) -> list[Transaction]:
    """Return the transactions of a history, ignoring operations of other names or shapes.

    `initial` is the initial value of registers. It is replaced by None.
    """
    initial_value = canonical(initial)
    found = []
    for operation in history:
        try:
            steps = _of_txn(operation) if operation.f == "txn" else _of_plain(operation)
        except TypeError, ValueError:
            continue
        if initial_value is not None:
            steps = [_normalize_initial(step, initial_value) for step in steps]
        if steps:
            found.append(Transaction(operation, steps))
    return found


def is_unmatched(operation: Operation) -> bool:
    """Return whether a transaction was committed, but `transactions` lacks some of its steps."""
    if operation.f != "txn" or operation.outcome is not Outcome.OK:
        return False
    try:
        verbs = {f for f, _, _ in _requested(operation)}
    except TypeError, ValueError:
        return True
    return not verbs.isdisjoint(_READS) and _results(operation) is None


def _normalize_initial(step: Step, initial_value: Hashable) -> Step:
    if step.f == "append" or isinstance(step.value, (list, tuple)):
        return step
    return Step(step.f, step.key, None) if canonical(step.value) == initial_value else step


def _of_plain(operation: Operation) -> list[Step]:
    ok = operation.outcome is Outcome.OK
    if not operation.args or changed_nothing(operation):
        return []
    key, *values = (canonical(argument) for argument in operation.args)
    if operation.f in _READS:
        return [Step("r", key, operation.value)] if ok else []
    if operation.f in _WRITES and values:
        return [Step("w", key, values[0])]
    if operation.f == "delete":
        return [Step("w", key, None)]
    if operation.f == "append" and values:
        return [Step("append", key, values[0])]
    if operation.f in ("increment", "decrement"):
        return [Step(OTHER, key, operation.f)]
    if operation.f == "cas" and len(values) > 1:
        found = [Step("r", key, values[0])] if ok else []
        return [*found, Step("w", key, values[1])]
    return []


def _requested(operation: Operation) -> Any:
    return operation.args[0] if operation.args else ()


def _results(operation: Operation) -> Sequence[Any] | None:
    """Return the reply of a committed transaction, if it has one item for each step."""
    results = operation.value if operation.outcome is Outcome.OK else None
    if isinstance(results, (list, tuple)) and len(results) == len(_requested(operation)):
        return results
    return None


def _of_txn(operation: Operation) -> list[Step]:
    results = _results(operation)
    steps = []
    for place, (f, key, value) in enumerate(_requested(operation)):
        if f not in _READS:
            kind = "append" if f == "append" else "w" if f in _WRITES else OTHER
            steps.append(Step(kind, canonical(key), f if kind is OTHER else canonical(value)))
        elif results is not None:
            steps.append(Step("r", canonical(key), read_result(results[place])))
    return steps


def read_result(answer: Any) -> Any:
    """Return the result of a read, which is the third field of [f, key, value] or the whole
    response.
    """
    whole = isinstance(answer, (list, tuple)) and len(answer) == 3 and answer[0] in _READS
    return answer[2] if whole else answer
