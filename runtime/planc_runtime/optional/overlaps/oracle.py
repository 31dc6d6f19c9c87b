"""The rules that compare a trial with the same calls in series. They need no specification."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from planc_runtime.optional.overlaps.cell_values import NOW
from planc_runtime.optional.overlaps.changes import (
    Aspect,
    Change,
    Facts,
    Place,
    amount_at,
    is_amount,
)
from planc_vocabulary.overlaps import Harm

_MIN_TEXT = 8
"""A shorter text may be a status or a type, which does not identify a row."""


@dataclass(frozen=True, slots=True)
class Outcome:
    facts: Facts
    acknowledged: tuple[bool, ...]
    """Whether each call was acknowledged: A and then B, whichever was sent first."""
    change: Change
    all_facts: Facts
    """`facts` and the bookkeeping."""
    sent: Counter[Place] = field(default_factory=Counter)

    def is_like(self, other: Outcome) -> bool:
        return (self.all_facts, self.sent) == (other.all_facts, other.sent)

    def has_effect_of(self, other: Outcome) -> bool:
        """Like `is_like`, but without the bookkeeping."""
        return (self.facts, self.sent) == (other.facts, other.sent)


class Serial(NamedTuple):
    a: Outcome
    b: Outcome
    ab: Outcome
    ba: Outcome

    @property
    def is_exclusive(self) -> bool:
        """Whether each order refuses its second call."""
        return not (self.ab.acknowledged[1] or self.ba.acknowledged[0])


@dataclass(frozen=True, slots=True)
class Difference:
    harm: Harm | None
    """None for a difference that proves no harm."""
    places: Sequence[Place]
    culprit: int | None = None
    """The call that has overwritten the other's effect, if the tables show that."""
    is_bookkeeping: bool = False


def judge_overlap(trial: Outcome, serial: Serial, notes: Collection[str] = ()) -> Difference | None:
    """Return how two overlapping calls differ from both serial orders, if they do.

    `notes` are the tables whose new rows only describe something: they have no input or amount.
    """
    of_records = _judge_facts(trial, serial)
    whole_trial, *whole_serial = (replace(e, facts=e.all_facts) for e in (trial, *serial))
    if (found := of_records or _judge_facts(whole_trial, Serial(*whole_serial))) is None:
        return None
    harmless = Difference(None, found.places, is_bookkeeping=of_records is None)
    if _only_repeats_notes(trial, serial, notes):
        return harmless
    is_orphan_note = all(_is_orphan(each, serial) and each.table in notes for each in found.places)
    if of_records is not None and of_records.harm is not None and not is_orphan_note:
        return of_records
    if all(trial.acknowledged) and serial.is_exclusive:
        harm = Harm.DUPLICATE if found.harm is Harm.DUPLICATE else Harm.BOTH_SUCCEED
        return Difference(harm, found.places)
    return harmless


def judge_effects(trial: Outcome, serial: Serial, *, were_apart: bool) -> Difference | None:
    """Compare what the mocks have got. Unless the calls `were_apart`, one batch may serve both."""
    a, b, ab, ba = (each.sent for each in serial)
    if extra := trial.sent - (ab | ba):
        return Difference(Harm.DOUBLE_EFFECT, sorted(extra))
    missing = [each for each in (ab & ba) - trial.sent if ab[each] == a[each] + b[each]]
    if missing and were_apart and all(trial.acknowledged):
        return Difference(Harm.LOST_UPDATE, sorted(missing))
    return None


def _is_orphan(place: Place, serial: Serial) -> bool:
    """Return whether a place is a row that an edit adds, and that neither order leaves."""
    alone = (each.facts for each in (serial.a, serial.b) if place in each.facts)
    is_of_edit = not place.row and any(other.row for facts in alone for other in facts)
    return is_of_edit and place not in serial.ab.facts and place not in serial.ba.facts


