"""The rule for a job that has not done its work, as when it is queued before the commit."""

from collections.abc import Sequence

from planc_runtime.races.judge.oracle import RunOutcome, Serial, is_missing
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.changes import Aspect, Change, Place
from planc_runtime.races.record.jobs import new_values


def lost_jobs(writes: Sequence[StudiedCall], trial: RunOutcome, serial: Serial) -> list[Place]:
    def is_lost(place: Place, order: RunOutcome) -> bool:
        # A further row may be a timer's, or wait in a queue for its retry.
        has_same_rows = trial.facts.get(place.part) == order.facts.get(place.part)
        return has_same_rows and trial.facts.get(place) != order.facts.get(place)

    if not all(trial.acknowledged):
        return []
    places = abandoned(writes, trial.change, [each.change for each in serial])
    return sorted(each for each in places if is_lost(each, serial.ab) and is_lost(each, serial.ba))


def undone(
    write: StudiedCall, places: Sequence[Place], trial: RunOutcome, whole: RunOutcome
) -> list[Place]:
    """Return those of some differences that show a job which has not come to its end.

    A job that was done at its second attempt differs too, as in its count of attempts.
    """
    early = abandoned([write], trial.change, [whole.change]) | {
        Place(Aspect.VALUES, cell.table, column=cell.column)
        for cell, value in write.late.unfinished
        if value in new_values(trial.change, cell.table, cell.column)
    }

    def is_undone(place: Place) -> bool:
        if place.aspect is Aspect.SENT:
            return trial.sent[place] < whole.sent[place]
        is_absent = is_missing(place, trial.facts, whole.facts)
        return is_absent or place.aspect is Aspect.CELL or place in early

    return list(filter(is_undone, places))


def abandoned(writes: Sequence[StudiedCall], trial: Change, serial: Sequence[Change]) -> set[Place]:
    """Return the columns in which a new row is as before its job, unlike any row in series."""
    places = set()
    for write in writes:
        cells = (place for place in write.late.places if place.aspect is Aspect.CELL)
        for table, column in {(cell.table, cell.column) for cell in cells}:
            unfinished = new_values(write.at_response, table, column)
            unfinished.difference_update(*(new_values(each, table, column) for each in serial))
            if unfinished & new_values(trial, table, column):
                places.add(Place(Aspect.VALUES, table, column=column))
    return places
