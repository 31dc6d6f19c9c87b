"""History checkers: functions from a history to a verdict, registered under their plan names.

Each checker can be called on its own, for example on a history that was read from a file. A verdict
is passed, failed with a minimal counterexample, or inconclusive. A checker that cannot decide never
passes.

The modules `minimize` and `earliest_violation` explain how a counterexample is shrunk, and which
operation it blames. The package `account` finds the answers before and after a violation.
"""

from collections.abc import Iterator, Mapping
from functools import partial, wraps
from importlib import import_module
from typing import Any, Protocol

from planc_host.startup_tuning import CollectionsPaused
from planc_runtime.history.history import History
from planc_runtime.history.operation_kinds import checked_operations, is_stream_event, whole_flows
lazy from planc_runtime.checkers.budget import Budget, OutOfBudget
lazy from planc_runtime.checkers.stream_delivery import with_subscribers
lazy from planc_runtime.checkers.transactions.unmatched_replies import unless_unmatched
lazy from planc_runtime.history import Verdict
lazy from planc_runtime.history.normalize import normalize_history
lazy from planc_vocabulary.final_read_properties import (
    NEED_FINAL_READS,
    NEED_FINAL_READS_OF_EACH_NODE,
)

__all__ = [
    "HISTORY_CHECKS",
    "NEED_FINAL_READS",
    "NEED_FINAL_READS_OF_EACH_NODE",
    "Budget",
    "HistoryCheck",
    "OutOfBudget",
]


class HistoryCheck(Protocol):
    def __call__(
        self, history: History, /, *, options: Mapping[str, Any], budget: Budget
    ) -> Verdict: ...


_CHECKER_PATHS = {
    "linearizable": "linearizable.check:linearizable",
    "sequential": "sequential:sequential",
    "read-uncommitted": "transactions.check:read_uncommitted",
    "read-committed": "transactions.check:read_committed",
    "read-atomic": "transactions.check:read_atomic",
    "snapshot-isolated": "transactions.check:snapshot_isolated",
    "strong-snapshot-isolated": "transactions.check:strong_snapshot_isolated",
    "repeatable-read": "transactions.check:repeatable_read",
    "serializable": "transactions.check:serializable",
    "session-serializable": "transactions.check:session_serializable",
    "strict-serializable": "transactions.check:strict_serializable",
    "read-your-writes": "sessions.check:read_your_writes",
    "monotonic-reads": "sessions.check:monotonic_reads",
    "monotonic-writes": "sessions.check:monotonic_writes",
    "writes-follow-reads": "sessions.check:writes_follow_reads",
    "at-least-once": "message_delivery:at_least_once",
    "exactly-once": "message_delivery:exactly_once",
    "ordered-per-sender": "message_delivery:ordered_per_sender",
    "unique-ids": "unique_ids:unique_ids",
    "set-total": "set_counter_totals:set_total",
    "counter-total": "set_counter_totals:counter_total",
    "queue-total": "message_delivery:queue_total",
    "bank-total": "bank:bank_total",
    "mutually-exclusive": "mutual_exclusion:mutually_exclusive",
    "fenced": "fencing:fenced",
    "watch-ordered": "watches:watch_ordered",
    "watch-complete": "watches:watch_complete",
    "replicas-equal": "replica_convergence:replicas_equal",
    "no-acknowledged-write-lost": "lost_writes:no_acknowledged_write_lost",
}


STREAM_PROPERTIES = frozenset(
    {"at-least-once", "exactly-once", "queue-total", "ordered-per-sender"}
    | {"watch-ordered", "watch-complete"}
)
"""Checkers that examine what subscribers have received."""
_READING_TRANSACTIONS = frozenset({"transactions.check", "bank", "lost_writes"})
"""The modules whose checkers examine what transactions have read."""


class _Registry(Mapping[str, HistoryCheck]):
    """Lazy registry that imports a checker on first use, because a run needs only one or two."""

    def __getitem__(self, name: str) -> HistoryCheck:
        module, function = _CHECKER_PATHS[name].split(":")
        found: HistoryCheck = getattr(import_module(f"{__name__}.{module}"), function)
        if module in _READING_TRANSACTIONS:
            found = _with_unmatched_replies(found)
        return _without_gc(_with_subscribers(name, _with_normalized_history(found)))

    def __iter__(self) -> Iterator[str]:
        return iter(_CHECKER_PATHS)

    def __len__(self) -> int:
        return len(_CHECKER_PATHS)


def _with_normalized_history(check: HistoryCheck) -> HistoryCheck:
    """Wrap a checker so that it receives a normalized history.

    A custom model expects the client's own operation names, so it receives the history unchanged.
    """

    @wraps(check)
    def wrapper(history: History, /, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
        if callable(options.get("model")):
            form = History(checked_operations(history.operations))
        else:
            form = normalize_history(history)
        return check(form, options=options, budget=budget)

    return wrapper


def _with_unmatched_replies(check: HistoryCheck) -> HistoryCheck:
    """Wrap a checker so that it does not pass if it could not use the reply to a transaction."""

    @wraps(check)
    def wrapper(history: History, /, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
        verdict = check(history, options=options, budget=budget)
        has_transactions = any(operation.f == "txn" for operation in history)
        return unless_unmatched(verdict, history) if has_transactions else verdict

    return wrapper


def _with_subscribers(name: str, check: HistoryCheck) -> HistoryCheck:
    """Wrap a checker so that it also judges subscribers, and sees the ids that flows return."""
    if name not in STREAM_PROPERTIES and name != "unique-ids":
        return check

    @wraps(check)
    def wrapper(history: History, /, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
        check_rest = partial(check, options=options, budget=budget)
        if not any(operation.extra for operation in history):
            return check_rest(history)
        if name == "unique-ids":
            return check_rest(
                history if "of" in options else History(whole_flows(history.operations))
            )
        if not any(map(is_stream_event, history)):
            return check_rest(history)
        return with_subscribers(name, history, check_rest)

    return wrapper


def _without_gc(check: HistoryCheck) -> HistoryCheck:
    """Wrap a checker so that it runs with the garbage collector disabled.

    A checker allocates millions of objects and creates no reference cycles. Repeated collections
    would take longer than the check itself.
    """

    @wraps(check)
    def wrapper(history: History, /, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
        with CollectionsPaused():
            return check(history, options=options, budget=budget)

    return wrapper


HISTORY_CHECKS: Mapping[str, HistoryCheck] = _Registry()
"""Checkers by the name of their property in the plan language, such as "linearizable"."""