def _only_repeats_notes(trial: Outcome, serial: Serial, notes: Collection[str]) -> bool:
    """Return whether two calls have made one and the same edit, and only noted it twice."""

    def without_notes(facts: Facts) -> Facts:
        return {at: fact for at, fact in facts.items() if at.row or at.table not in notes}

    trial, serial = _comparable(trial, serial)
    now, a, b, ab = (without_notes(each.facts) for each in (trial, *serial[:3]))
    if not (now == a == b == ab and any(place.row for place in now)):
        return False
    extra = (e for e in trial.all_facts if exceeds(e, trial.all_facts, serial.ab.all_facts))
    added = {place.table for place in extra if place.aspect is Aspect.ADDED}
    lacks_some = any(is_missing(e, trial.facts, serial.ab.facts) for e in serial.ab.facts)
    return added <= set(notes) and not lacks_some


def _judge_facts(trial: Outcome, serial: Serial) -> Difference | None:
    trial, serial = _comparable(trial, serial)
    now, (a, b, ab, ba) = trial.facts, (each.facts for each in serial)
    stores_one = all(trial.acknowledged) and ab == a and ba == b
    is_refused = stores_one and serial.is_exclusive
    if is_refused and (contested := _contested(a, b)) and now in (a, b):
        # Two users have claimed one seat, and both claims were acknowledged.
        return Difference(Harm.LOST_UPDATE, contested, (a, b).index(now))
    # A call that has failed may leave nothing, as after a deadlock.
    allowed = [ab, ba, *(e for e, ok in zip((b, a), trial.acknowledged, strict=True) if not ok)]
    if not any(trial.acknowledged):
        allowed.append({})
    if not (places := min((differing(now, each) for each in allowed), key=len)):
        return None
    unexplained = [e for e in differing(now, ab) if now.get(e) != ba.get(e)]
    if stores_one and (twice := _repeated(unexplained, now, a, b, is_refused=is_refused)):
        return Difference(Harm.DUPLICATE, twice)
    if lost := [each for each in unexplained if _is_lost(each, trial, serial)]:
        winners = [at for at, own in enumerate((a, b)) if own.get(lost[0]) == now.get(lost[0])]
        return Difference(Harm.LOST_UPDATE, lost, winners[0] if len(winners) == 1 else None)
    return Difference(None, sorted(places, key=lambda each: each not in unexplained))


def judge_interruption(trial: Outcome, whole: Outcome) -> Difference | None:
    """Return how a write that was interrupted differs from none of it and from all of it."""
    now, wanted = trial.facts, whole.facts
    shared = trial.change.shared | whole.change.shared
    places = [each for each in differing(now, wanted) if each not in shared]
    if not (now or trial.acknowledged[0]):
        return None
    if not places:
        places = [e for e in differing(trial.all_facts, whole.all_facts) if e not in shared]
        return Difference(None, places, is_bookkeeping=True) if places else None
    if gone := [each for each in sorted(now) if _is_gone(each, trial, whole)]:
        return Difference(Harm.LOST_DATA, gone)
    if trial.acknowledged[0]:
        if twice := [each for each in places if each in wanted and exceeds(each, now, wanted)]:
            return Difference(Harm.DOUBLE_WRITE, twice)
        if missing := [each for each in places if is_missing(each, now, wanted)]:
            return Difference(Harm.PARTIAL_WRITE, missing)
    return Difference(None, places)


def differing(first: Facts, second: Facts) -> list[Place]:
    return sorted(each for each in {*first, *second} if first.get(each) != second.get(each))


def _comparable(trial: Outcome, serial: Serial) -> tuple[Outcome, Serial]:
    """Of the places that each run finds with another value, keep only the counters."""
    shared = {place for each in (trial, *serial) for place in each.change.shared}
    omitted = {each for each in shared if not is_counter(each, [run.facts for run in serial])}
    first, *others = (
        replace(each, facts={k: v for k, v in each.facts.items() if k not in omitted})
        for each in (trial, *serial)
    )
    return first, Serial(*others)


