"""The comparison of a trial with the same calls in series. It needs no specification.

Each function first decides whether the outcomes differ. A harm only names that difference.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from functools import reduce
from operator import and_, or_
from typing import NamedTuple

from planc_runtime.databases.contents import Row
from planc_runtime.races.record.cells import exact
from planc_runtime.races.record.changes import (
    CHANGED,
    Aspect,
    Change,
    Facts,
    Place,
    amount_at,
    is_amount,
)
from planc_vocabulary.overlaps import Harm


@dataclass(frozen=True, slots=True)
class RunOutcome:
    facts: Facts
    acknowledged: tuple[bool, ...]
    """Whether each call was acknowledged: A and then B, whichever was sent first."""
    change: Change
    all_facts: Facts
    """`facts` and the bookkeeping."""
    sent: Counter[Place] = field(default_factory=Counter)
    renewed: frozenset[Place] = frozenset()
    """The cells that have got another time."""
    with_several_keys: frozenset[Place] = frozenset()
    """The routes at which a mock cannot have recognised a repetition, despite idempotency keys."""

    def is_like(self, other: RunOutcome) -> bool:
        return (self.all_facts, self.sent) == (other.all_facts, other.sent)

    def has_effect_of(self, other: RunOutcome) -> bool:
        """Like `is_like`, but without the bookkeeping."""
        return (self.facts, self.sent) == (other.facts, other.sent)

    def with_bookkeeping(self) -> RunOutcome:
        return replace(self, facts=self.all_facts)


_NOTHING = RunOutcome({}, (), Change(), {})


class Serial(NamedTuple):
    a: RunOutcome
    b: RunOutcome
    ab: RunOutcome
    ba: RunOutcome

    @property
    def is_exclusive(self) -> bool:
        """Whether each order refuses its second call."""
        return not (self.ab.acknowledged[1] or self.ba.acknowledged[0])


@dataclass(frozen=True, slots=True)
class Difference:
    harm: Harm
    places: Sequence[Place]
    culprit: int | None = None
    """The call that has overwritten the other's effect, if the tables show that."""
    needs_read: bool = False
    """Whether it counts only if a read shows it: bookkeeping, or spare rows of a failed call."""
    counterparts: Sequence[Place] = ()
    """If all `places` are as after one serial order, these are as after the other."""


def judge_overlap(
    trial: RunOutcome, serial: Serial, notes: Collection[str] = (), histories: Collection[str] = ()
) -> Difference | None:
    """Return how the answers and the tables of two overlapping calls differ from each order.

    `notes` are the tables whose new rows only describe something: they have no input or amount.
    `histories` also include those with amounts, such as the versions of a bill.
    """
    of_records = _judge_facts(trial, serial)
    whole_trial, *whole_serial = (each.with_bookkeeping() for each in (trial, *serial))
    if (found := of_records or _judge_facts(whole_trial, Serial(*whole_serial))) is None:
        return _lost_renewal(trial, serial)
    is_noted_twice = found.harm is Harm.NOT_SERIAL and _only_repeats_notes(trial, serial, histories)
    if of_records and not (is_noted_twice or _is_about_notes(found, trial, serial, notes)):
        return found
    if not (possible_orders(trial, serial) or _only_repeats_notes(trial, serial, notes)):
        # The answers overrule the bookkeeping.
        harm = Harm.DUPLICATE if found.harm is Harm.DUPLICATE else Harm.BOTH_SUCCEED
        return Difference(harm, found.places)
    if overwritten := _overwritten_at_random(trial, serial):
        return Difference(Harm.BOTH_SUCCEED, overwritten)
    minor = Difference(Harm.NOT_SERIAL, found.places, needs_read=True)
    return _lost_renewal(trial, serial) or minor


