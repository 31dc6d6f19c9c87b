"""The rows that a trial has damaged, as they are after each reference run and now."""

from collections.abc import Iterator, Mapping, Sequence
from decimal import Decimal
from itertools import zip_longest
from typing import Any, NamedTuple

from planc_runtime.databases.contents import Row
from planc_runtime.plan.values.excerpts import excerpt
from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.causes import in_lane
from planc_runtime.races.record.cells import as_stored
from planc_runtime.races.record.changes import Aspect, Place, amount_at
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.sql_traces import named_in
from planc_vocabulary.overlaps import Harm
from planc_vocabulary.phrases import plural, shorten

_SHOWN_COLUMNS = 4
_VALUE, _CONTEXT = 40, 12
"""The characters of a value, and how many of them precede its first difference at least."""


class DamagedRow(NamedTuple):
    title: str
    states: Mapping[str, str]
    """They are keyed by the captions of the runs, of which the trial is the last."""

    def lines(self) -> Iterator[str]:
        yield self.title
        previous = ""
        for caption, state in self.states.items():
            yield f"  {caption + ':':<11}{'the same' if state == previous else state}"
            previous = state


def worst_first(alarm: Alarm) -> list[Place]:
    """Return the places of an alarm. A wrong row or request says more than a counter of it.

    The other harms are named after their first place, which therefore stays first.
    """
    if alarm.kind is Harm.WRONG_ANSWER:
        tables = changed_by_one(alarm)
        return sorted(alarm.places, key=lambda each: each.table not in tables)
    if alarm.kind not in (Harm.NOT_SERIAL, Harm.BOTH_SUCCEED):
        return list(alarm.places)
    runs = (alarm.run, *alarm.references.values())

    def rank(place: Place) -> tuple[bool, bool]:
        is_cell = place.aspect is Aspect.CELL
        return is_cell, is_cell and any(amount_at(place, each.change.facts) for each in runs)

    return sorted(alarm.places, key=rank)


def changed_by_one(alarm: Alarm) -> list[str]:
    """Return the alarm's tables that only one call has changed, unlike a counter of visits."""
    first, second = (
        named_in((e for _, e in in_lane(alarm, lane) if e.changes), alarm.tables) for lane in (0, 1)
    )
    return [each for each in alarm.tables if each in first ^ second]


def damaged_rows(alarm: Alarm, *, most: int) -> Iterator[DamagedRow]:
    """Yield the worst rows, and the first one that does not fit them."""
    runs = {**alarm.references, "now": alarm.run}
    rows: dict[tuple[object, ...], Place] = {}
    for place in worst_first(alarm):
        if len(rows) < most:
            rows.setdefault(_row_of(place), place)
    for place in alarm.counterparts[:1]:
        rows.setdefault(_row_of(place), place)
    for place in rows.values():
        # The damaged columns come first, and then the others that the calls change.
        changed = (*alarm.places, *(e for run in runs.values() for e in run.change.facts))
        in_row = (each for each in changed if (each.table, each.row) == (place.table, place.row))
        names = list(dict.fromkeys(e.column for e in in_row if e.column))[:_SHOWN_COLUMNS]
        yield DamagedRow(
            excerpt(f"{place.table} where {place.row}" if place.row else place.table),
            {name: excerpt(_row_after(run, place, names, alarm)) for name, run in runs.items()},
        )


def _row_of(place: Place) -> tuple[object, ...]:
    """The column of a mock is a route, whose requests are counted separately."""
    return place.table, place.column if place.aspect is Aspect.SENT else place.row


def _row_after(run: Run, place: Place, names: Sequence[str], alarm: Alarm) -> str:
    if place.aspect is Aspect.SENT:
        return f"{plural(run.sent[place], 'request')} to {place.column}"
    if not place.row:
        added = run.change.added.get(place.table, [])
        shown = "; ".join(dict.fromkeys(_cells(each, names) for each in added[:2]))
        return f"{plural(len(added), 'new row')}: {shown}" if added else "no new row"
    if (after := _earlier_row(run, place, alarm)) is None:
        return "deleted"
    others = (_earlier_row(each, place, alarm) for each in (alarm.run, *alarm.references.values()))
    return _cells(after, names or list(after)[:_SHOWN_COLUMNS], list(filter(None, others)))


def _earlier_row(run: Run, place: Place, alarm: Alarm) -> Row | None:
    key = place.table, place.row
    changes = (each.change for each in (alarm.run, *alarm.references.values()))
    before = next((each.rows[key][0] for each in changes if key in each.rows), {})
    return run.change.rows.get(key, (before, before))[1]


def _cells(row: Row, names: Sequence[str], others: Sequence[Row] = ()) -> str:
    return ", ".join(f"{e} = {_value(row.get(e), [each.get(e) for each in others])}" for e in names)


def _value(cell: Any, others: Sequence[Any]) -> str:
    """A long value is shown from shortly before its first difference from the others."""
    if cell is None:
        return "NULL"
    if isinstance(cell, Decimal | bool):
        return str(cell)
    # A secret must be redacted before it is cut.
    text, texts = excerpt(as_stored(cell)), {excerpt(as_stored(each)) for each in others}
    columns = enumerate(zip_longest(*texts))
    same = next((at for at, characters in columns if len(set(characters)) > 1), 0)
    if same > _VALUE - _CONTEXT:
        text = f"…{text[same - _CONTEXT :]}"
    return f"'{shorten(text, _VALUE)}'"
