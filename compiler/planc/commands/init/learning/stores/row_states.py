"""The choice of the column that shows that a job or a request has changed a row.

It is a status, a flag, or a value that is no longer null. A status also counts if it has left a
default such as `pending`, or is a word such as `done`. Counts of attempts and columns such as
`updated_at` do not count.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence

from planc.commands.init.learning.stores.selections import Condition
from planc.commands.init.learning.stores.tables import Place, Row, name_of, words_of

_STATUS = {"status", "state", "stage", "phase"}
_BOOKKEEPING = {
    "updated", "update", "modified", "changed", "edited", "touched", "last", "version", "revision",
    "rev", "v", "etag", "seq", "sequence", "lock", "locked", "lease", "claimed", "worker",
    "attempt", "retry", "try", "view", "viewed", "visit", "hit", "accessed", "heartbeat",
    "cache", "cached", "position", "rank", "started", "next", "error",
}  # fmt: skip
"""Words for what any write or read touches, and for what a second attempt leaves different."""
_PENDING = re.compile(
    r"(?i)new|created|pending|queued|enqueued|waiting|scheduled|accepted|received|submitted|placed"
    r"|processing|running|started|in.?progress|sending|retry(ing)?"
)
_BUSY = re.compile(r"(?i)queued|enqueued|processing|running|started|in.?progress|sending|retry.*")
_DONE = re.compile(r"(?i)done|completed?|finished|processed|shipped|sent|delivered|succe\w+|paid")
_REMOVED = re.compile(r"(?i)(deleted?|removed|trash(ed)?|discarded|destroyed)")
_ENUMERATED = re.compile(r"[^\W\d_]([^\W\d]|[ -]){0,30}")


def results_of_job(early: Sequence[tuple[Row, Row]], settled: Sequence[Row]) -> list[Condition]:
    """Return the states that rows were seen to reach. `early` has versions with their last one."""
    found = (
        each
        for each in _shared_states(settled, with_counters=False)
        if any(not each.holds(first) and each.holds(last) for first, last in early)
    )
    return sorted(found, key=_rank)


def presumed_results(settled: Sequence[Row]) -> list[Condition]:
    """Return the statuses that a job has probably set before any snapshot could be taken."""
    found = []
    for each in _shared_states(settled, with_counters=False):
        if _is_status(each.place) and isinstance(value := each.value, str):
            column = settled[0].table.columns.get(str(each.place[0]))
            default = ((column and column.default) or "").lstrip("'(").partition("'")[0]
            has_left = _PENDING.fullmatch(default) and not _PENDING.fullmatch(value)
            found += [each] if has_left or _DONE.fullmatch(value) else []
    return found


def changes(
    before: Sequence[Row], settled: Sequence[Row], sent: Collection[str] = ()
) -> list[Condition]:
    """Return the states that all rows have now, and that none had before."""
    states = sorted(_shared_states(settled, with_counters=True, cleared=before[0].cells), key=_rank)
    states += _chosen_values(settled, sent)
    return [each for each in states if not any(map(each.holds, before))]


def departures(
    before: Sequence[Row], settled: Sequence[Row], sent: Collection[str]
) -> list[Condition]:
    """Return the sent values that no row has kept. A computed one may differ on another day."""
    states = (Condition(*e) for e in before[0].cells.items() if _is_sent(before[0], e[0], sent))
    held = (each for each in states if all(map(each.holds, before)))
    return [each.negated() for each in held if not any(map(each.holds, settled))]


def _is_sent(row: Row, place: Place, sent: Collection[str]) -> bool:
    value, column = row.at(place), row.table.columns.get(str(place[0]))
    # A query cannot compare a float exactly, or a date of MongoDB with a text.
    is_text = type(value) is str and column and not column.type.lower().startswith("float")
    is_equal = any(re.fullmatch(re.escape(e) + "[0 :.+TZ]*", str(value)) for e in sent)
    return is_equal and bool(is_text or type(value) is int)


def _chosen_values(rows: Sequence[Row], sent: Collection[str]) -> Iterator[Condition]:
    """Yield the values that a request has sent, such as a date, and ids such as `status_id`."""
    for place, value in rows[0].cells.items():
        words = words_of(name_of(place))
        is_id = type(value) is int and words[-1:] == ["id"]
        if (is_id or _is_sent(rows[0], place, sent)) and _BOOKKEEPING.isdisjoint(words):
            state = Condition(place, value)
            yield from [state] if all(map(state.holds, rows)) else ()


def is_unfinished(state: Condition) -> bool:
    return _is_status(state.place) and bool(_BUSY.fullmatch(str(state.value)))


def is_removal(state: Condition) -> bool:
    if isinstance(state.value, str):
        return bool(_REMOVED.fullmatch(state.value))
    is_set = bool(state.value) != state.is_negated
    return is_set and any(map(_REMOVED.fullmatch, words_of(name_of(state.place))))


def _shared_states(
    rows: Sequence[Row], *, with_counters: bool, cleared: Iterable[Place] = ()
) -> Iterator[Condition]:
    for place in dict.fromkeys((*rows[0].cells, *cleared)):
        words = words_of(name_of(place))
        if not _BOOKKEEPING.isdisjoint(words) and not _is_status(place):
            continue
        first, *others = values = [each.at(place) for each in rows]
        is_named = isinstance(first, str) and _ENUMERATED.fullmatch(first)
        is_count = isinstance(first, int) and abs(first) < 1000 and words[-1:] != ["id"]
        is_flag = isinstance(first, bool) or first is None or (is_count and _is_flag(words, first))
        is_state = is_named or is_flag or (is_count and (with_counters or _is_status(place)))
        if is_state and all(each == first for each in others):
            yield Condition(place, first)
        elif None not in values:
            yield Condition(place, None, is_negated=True)


def _is_flag(words: Sequence[str], value: int) -> bool:
    """Return whether an integer stands for a truth value, as in SQLite and MySQL."""
    is_adjective = any(each in ("is", "has") or each.endswith("ed") for each in words)
    is_named = is_adjective or any(_DONE.fullmatch(each) or each == "ready" for each in words)
    return value in (0, 1) and is_named and "count" not in words


def _is_status(place: Place) -> bool:
    return not _STATUS.isdisjoint(words_of(name_of(place))[-1:])


def _rank(state: Condition) -> tuple[int, ...]:
    is_counter = type(state.value) is int and not _is_flag(
        words_of(name_of(state.place)), state.value
    )
    return (
        not is_removal(state),
        not _is_status(state.place),
        is_counter,
        state.value is None,
        state.value is None and not state.is_negated,
        len(state.place),
    )