def possible_orders(trial: RunOutcome, serial: Serial) -> list[RunOutcome]:
    """Return the serial runs that acknowledge each call which a trial has acknowledged.

    A call that has failed may also have left nothing, as after a deadlock.
    """
    first, second = trial.acknowledged
    orders = [
        order
        for order in (serial.ab, serial.ba)
        if (order.acknowledged[0] or not first) and (order.acknowledged[1] or not second)
    ]
    orders += (alone for alone, ok in ((serial.b, first), (serial.a, second)) if not ok)
    return orders if first or second else [*orders, _NOTHING]


def judge_effects(trial: RunOutcome, serial: Serial, *, were_apart: bool) -> Difference | None:
    """Compare what the mocks have got with the orders that leave the same tables, if any does."""
    orders = [each for each in possible_orders(trial, serial) if each.facts == trial.facts]
    sent = [each.sent for each in orders or (serial.ab, serial.ba)]
    if extra := trial.sent - reduce(or_, sent):
        return Difference(Harm.DOUBLE_EFFECT, sorted(extra))
    least, of_each = reduce(and_, sent), serial.a.sent + serial.b.sent
    # One batch may serve two calls that have run at the same time.
    missing = [each for each in least - trial.sent if were_apart or least[each] != of_each[each]]
    if missing and all(trial.acknowledged):
        return Difference(Harm.LOST_UPDATE, sorted(missing))
    return None


def _lost_renewal(trial: RunOutcome, serial: Serial) -> Difference | None:
    renewed = (serial.a.renewed | serial.b.renewed) & serial.ab.renewed & serial.ba.renewed
    lost = sorted(renewed - trial.renewed)
    return Difference(Harm.LOST_UPDATE, lost) if lost and all(trial.acknowledged) else None


def _is_about_notes(
    found: Difference, trial: RunOutcome, serial: Serial, notes: Collection[str]
) -> bool:
    """Return whether notes differ in their texts, outlive their record, or repeat one edit."""
    return _only_repeats_notes(trial, serial, notes) or all(
        each.table in notes and (each.aspect is Aspect.VALUES or _is_orphan(each, serial))
        for each in found.places
    )


def _is_orphan(place: Place, serial: Serial) -> bool:
    """Return whether a place is a row that an edit adds, and that neither order leaves."""
    alone = (each.facts for each in (serial.a, serial.b) if place in each.facts)
    is_of_edit = not place.row and any(other.row for facts in alone for other in facts)
    return is_of_edit and place not in serial.ab.facts and place not in serial.ba.facts


def _only_repeats_notes(trial: RunOutcome, serial: Serial, notes: Collection[str]) -> bool:
    """Return whether two calls have made one and the same edit, and only noted it twice."""

    def without_notes(facts: Facts) -> Facts:
        return {at: fact for at, fact in facts.items() if at.row or at.table not in notes}

    trial, serial = _comparable(trial, serial)
    now, a, b, ab = (without_notes(each.facts) for each in (trial, *serial[:3]))
    if not (now == a == b == ab and any(place.row for place in now)):
        return False
    extra = (e for e in trial.all_facts if exceeds(e, trial.all_facts, serial.ab.all_facts))
    added = {place.table for place in extra if place.aspect is Aspect.ADDED}
    unlike = (e for e in differing(trial.facts, serial.ab.facts) if e in serial.ab.facts)
    lacks_some = any(is_missing(e, trial.facts, serial.ab.facts) for e in unlike)
    return added <= set(notes) and not lacks_some


def _judge_facts(trial: RunOutcome, serial: Serial) -> Difference | None:
    trial, serial = _comparable(trial, serial)
    now, (a, b, ab, ba) = trial.facts, (each.facts for each in serial)
    if orders := [each.facts for each in possible_orders(trial, serial)]:
        places = min((differing(now, each) for each in orders), key=len)
        return _named(places, trial, serial) if places else None
    # Both calls have succeeded, although each order refuses the second.
    if now not in (ab, ba):
        return _named(min(differing(now, ab), differing(now, ba), key=len), trial, serial)
    if a != b:
        # Two users have claimed one room, and both claims were acknowledged.
        return Difference(Harm.LOST_UPDATE, _contested(a, b) or differing(a, b), int(now != ab))
    # If a call and its copy store the same values, only their answers are wrong.
    overwritten = _overwritten_at_random(trial, serial)
    return Difference(Harm.BOTH_SUCCEED, overwritten) if overwritten else None


