"""A view of a history in which each step of a transaction is an operation on one key.

Durability is a property of single keys, so its checks need no model of transactions.
"""

from collections.abc import Hashable, Iterator
from dataclasses import replace

from planc_runtime.history import History, Operation
lazy from planc_runtime.checkers.transactions.transaction_parser import Step, transactions


def as_single_steps(history: History) -> History:
    """Return a normalized history with the steps of each transaction in its place.

    A step has the index, the times and the outcome of its transaction, which evidence shows.
    """
    if not any(operation.f == "txn" for operation in history):
        return history
    steps = {id(each.operation): each.steps for each in transactions(history)}
    found: list[Operation] = []
    for operation in history:
        if operation.f == "txn":
            visible = _visible(steps.get(id(operation), []))
            found += (_as_operation(step, operation) for step in visible)
        else:
            found.append(operation)
    return History(found)


def _visible(steps: list[Step]) -> Iterator[Step]:
    """Leave out what stays inside a transaction: overwritten writes, and reads of its changes."""
    last_writes = {step.key: step for step in steps if step.f == "w"}
    changed: set[Hashable] = set()
    for step in steps:
        if step.f == "r":
            if step.key not in changed:
                yield step
            continue
        changed.add(step.key)
        if step.f != "w" or last_writes[step.key] is step:
            yield step


def _as_operation(step: Step, transaction: Operation) -> Operation:
    own = transaction.own or transaction
    if step.f == "r":
        return replace(transaction, f="read", args=(step.key,), value=step.value, own=own)
    verb = "write" if step.f == "w" else step.f
    return replace(transaction, f=verb, args=(step.key, step.value), value=None, own=own)