def is_counter(place: Place, serial: Sequence[Facts]) -> bool:
    """Return whether the effects of two calls add up. The facts are in the order of `Serial`."""
    a, b, ab, ba = (amount_at(place, facts) for facts in serial)
    return a + b == ab == ba != 0


def _contested(a: Facts, b: Facts) -> list[Place]:
    return [e for e in differing(a, b) if e.aspect is Aspect.CELL and e in a and e in b]


def _repeated(
    places: Iterable[Place], now: Facts, a: Facts, b: Facts, *, is_refused: bool
) -> list[Place]:
    """Return where both calls are stored, although the second stores nothing in series."""
    # Two equal edits may each send a notification. Only a refusal promises that they do not.
    is_edit = any(each.aspect is Aspect.CELL and not amount_at(each, a) for each in a)
    if is_edit and not is_refused:
        amounts = (each for each in places if is_amount(each, a) and is_amount(each, b))
        return [
            each
            for each in amounts
            if amount_at(each, now) == amount_at(each, a) + amount_at(each, b)
        ]
    # Two deletions of one record may both succeed, and each may leave a note of that.
    only_deletes = any(each.aspect is Aspect.REMOVED for each in a) and not is_refused
    return [
        each
        for each in places
        if each in a and each in b and exceeds(each, now, a) and exceeds(each, now, b)
        if each.aspect is Aspect.CELL or not only_deletes
    ]


def exceeds(place: Place, now: Facts, once: Facts) -> bool:
    single = amount_at(place, once)
    return bool(single) and amount_at(place, now) / single > 1


def _is_lost(place: Place, trial: Outcome, serial: Serial) -> bool:
    """Return whether a place that matches no serial order has the effect of one call, or none."""
    found, alone = trial.facts.get(place), (serial.a.facts, serial.b.facts)
    if place.aspect is Aspect.CELL:
        removal = Place(Aspect.REMOVED, place.table, place.row)
        if removal in serial.ab.facts and removal in serial.ba.facts:
            return False  # The removal says it better.
    if all(trial.acknowledged):
        return found is None or any(found == each.get(place) for each in alone)
    wanted = (e for e, ok in zip(alone, trial.acknowledged, strict=True) if ok)
    return found is None and any(place in each for each in wanted)


def is_missing(place: Place, now: Facts, wanted: Facts) -> bool:
    if place.aspect is Aspect.ADDED:
        return amount_at(place, now) < amount_at(place, wanted)
    if place.aspect is Aspect.VALUES:
        # The row was inserted, and the statement that fills this column was lost.
        return now.get(place) in (("None",), ("",)) and place in wanted
    return place not in now


def _is_gone(place: Place, trial: Outcome, whole: Outcome) -> bool:
    if place.aspect is Aspect.CELL:
        is_kept = {place, Place(Aspect.REMOVED, place.table, place.row)}.isdisjoint(whole.facts)
        is_cell = place in trial.change.facts  # Otherwise it counts the entries of an object.
        return is_kept and is_cell and trial.change.value_at(place) in (None, "", "[]")
    if place.aspect is not Aspect.REMOVED or place in trial.change.shared:
        return False
    row, _ = trial.change.rows[place.table, place.row]
    # The whole write may move the row to another table, or insert it again with a change.
    is_moved = bool(_texts(row.values()) & (_added_texts(whole) - _added_texts(trial)))
    return place not in whole.facts or is_moved


def _added_texts(outcome: Outcome) -> set[str]:
    added = outcome.change.added
    tables = (each for each in added if Place(Aspect.ADDED, each) in outcome.facts)
    return _texts(cell for table in tables for row in added[table] for cell in row.values())


def _texts(cells: Iterable[object]) -> set[str]:
    """Return the cells that a person may have typed. An id or a type has no space."""
    texts = (each for each in cells if isinstance(each, str) and NOW not in each)
    return {each for each in texts if len(each) >= _MIN_TEXT and " " in each}