def _overwritten_at_random(trial: RunOutcome, serial: Serial) -> list[Place]:
    """Return where two calls that exclude each other have each stored a value of its own."""
    if possible_orders(trial, serial):
        return []
    return sorted(place for place, fact in trial.facts.items() if fact == CHANGED)


def _named(places: Sequence[Place], trial: RunOutcome, serial: Serial) -> Difference:
    now, (a, b, ab, ba) = trial.facts, (each.facts for each in serial)
    both_succeed = all(trial.acknowledged)
    unexplained = [e for e in differing(now, ab) if now.get(e) != ba.get(e)]
    is_refused = serial.is_exclusive
    stores_one = both_succeed and ab == a and ba == b
    if stores_one and (twice := _repeated(unexplained, now, a, b, is_refused=is_refused)):
        return Difference(Harm.DUPLICATE, twice)
    if lost := [each for each in unexplained if _is_lost(each, trial, serial)]:
        winners = [at for at, own in enumerate((a, b)) if own.get(lost[0]) == now.get(lost[0])]
        return Difference(Harm.LOST_UPDATE, lost, winners[0] if len(winners) == 1 else None)
    places = sorted(places, key=lambda each: each not in unexplained)
    if not both_succeed:
        is_spare = any(_has_spare_rows(trial, each) for each in possible_orders(trial, serial))
        return Difference(Harm.UNFINISHED_WRITE, places, needs_read=is_spare)
    if now in (ab, ba):
        # This is the order in which one of the calls is refused.
        return Difference(Harm.LOST_UPDATE, places, int(now != ab))
    if is_refused:
        return Difference(Harm.BOTH_SUCCEED, places)
    if unexplained:
        return Difference(Harm.NOT_SERIAL, places)
    # Each place alone looks right, so the evidence needs one from each order.
    counterparts = [each for each in differing(ab, ba) if each not in places]
    return Difference(Harm.NOT_SERIAL, places, counterparts=counterparts)


def judge_interruption(trial: RunOutcome, whole: RunOutcome) -> Difference | None:
    """Return how a write that has met a fault differs from all of it, and from none if it failed.

    The caller retries a failed write whose harm is `UNFINISHED_WRITE` or `REPEATED_EFFECT`.
    """
    now, wanted, (is_acknowledged,) = trial.facts, whole.facts, trial.acknowledged
    places = _unlike(trial, whole)
    if not (places and (now or trial.sent or is_acknowledged)):
        minor = _unlike(trial.with_bookkeeping(), whole.with_bookkeeping())
        if not (minor and (trial.all_facts or is_acknowledged)):
            return None
        return Difference(Harm.UNFINISHED_WRITE, minor, needs_read=True)
    if gone := [each for each in sorted(now) if _is_gone(each, trial, whole)]:
        return Difference(Harm.LOST_DATA, gone)
    if is_acknowledged:
        if twice := [each for each in places if each in wanted and exceeds(each, now, wanted)]:
            return Difference(Harm.DOUBLE_WRITE, twice)
        in_tables = (each for each in places if each.aspect is not Aspect.SENT)
        missing = [each for each in in_tables if is_missing(each, now, wanted)]
        if missing := missing + sorted(whole.sent - trial.sent):
            return Difference(Harm.PARTIAL_WRITE, missing)
    return _undecided(places, trial, whole)


