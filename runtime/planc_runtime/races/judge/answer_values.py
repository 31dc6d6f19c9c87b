"""The comparison of the values in the structured answers to two overlapping calls.

A value that is the same in equal runs must be one that the call gets in series. A value that
differs in each run, such as a new code, is compared by whether the tables hold it.
"""

from collections.abc import Sequence
from typing import NamedTuple

from planc_runtime.races.judge.discrepancies import Discrepancy
from planc_runtime.races.record.answers import FieldPath, Leaves, leaves_of
from planc_runtime.races.record.cells import WithPresentTime
from planc_runtime.races.record.changes import Aspect, Change, Place
from planc_runtime.races.record.runs import Run


class Orders(NamedTuple):
    """Both serial runs of a pair. Each has the reply to A first."""

    ab: Run
    ba: Run


class DeadValue(NamedTuple):
    """A value that a caller has got, and that the tables hold after each order, but not now."""

    call: int
    place: Place
    answer: Discrepancy


def dead_value(trial: Run, orders: Orders) -> DeadValue | None:
    stored, in_series = _stored(trial.change), [_stored(run.change) for run in orders]
    for call, reply in enumerate(trial.replies):
        answers = [leaves_of(run.replies[call]) for run in orders]
        for path, values in leaves_of(reply).items():
            usual = [each.get(path, []) for each in answers]
            if values in usual or any(len(each) != 1 for each in (values, *usual)):
                continue
            first, second = (cells.get(own[0]) for cells, own in zip(in_series, usual, strict=True))
            if first and first == second and values[0] not in stored:
                answer = Discrepancy(
                    trial.writes[call].entry, reply, path, values, ["a stored value"]
                )
                return DeadValue(call, first, answer)
    return None


def unlike_answer(trial: Run, references: Sequence[Orders]) -> Discrepancy | None:
    """Return a value that keeps the two answers from being those of one order."""
    after_ab, after_ba = (_unlike(trial, runs) for runs in zip(*references, strict=True))
    return next(iter(after_ab.values()), None) if after_ba else None


def answer_of_no_order(trial: Run, references: Sequence[Orders]) -> Discrepancy | None:
    """Return a value that its call gets in neither order. `references` repeats the same runs."""
    after_ab, after_ba = (_unlike(trial, runs) for runs in zip(*references, strict=True))
    return next((each for value, each in after_ab.items() if value in after_ba), None)


def name_one_new_row(trial: Run, in_series: Run) -> bool:
    """Return whether two answers name the same new row, where in series each names its own."""
    first, second = map(leaves_of, trial.replies)
    earlier, later = map(leaves_of, in_series.replies)
    now, usual = _stored(trial.change), _stored(in_series.change)
    for path, values in first.items():
        own = {*earlier.get(path, ()), *later.get(path, ())}
        if len(values) == 1 and values == second.get(path) and len(own) == 2:
            places = {now.get(values[0]), *map(usual.get, own)}
            is_new = places <= {Place(Aspect.ADDED, table) for table in trial.change.added}
            if is_new and values[0] in _values_of_merged_rows(trial.change, in_series.change):
                return True
    return False


def _values_of_merged_rows(trial: Change, in_series: Change) -> set[str]:
    """Return the values in the tables that have got fewer new rows than in series.

    A log gets an entry for each call, which may name an earlier record that both have taken.
    """
    return {
        str(value)
        for table, rows in trial.added.items()
        if len(rows) < len(in_series.added.get(table, ()))
        for value in _new_values(trial, table)
    }


def _new_values(change: Change, table: str) -> list[object]:
    cells = (cell for row in change.added[table] for cell in row.values())
    return [*cells, *change.new_ids.get(table, ())]


def _unlike(trial: Run, equal_runs: Sequence[Run]) -> dict[tuple[int, FieldPath], Discrepancy]:
    """Return the values that differ, by the index of their call and their path."""
    found = {}
    for call, reply in enumerate(trial.replies):
        leaves: Leaves = leaves_of(reply)
        first, *others = (leaves_of(run.replies[call]) for run in equal_runs)
        # Until there are equal runs, the call's first answer shows most of what is random.
        hint = {} if others else leaves_of(trial.writes[call].entry.reply)
        for path, values in first.items():
            is_stable = all(each.get(path) == values for each in others)
            is_new = path in hint and hint[path] not in (values, leaves.get(path))
            if is_stable and not is_new and leaves.get(path, values) != values:
                entry = trial.writes[call].entry
                found[call, path] = Discrepancy(entry, reply, path, leaves[path], values)
    return found


def _stored(change: Change) -> dict[str, Place]:
    """Return the values that a run has written, each with one of its places."""
    cells = {
        place: [change.value_at(place)] for place in change.facts if place.aspect is Aspect.CELL
    }
    cells |= {Place(Aspect.ADDED, table): _new_values(change, table) for table in change.added}
    return {
        str(value): place
        for place, values in sorted(cells.items(), reverse=True)
        for value in values
        if not isinstance(value, WithPresentTime)
    }
