"""Registry of the anomalies to inject for each property, and the message if none can be
injected.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from planc_runtime.history import History
from planc_runtime.power.invention import Inventor
from planc_runtime.power.inventions.answers import (
    accepted_refusals,
    exchanged_answers,
    exchanged_on_one_object,
    half_transfers,
    repeated_ids,
    replicas_behind,
)
from planc_runtime.power.inventions.counters import lost_counts, wrong_counts
from planc_runtime.power.inventions.elements import (
    missing_at_the_end,
    missing_elements,
    missing_in_last_reads,
)
from planc_runtime.power.inventions.holders import late_writes, repeated_tokens, two_owners
from planc_runtime.power.inventions.messages import (
    lost_messages,
    overtaking_messages,
    repeated_messages,
)
from planc_runtime.power.inventions.registers import lost_at_the_end, wrong_reads
from planc_runtime.power.inventions.sessions import (
    earlier_reads_unseen,
    earlier_writes_unseen,
    own_writes_unseen,
    reads_that_go_back,
    reads_undone,
)
from planc_runtime.power.inventions.transactions import (
    dirty_reads,
    reads_from_nowhere,
    stale_snapshots,
)
from planc_runtime.power.inventions.watches import disordered_events, missing_events


@dataclass(frozen=True, slots=True)
class Method:
    inventors: tuple[Inventor, ...]
    nowhere: str
    """The reason why no anomaly could be injected, and the remedy."""
    otherwise: tuple[Inventor, ...] = ()
    """Slower generators, which are tried only if no other anomaly was detected."""
    early: bool = True
    """Whether a prefix of the history suffices. It does not if the check depends on final reads."""


_OBJECTS = (
    wrong_reads, missing_elements, wrong_counts, two_owners,
    lost_messages, repeated_messages, overtaking_messages,
)  # fmt: skip
_EXCHANGED = Method(
    (exchanged_answers, accepted_refusals),
    "its model accepts every response that another operation received. Use operations whose "
    "responses depend on earlier operations",
)
_SESSIONS = "no client read a key that it had used before. Run more operations per key and client"
_SNAPSHOTS = Method(
    (stale_snapshots,),
    "every older result of a read would also have been valid. Use transactions that read the "
    "keys they write, or several keys at once, and run more of them per key",
)
_DELIVERED = "no message was delivered after it was acknowledged. Send more messages, or run longer"
_METHODS: Mapping[str, Method] = {
    "linearizable": Method(
        _OBJECTS,
        "nothing was read after it was written. Run more operations per key, or read after the "
        "write",
        (exchanged_on_one_object,),
    ),
    "sequential": Method(
        (reads_that_go_back, *_OBJECTS[1:]), _SESSIONS, (exchanged_on_one_object,)
    ),
    "read-uncommitted": Method((reads_from_nowhere,), "no transaction read anything. Add reads"),
    "read-committed": Method(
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
        _SNAPSHOTS,
    ),
    "read-your-writes": Method((own_writes_unseen,), _SESSIONS),
    "monotonic-reads": Method((reads_undone,), _SESSIONS),
    "monotonic-writes": Method((earlier_writes_unseen,), _SESSIONS),
    "writes-follow-reads": Method((earlier_reads_unseen,), _SESSIONS),
    "at-least-once": Method((lost_messages,), _DELIVERED, early=False),
    "exactly-once": Method((lost_messages, repeated_messages), _DELIVERED, early=False),
    "queue-total": Method((lost_messages, repeated_messages), _DELIVERED, early=False),
    "ordered-per-sender": Method(
        (overtaking_messages,),
        "no consumer received two messages from one sender. Send more messages per sender",
        early=False,
    ),
    "unique-ids": Method((repeated_ids,), "fewer than two ids were issued. Run more operations"),
    "set-total": Method(
        (missing_in_last_reads,),
        "no element had to be present at the end. Add elements that are never removed",
        early=False,
    ),
    "counter-total": Method(
        (wrong_counts,),
        "no read followed an acknowledged change. Read the counter after changing it",
    ),
    "bank-total": Method(
        (half_transfers,),
        "no two reads of all accounts returned different balances. Run transfers between the reads",
    ),
    "mutually-exclusive": Method(
        (two_owners,),
        "no client requested a lock while another held it. Use more clients per lock, or hold "
        "locks for longer",
    ),
    "fenced": Method(
        (repeated_tokens, late_writes),
        "no two operations had tokens to compare. Acquire each lock more often",
    ),
    "watch-ordered": Method(
        (disordered_events,),
        "no watcher received two changes of a key. Run more writes per key",
    ),
    "watch-complete": Method(
        (disordered_events, missing_events),
        "no watcher received two changes of a key. Run more writes per key",
    ),
    "replicas-equal": Method(
        (replicas_behind,),
        "no key that held a value was read on two nodes. Make sure that some writes are "
        "acknowledged",
        early=False,
    ),
    "no-acknowledged-write-lost": Method(
        (lost_at_the_end, missing_at_the_end, lost_counts),
        "no write was definitely the last of its key. Run more operations per key, or end the "
        "load without faults",
        early=False,
    ),
}


def method_of(name: str, history: History, options: Mapping[str, Any]) -> Method | None:
    """Return the injection method for a property, or None if the property is not built in."""
    model = options.get("model")
    if name in ("linearizable", "sequential") and (callable(model) or _stacked(history, model)):
        return _EXCHANGED
    return _METHODS.get(name)


def _stacked(history: History, model: Any) -> bool:
    """Return whether the history is checked as a stack, for which there is no specific
    generator.
    """
    first = history.operations[0].f if history.operations else ""
    return (model or ("stack" if first in ("push", "pop") else "")) == "stack"