def judge_retry(trial: RunOutcome, once: RunOutcome, twice: RunOutcome) -> Difference | None:
    """Return how a failed write and its retry differ from the whole write.

    The failed call may count, so the write sent twice in series is a right outcome too.
    """
    # A counter of requests stays bookkeeping, although two calls change it as an amount changes.
    counters = once.all_facts.keys() - once.facts.keys()
    trial, twice = (
        replace(each, facts={at: fact for at, fact in each.facts.items() if at not in counters})
        for each in (trial, twice)
    )
    if not (_unlike(trial, once) and _unlike(trial, twice)):
        runs = (each.with_bookkeeping() for each in (once, twice))
        minor = min((_unlike(trial.with_bookkeeping(), each) for each in runs), key=len)
        return Difference(Harm.UNFINISHED_WRITE, minor, needs_read=True) if minor else None
    if gone := [each for each in sorted(trial.facts) if _was_to_move(each, trial, once)]:
        return Difference(Harm.LOST_DATA, gone)
    return _undecided(_unlike(trial, once), trial, once)


def _undecided(places: Sequence[Place], trial: RunOutcome, whole: RunOutcome) -> Difference:
    twice = trial.with_several_keys.intersection(trial.sent - whole.sent)
    # A retry that has made a second record has a right to a second key.
    rows = (each for each in whole.facts if each.aspect is Aspect.ADDED)
    if twice and not any(exceeds(each, trial.facts, whole.facts) for each in rows):
        return Difference(Harm.DOUBLE_EFFECT, sorted(twice))
    if trial.sent - whole.sent and not whole.sent - trial.sent:
        return Difference(Harm.REPEATED_EFFECT, sorted(trial.sent - whole.sent))
    is_spare = trial.sent == whole.sent and _has_spare_rows(trial, whole)
    return Difference(Harm.UNFINISHED_WRITE, places, needs_read=is_spare)


def _unlike(trial: RunOutcome, other: RunOutcome) -> list[Place]:
    """Return the places in tables and mocks that differ, except those outside fresh records."""
    shared = trial.change.shared | other.change.shared
    places = [each for each in differing(trial.facts, other.facts) if each not in shared]
    return places + differing(trial.sent, other.sent)


def _has_spare_rows(trial: RunOutcome, other: RunOutcome) -> bool:
    """Return whether a trial has all changes of another run, and some new rows besides."""
    places = [each for each in _unlike(trial, other) if each.aspect is not Aspect.SENT]
    counts = (each for each in places if each.aspect is Aspect.ADDED)
    has_more = [amount_at(each, trial.facts) > amount_at(each, other.facts) for each in counts]
    return bool(has_more) and all(has_more) and not any(each.row for each in places)


def differing(first: Facts, second: Facts) -> list[Place]:
    return sorted(each for each in {*first, *second} if first.get(each) != second.get(each))


def _comparable(trial: RunOutcome, serial: Serial) -> tuple[RunOutcome, Serial]:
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


def _is_lost(place: Place, trial: RunOutcome, serial: Serial) -> bool:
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


def _is_gone(place: Place, trial: RunOutcome, whole: RunOutcome) -> bool:
    if place.aspect is Aspect.CELL:
        is_kept = {place, Place(Aspect.REMOVED, place.table, place.row)}.isdisjoint(whole.facts)
        is_cell = place in trial.change.facts  # Otherwise it counts the entries of an object.
        return is_kept and is_cell and trial.change.value_at(place) in (None, "", "[]")
    is_removed = place.aspect is Aspect.REMOVED and place not in trial.change.shared
    return is_removed and place not in whole.facts


def _was_to_move(place: Place, trial: RunOutcome, whole: RunOutcome) -> bool:
    """Return whether the whole write inserts a removed row's cells in a row that a trial lacks."""
    if place.aspect is not Aspect.REMOVED or place in trial.change.shared:
        return False
    cells = _values(trial.change.rows[place.table, place.row][0])
    return any(
        2 * len(cells & _values(row)) >= len(cells) > 0
        for table, rows in whole.change.added.items()
        if is_missing(Place(Aspect.ADDED, table), trial.facts, whole.facts)
        for row in rows
    )


def _values(row: Row) -> set[str]:
    return {exact(cell) for cell in row.values() if cell not in (None, "")}
