"""Registry that maps each consistency property to the anomaly generators that test its checker."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

from planc_runtime.checkers.single_steps import as_single_steps
from planc_runtime.detection_power.anomaly_generators.counters import lost_counts, wrong_counts
from planc_runtime.detection_power.anomaly_generators.locks import (
    late_writes,
    repeated_tokens,
    two_owners,
)
from planc_runtime.detection_power.anomaly_generators.messages import (
    lost_messages,
    overtaking_messages,
    repeated_messages,
)
from planc_runtime.detection_power.anomaly_generators.registers import lost_at_the_end, wrong_reads
from planc_runtime.detection_power.anomaly_generators.responses import (
    accepted_refusals,
    half_transfers,
    repeated_ids,
    replicas_behind,
    swapped_on_one_object,
    swapped_responses,
)
from planc_runtime.detection_power.anomaly_generators.sets import (
    missing_at_the_end,
    missing_elements,
    missing_in_last_reads,
)
from planc_runtime.detection_power.anomaly_types import AnomalyGenerator
from planc_runtime.history import History
lazy from planc_runtime.detection_power.anomaly_generators.sessions import (
    earlier_reads_unseen,
    earlier_writes_unseen,
    own_writes_unseen,
    reads_that_go_back,
    reads_undone,
)
lazy from planc_runtime.detection_power.anomaly_generators.transactions import (
    dirty_reads,
    garbage_reads,
    stale_snapshots,
)
lazy from planc_runtime.detection_power.anomaly_generators.watches import (
    disordered_events,
    missing_events,
)


@dataclass(frozen=True, slots=True)
class InjectionMethod:
    generators: tuple[AnomalyGenerator, ...]
    no_position: str
    """The reason why no anomaly could be injected, and the remedy."""
    otherwise: tuple[AnomalyGenerator, ...] = ()
    """Slower generators, which are tried only if no other anomaly was detected."""
    early: bool = True
    """Whether a prefix of the history suffices. It does not if the check depends on final reads."""
    view: Callable[[History], History] = lambda history: history
    """The form in which the checker examines a normalized history."""


_OBJECTS = (
    wrong_reads, missing_elements, wrong_counts, two_owners,
    lost_messages, repeated_messages, overtaking_messages,
)  # fmt: skip
_RESPONSE_SWAPPING = InjectionMethod(
    (swapped_responses, accepted_refusals),
    "its model accepts every response that another operation received. Use operations whose "
    "responses depend on earlier operations",
)
_SESSIONS = "no client read a key that it had used before. Run more operations per key and client"
_DELIVERED = "no message was delivered after it was acknowledged. Send more messages, or run longer"
_METHODS: Mapping[str, InjectionMethod] = {
    "linearizable": InjectionMethod(
        _OBJECTS,
        "nothing was read after it was written. Run both writes and reads, with more "
        "operations per key",
        (swapped_on_one_object,),
    ),
    "at-least-once": InjectionMethod((lost_messages,), _DELIVERED, early=False),
    "exactly-once": InjectionMethod((lost_messages, repeated_messages), _DELIVERED, early=False),
    "queue-total": InjectionMethod((lost_messages, repeated_messages), _DELIVERED, early=False),
    "ordered-per-sender": InjectionMethod(
        (overtaking_messages,),
        "no consumer received two messages from one sender. Send more messages per sender",
        early=False,
    ),
    "unique-ids": InjectionMethod(
        (repeated_ids,), "fewer than two ids were issued. Run more operations"
    ),
    "set-total": InjectionMethod(
        (missing_in_last_reads,),
        "no element had to be present at the end. Add elements that are never removed",
        early=False,
    ),
    "counter-total": InjectionMethod(
        (wrong_counts,),
        "no read followed an acknowledged change. Read the counter after changing it",
    ),
    "bank-total": InjectionMethod(
        (half_transfers,),
        "no two reads of all accounts returned different balances. Run transfers between the reads",
    ),
    "mutually-exclusive": InjectionMethod(
        (two_owners,),
        "no client requested a lock while another held it. Use more clients per lock, or hold "
        "locks for longer",
    ),
    "fenced": InjectionMethod(
        (repeated_tokens, late_writes),
        "no two operations had tokens to compare. Acquire each lock more often",
    ),
    "replicas-equal": InjectionMethod(
        (replicas_behind,),
        "no key that held a value was read on two nodes. Make sure that some writes are "
        "acknowledged",
        early=False,
    ),
    "no-acknowledged-write-lost": InjectionMethod(
        (lost_at_the_end, missing_at_the_end, lost_counts),
        "no write was definitely the last of its key. Run more operations per key, or end the "
        "load without faults",
        early=False,
        view=as_single_steps,
    ),
}


@cache
def _rarer_methods() -> Mapping[str, InjectionMethod]:
    """Their generators import the checkers of sessions and transactions, which few runs need."""
    snapshots = InjectionMethod(
        (stale_snapshots,),
        "every older result of a read would also have been valid. Use transactions that read the "
        "keys they write, or several keys at once, and run more of them per key",
    )
    return {
        "sequential": InjectionMethod(
            (reads_that_go_back, *_OBJECTS[1:]), _SESSIONS, (swapped_on_one_object,)
        ),
        "read-uncommitted": InjectionMethod(
            (garbage_reads,), "no transaction read anything. Add reads"
        ),
        "read-committed": InjectionMethod(
            (dirty_reads,),
            "no transaction read what another one had written. Run more transactions per key",
        ),
        **dict.fromkeys(
            (
                "read-atomic",
                "snapshot-isolated",
                "strong-snapshot-isolated",
                "repeatable-read",
                "serializable",
                "session-serializable",
                "strict-serializable",
            ),
            snapshots,
        ),
        "read-your-writes": InjectionMethod((own_writes_unseen,), _SESSIONS),
        "monotonic-reads": InjectionMethod((reads_undone,), _SESSIONS),
        "monotonic-writes": InjectionMethod((earlier_writes_unseen,), _SESSIONS),
        "writes-follow-reads": InjectionMethod((earlier_reads_unseen,), _SESSIONS),
        "watch-ordered": InjectionMethod(
            (disordered_events,),
            "no watcher received two changes of a key. Run more writes per key",
        ),
        "watch-complete": InjectionMethod(
            (disordered_events, missing_events),
            "no watcher received two changes of a key. Run more writes per key",
        ),
    }


def method_of(name: str, history: History, options: Mapping[str, Any]) -> InjectionMethod | None:
    """Return the injection method for a property, or None if the property is not built in."""
    model = options.get("model")
    if name in ("linearizable", "sequential") and (
        callable(model) or _is_stack_history(history, model)
    ):
        return _RESPONSE_SWAPPING
    return _METHODS.get(name) or _rarer_methods().get(name)


def _is_stack_history(history: History, model: Any) -> bool:
    """Return whether the history is checked as a stack, for which there is no specific
    generator.
    """
    first = history.operations[0].f if history.operations else ""
    return (model or ("stack" if first in ("push", "pop") else "")) == "stack"
