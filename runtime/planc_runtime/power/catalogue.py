"""Which violations are invented for which property, and what to say where there is no place."""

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
    """Why no violation could be invented, and what would change that."""
    otherwise: tuple[Inventor, ...] = ()
    """What is tried where nothing else was noticed: it takes longer."""
    early: bool = True
    """Whether the beginning of a history shows it; final reads stand at the end."""


_OBJECTS = (
    wrong_reads, missing_elements, wrong_counts, two_owners,
    lost_messages, repeated_messages, overtaking_messages,
)  # fmt: skip
_EXCHANGED = Method(
    (exchanged_answers, accepted_refusals),
    "its model allows every answer that was given to another operation. It takes operations whose "
    "answers depend on what was done before",
)
_SESSIONS = (
    "no client read a key again that it had used before. It takes more operations per key and "
    "client"
)
_SNAPSHOTS = Method(
    (stale_snapshots,),
    "no read of a transaction could have been older without being right. It takes transactions "
    "that read what they write, or several keys at once, and more of them per key",
)
_DELIVERED = "no message came out after it was acknowledged. It takes more messages, or more time"
_METHODS: Mapping[str, Method] = {
    "linearizable": Method(
        _OBJECTS,
        "nothing was read after it was written. It takes more operations per key, or a read after "
        "the write",
        (exchanged_on_one_object,),
    ),
    "sequential": Method(
        (reads_that_go_back, *_OBJECTS[1:]), _SESSIONS, (exchanged_on_one_object,)
    ),
    "read-uncommitted": Method(
        (reads_from_nowhere,), "no transaction read anything. It takes reads"
    ),
    "read-committed": Method(
        (dirty_reads,),
        "no transaction read what another one had written. It takes more transactions per key",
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
        "no consumer got two messages of one sender. It takes more messages per sender",
        early=False,
    ),
    "unique-ids": Method((repeated_ids,), "no two ids were given out. It takes more operations"),
    "set-total": Method(
        (missing_in_last_reads,),
        "no element had to be there in the end. It takes some that nobody removes",
        early=False,
    ),
    "counter-total": Method(
        (wrong_counts,), "no read came after anything was counted. It takes a read after that"
    ),
    "bank-total": Method(
        (half_transfers,),
        "no two reads of all accounts found them different. It takes transfers between reads",
    ),
    "mutually-exclusive": Method(
        (two_owners,),
        "nobody asked for a lock while somebody else had it. It takes more clients per lock, or "
        "locks that are held for longer",
    ),
    "fenced": Method(
        (repeated_tokens, late_writes),
        "no two operations had tokens to compare. It takes more grants per lock",
    ),
    "watch-ordered": Method(
        (disordered_events,),
        "no watcher was told of two changes of a key. It takes more writes per key",
    ),
    "watch-complete": Method(
        (disordered_events, missing_events),
        "no watcher was told of two changes of a key. It takes more writes per key",
    ),
    "replicas-equal": Method(
        (replicas_behind,),
        "no key that held anything was read on two nodes. It takes writes that are acknowledged",
        early=False,
    ),
    "no-acknowledged-write-lost": Method(
        (lost_at_the_end, missing_at_the_end, lost_counts),
        "no write was certainly the last of its key. It takes more operations per key, or calm at "
        "the end of the load",
        early=False,
    ),
}


def method_of(name: str, history: History, options: Mapping[str, Any]) -> Method | None:
    """Return how violations of a property are invented; None for one that is not planc's own."""
    model = options.get("model")
    if name in ("linearizable", "sequential") and (callable(model) or _stacked(history, model)):
        return _EXCHANGED
    return _METHODS.get(name)


def _stacked(history: History, model: Any) -> bool:
    """Say whether it is judged as a stack, of which no rule here knows what would be wrong."""
    first = history.operations[0].f if history.operations else ""
    return (model or ("stack" if first in ("push", "pop") else "")) == "stack"
