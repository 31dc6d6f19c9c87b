"""Checker for `bank-total`: transfers preserve the total balance of all accounts.

As in Jepsen's bank workload, every read of all accounts must return the same total. A read with a
different total has observed a partial transfer.
"""

from collections.abc import Hashable, Mapping, Sequence
from math import isnan
from typing import Any

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.container_models import number
from planc_runtime.checkers.operation_formatting import describe, plural
from planc_runtime.checkers.realtime_order import precedes
from planc_runtime.checkers.verdicts import inconclusive, passed, violated
from planc_runtime.history import History, Operation, Outcome, Verdict
from planc_runtime.interfaces.text_conversion import number_text
from planc_vocabulary.operation_verbs import names_of

Read = tuple[Operation, list[float]]
"""A read and the balances that it returned."""
_READS = names_of("read", "read_all") | {"final_read"}


def bank_total(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that all reads of all accounts return the same total.

    A read returns its balances as a list or a record, or it is a read-only transaction. A request
    that never returns all accounts is a partial read and is ignored. The option `total` gives the
    expected total; by default the first read defines it. With `overdraft` set to False, no balance
    may be negative.
    """
    expectation = "bank-total"
    full_reads, accounts = _full_reads(history)
    if not full_reads:
        return inconclusive(expectation, "the accounts were never read")
    first, shown = full_reads[0]
    total = number(canonical(options["total"])) if "total" in options else sum(shown)
    for operation, balances in full_reads:
        found = sum(balances)
        if found != total:
            counterexample = (
                [operation] if "total" in options or operation is first else [first, operation]
            )
            measured = f"the accounts add up to {number_text(found)}, not to {number_text(total)}"
            return violated(
                expectation, measured, counterexample, culprits={operation.index}, total=total
            )
        if options.get("overdraft") is False and min(balances) < 0:
            measured = f"an account was overdrawn: it held {number_text(min(balances))}"
            return violated(expectation, measured, [operation], [describe(operation)], total=total)
    if len(full_reads) < 2 and "total" not in options:
        return inconclusive(
            expectation, "the accounts were read only once, so nothing was compared"
        )
    if "total" not in options and not _has_transfers(history, full_reads):
        return inconclusive(
            expectation, "no transfer succeeded, so the total could not have changed"
        )
    if unreadable := _unreadable(history, full_reads):
        reason = (
            f"{plural(len(unreadable), 'read')} had no number for each balance, so the total is "
            f"unknown there: {describe(unreadable[0])}; if that is an error, add `fails when`"
        )
        return inconclusive(expectation, reason)
    every = "adds" if len(full_reads) == 1 else "all add"
    reads = f"{plural(len(full_reads), 'read')} of {accounts} accounts"
    measured = f"{reads} {every} up to {number_text(total)}"
    return passed(expectation, measured, total=total, reads=len(full_reads))


def _unreadable(history: History, full_reads: Sequence[Read]) -> list[Operation]:
    """Return the reads of all accounts that lack balances, although an earlier read had them.

    A replica may get the accounts late, so each node that has shown them has its own first read.
    """
    first, requests = full_reads[0][0], {_request(operation) for operation, _ in full_reads}
    of_node = {operation.display_node: operation for operation, _ in reversed(full_reads)}
    answered = (o for o in history if o.outcome is Outcome.OK)
    later = (o for o in answered if precedes(of_node.get(o.display_node, first), o))
    unreadable = (o for o in later if _only_reads(o) and not _balances(o))
    return [o for o in unreadable if (o.f != "txn" or o.value) and _request(o) in requests]


def _full_reads(history: History) -> tuple[list[Read], int]:
    """Return the reads that requested all accounts, and the number of accounts."""
    requests: dict[Hashable, list[Read]] = {}
    for operation in history:
        if balances := _balances(operation):
            requests.setdefault(_request(operation), []).append((operation, balances))
    counts = {request: max(len(b) for _, b in reads) for request, reads in requests.items()}
    accounts = max(counts.values(), default=0)
    full_reads = [*reads for request, reads in requests.items() if counts[request] == accounts]
    return sorted(full_reads, key=lambda read: read[0].index), accounts


def _request(operation: Operation) -> Hashable:
    if operation.f == "txn":
        return "txn", frozenset(str(step[1]) for step in operation.value)
    return operation.f, canonical(operation.args)


def _has_transfers(history: History, full_reads: Sequence[Read]) -> bool:
    """Return whether a transfer was acknowledged or the balances changed between reads."""
    if any(balances != full_reads[0][1] for _, balances in full_reads):
        return True
    return any(o.outcome is Outcome.OK and not _only_reads(o) for o in history)


def _only_reads(operation: Operation) -> bool:
    if operation.f != "txn":
        return operation.f in _READS
    found = operation.value if operation.outcome is Outcome.OK else None
    steps = found if isinstance(found, (list, tuple)) else next(iter(operation.args), ())
    return isinstance(steps, (list, tuple)) and all(map(_is_read, steps))


def _balances(operation: Operation) -> list[float]:
    """Return the balances that a read returned, or an empty list for any other operation."""
    if operation.outcome is not Outcome.OK:
        return []
    found = operation.value
    if operation.f == "txn":
        steps = operation.value if isinstance(operation.value, (list, tuple)) else ()
        if not all(map(_is_read, steps)):
            return []
        found = {str(step[1]): step[2] for step in steps}
    elif operation.f not in _READS:
        return []
    values = list(found.values()) if isinstance(found, Mapping) else found
    if not isinstance(values, (list, tuple)):
        return []
    balances = [number(canonical(value)) for value in values]
    return [] if any(isnan(balance) for balance in balances) else balances


def _is_read(step: Any) -> bool:
    return isinstance(step, (list, tuple)) and len(step) == 3 and step[0] in ("r", "read", "get")
