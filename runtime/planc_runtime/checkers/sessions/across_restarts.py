"""Sessions across restarts: their linked processes, and the restarts that none has tested."""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.durability_coverage_check import Evidence, Fault
from planc_runtime.checkers.message_history_extraction import PUTS, TAKES
from planc_runtime.checkers.realtime_order import completion, precedes
from planc_runtime.checkers.sessions.session_extraction import Sessions, Version
from planc_runtime.history import History, Outcome
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation_kinds import verb_of
from planc_runtime.history.session_links import SessionLinks
from planc_vocabulary.windowed_properties import SESSION_PROPERTIES


def in_sessions(history: History, links: SessionLinks) -> History:
    """Return a history with one process for each session.

    Consumers are not linked, because a restart may hand one the older messages of another.
    """
    return History(
        [
            replace(o, process=links[o.process])
            if o.process in links and verb_of(o) not in TAKES
            else o
            for o in history
        ]
    )


def untested_restarts(prop: str, history: History, restarts: Sequence[Fault]) -> list[Fault]:
    """Return the restarts that could have broken a property unnoticed.

    One restart per statement is enough. It needs no session if the data is seen to have survived.
    """
    history = normalize_history(history)
    evidence = Evidence([history])
    threats = [fault for fault in restarts if evidence.threatens(fault)]
    if prop in SESSION_PROPERTIES:
        sessions = Sessions(history)
        spans = list(_spans_of_readers(prop, sessions))
        tested = (f for f in threats if _is_within(f, spans) or _kept_data(f, sessions))
    else:
        spans = _spans_of_senders(history)
        tested = (f for f in threats if _is_within(f, spans) or evidence.spans(f, healed=False))
    lines = {fault.line for fault in tested}
    return [fault for fault in threats if fault.line not in lines]


def _is_within(fault: Fault, spans: Sequence[tuple[float, float]]) -> bool:
    return any(first <= fault.start <= last for first, last in spans)


def _spans_of_readers(prop: str, sessions: Sessions) -> Iterator[tuple[float, float]]:
    """Yield when a session first knew a version of a key, and when it last read that key.

    For `read-your-writes`, a session knows only what it has written. For `monotonic-reads`, it
    knows only what it has read.
    """
    for session in sessions.by_process.values():
        for key, reads in session.reads.items():
            read = () if prop == "read-your-writes" else reads.accesses
            written = () if prop == "monotonic-reads" else session.writes[key].accesses
            accesses = (*read, *written)
            known = (completion(e.operation)[0] for e in accesses if e.version is not None)
            yield min(known, default=inf), reads.accesses[-1].operation.invoked


def _spans_of_senders(history: History) -> list[tuple[float, float]]:
    spans: dict[int, tuple[float, float]] = {}
    for o in history:
        if o.f in PUTS and o.outcome is Outcome.OK:
            spans[o.process] = spans.get(o.process, completion(o))[0], o.invoked
    return list(spans.values())


def _kept_data(fault: Fault, sessions: Sessions) -> bool:
    """Return whether the reads after a fault would have satisfied any session from before it."""
    accesses = [*session.accesses for session in sessions.by_process.values()]
    newest: dict[Hashable, Version] = {}
    for key, access in accesses:
        write = access.operation
        if access.writes and completion(write)[0] <= fault.start:
            newest[key] = max(newest.get(key, write), write, key=lambda each: each.invoked)
    seen = [
        (access.version, newest[key])
        for key, access in accesses
        if not access.writes and key in newest and access.operation.invoked >= fault.start
    ]
    # A value that was written after the fault says nothing about the older data.
    has_survivor = any(found and found.invoked < fault.start for found, _ in seen)
    return has_survivor and all(found and not precedes(found, last) for found, last in seen)
