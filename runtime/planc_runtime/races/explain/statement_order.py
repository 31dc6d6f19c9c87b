"""The statements of an alarm's calls in their order, with the part that each has in the damage."""

import re
from collections.abc import Collection, Iterator
from enum import StrEnum
from itertools import product
from typing import NamedTuple

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.interfaces.sql_statements import COLUMN_LIST, SqlStatement
from planc_runtime.plan.values.excerpts import EXAMINED, excerpt, long_excerpt
from planc_runtime.races.explain.damaged_rows import worst_first
from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.causes import changes_of, in_lane, overtakings
from planc_runtime.races.record.changes import Aspect
from planc_runtime.races.record.sql_traces import mentions, named_in
from planc_runtime.races.record.trials import Method
from planc_vocabulary.phrases import shorten

_LINE = 61
"""What a terminal leaves for a statement. An UPDATE gets more, since its values show the harm."""
_SHOWN_STATEMENTS, _STORED_STATEMENTS, _MARKED_TABLES = 6, 200, 2
_COMMENT = re.compile(r"(?ms)^[ \t]*--[^\n]*|/\*.*?\*/")
_QUOTING = re.compile(r"""('[^']*')|["`]\w+["`]\.|["`]""")
"""The quotes and table prefixes of an ORM, outside the literals."""
_UUID = re.compile(r"([0-9a-f]{8})(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_EVENTS = {
    Method.HOLD: "(held here, so that the other request overtakes it)",
    Method.LOCKED_ROWS: "(both calls had waited for rows that planc had locked)",
    Method.LOST_ANSWER: "(the connection is lost before the answer)",
    Method.SLOW_COMMIT: "(the commit is delayed here)",
    Method.CRASH: "(the service crashes here, and starts again)",
    Method.CRASH_AT_REQUEST: "(the service crashes before a mock gets its request)",
}

Line = tuple[str, ...]
"""One text for each call."""


class Role(StrEnum):
    """The part of a line in the damage. Each value is its label in the report."""

    READ = "read"
    OVERTAKING_WRITE = "overtaking write"
    WRITE = "write"
    FAILED = "failed"
    DISTURBANCE = "planc"
    CONTEXT = ""


class Step(NamedTuple):
    lane: int
    """The index of its call."""
    text: str
    role: Role | None
    """None if the terminal leaves it out and the report folds it."""


def whole_steps(alarm: Alarm) -> list[Step]:
    """Return the steps for the report, in which those with a role have their whole text."""
    roles = _roles(alarm)
    stored = sorted({*range(len(alarm.order))[:_STORED_STATEMENTS], *roles})
    return [*_steps(alarm, at, roles.get(at), is_whole=True) for at in stored]


def short_steps(alarm: Alarm) -> list[Step]:
    return [*_steps(alarm, at, role, is_whole=False) for at, role in sorted(_roles(alarm).items())]


def side_by_side(alarm: Alarm, steps: Collection[Step]) -> list[Line]:
    """Return the requests, some steps, and the responses."""
    exchanges = [exchange_of(each) for each in alarm.run.replies]
    lanes = range(len(exchanges))
    return [
        tuple(a + b.request for a, b in zip(_letters(alarm), exchanges, strict=True)),
        *(tuple(each.text if each.lane == lane else "" for lane in lanes) for each in steps),
        tuple(f"-> {each.response}" for each in exchanges),
    ]


def in_one_column(alarm: Alarm) -> list[str]:
    requests, *rest = side_by_side(alarm, short_steps(alarm))
    letters = _letters(alarm)
    return [*requests, *(a + b for line in rest for a, b in zip(letters, line, strict=True) if b)]


def _letters(alarm: Alarm) -> tuple[str, ...]:
    return ("A: ", "B: ") if len(alarm.run.replies) > 1 else ("",)


def _steps(alarm: Alarm, position: int, role: Role | None, *, is_whole: bool) -> Iterator[Step]:
    lane, statement = alarm.order[position]
    text = _sql(statement, is_whole=is_whole, is_folded=role is None)
    if statement.is_embedded:
        text = "(a write transaction of SQLite)" if statement.commits else ""
    is_called = any(statement.sender in each.entry.call.machines for each in alarm.run.writes)
    if text and not is_called and any(each.sender != statement.sender for _, each in alarm.order):
        text = f"(on {statement.sender}) {text}"
    if text:
        yield Step(lane, text, role)
    if statement == alarm.held:
        yield Step(lane, _EVENTS[alarm.trial.method], Role.DISTURBANCE)
        if alarm.trial.holds_request:
            note = "(it goes on while the other waits for a mock's answer)"
            yield Step(lane, note, Role.DISTURBANCE)


def _roles(alarm: Alarm) -> dict[int, Role]:
    """Return the statements to show by their positions: the causes, and some context."""
    roles = _causes(alarm)
    held = next((at for at, (_, each) in enumerate(alarm.order) if each == alarm.held), None)
    if held is not None:
        roles.setdefault(held, Role.CONTEXT)
    context = sorted(
        (not mentions(each, alarm.tables), not each.changes, abs(at - (held or 0)), at)
        for at, (_, each) in enumerate(alarm.order)
        if at not in roles and (each.changes or each.commits or mentions(each, alarm.tables))
    )
    room = max(0, _SHOWN_STATEMENTS - len(roles))
    return roles | {at: Role.CONTEXT for *_, at in context[:room]}


def _causes(alarm: Alarm) -> dict[int, Role]:
    lanes = range(len(alarm.run.replies))
    failed = [*[at for at, e in in_lane(alarm, lane) if e.has_failed][:1] for lane in lanes]
    places = [e for e in (*worst_first(alarm), *alarm.counterparts) if e.aspect is not Aspect.SENT]
    damaged = list(dict.fromkeys(each.table for each in places))[:_MARKED_TABLES]
    tables = damaged
    if not any(next(overtakings(alarm, table), None) for table in damaged):
        # The held read may concern another table: a check of `stock` can duplicate an order.
        checks = (e for at, (_, e) in enumerate(alarm.order) if e == alarm.held or at in failed)
        checked = sorted(named_in(checks, alarm.run.change.tables))[:_MARKED_TABLES]
        tables = list(dict.fromkeys((*damaged, *checked)))
    # A call may change a table several times, and its last change is the one that remains.
    changes = [changes_of(alarm, lane, table) for lane, table in product(lanes, tables)]
    writes = (at for each in changes for at in (*each[:1], *each[-1:]))
    # Which transaction of SQLite has changed a table cannot be seen.
    unseen = [at for at, (_, each) in enumerate(alarm.order) if each.changes and each.is_embedded]
    roles = dict.fromkeys((*writes, *unseen[:_SHOWN_STATEMENTS]), Role.WRITE)
    for read, write, _ in (each for table in tables for each in overtakings(alarm, table)):
        # A call that planc has held is the one that is overtaken.
        is_held = (alarm.order[write][0], alarm.held) in alarm.order
        roles |= {read: Role.READ, write: Role.WRITE if is_held else Role.OVERTAKING_WRITE}
    return roles | dict.fromkeys(failed, Role.FAILED)


def _sql(statement: SqlStatement, *, is_whole: bool, is_folded: bool) -> str:
    text = " ".join(_COMMENT.sub("", statement.sql[:EXAMINED] or statement.label).split())
    if is_whole and not is_folded:
        return long_excerpt(text)
    text = COLUMN_LIST.sub("…", text)
    if is_whole:
        return excerpt(text)
    text = excerpt(_UUID.sub(r"\1…", _QUOTING.sub(r"\1", text)))
    return text if text.upper().startswith("UPDATE") else shorten(text, _LINE)
