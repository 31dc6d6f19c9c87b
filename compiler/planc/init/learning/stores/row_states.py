"""The choice of the column that shows that a job or a request has changed a row.

It is a status, a flag, or a value that is no longer null. A status also counts if it is a word
such as `done`. Counts of attempts and columns such as `updated_at` do not count.
"""

import re
from collections.abc import Iterable, Iterator, Sequence

from planc.init.learning.stores.selections import Condition
from planc.init.learning.stores.tables import Row, name_of, words_of
from planc.init.recording.survey.request_templates import Place

_STATUS = {"status", "state", "stage", "phase"}
_BOOKKEEPING = {
    "updated", "update", "modified", "changed", "edited", "touched", "last", "version", "revision",
    "rev", "v", "etag", "seq", "sequence", "lock", "locked", "lease", "claimed", "worker",
    "attempt", "retry", "try", "view", "viewed", "visit", "hit", "accessed", "heartbeat",
    "cache", "cached", "position", "rank", "started", "next", "error",
}  # fmt: skip
"""Words for what any write or read touches, and for what a second attempt leaves different."""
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
    states = _shared_states(settled, with_counters=False)
    return [
        state for state in states if _is_status(state.place) and _DONE.fullmatch(str(state.value))
    ]


def changes(before: Sequence[Row], settled: Sequence[Row]) -> list[Condition]:
    """Return the states that all rows have now, and that none had before."""
    states = sorted(_shared_states(settled, with_counters=True, cleared=before[0].cells), key=_rank)
    return [each for each in states if not any(map(each.holds, before))]


def at_least_once(state: Condition, earlier: Sequence[Row]) -> Condition:
    """Of a number that a job changes, ask only that it has left its first value.

    A queue may deliver a job twice, so a count of 1 in each replay may be 2 after a fault.
    """
    if type(state.value) is not int or _is_status(state.place):
        return state
    first_values = {each.at(state.place) for each in earlier if not state.holds(each)}
    if len(first_values) != 1:
        return state
    return Condition(state.place, first_values.pop(), is_negated=True)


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
