"""The words for an alarm: the calls in order, the rows, and the usual remedy."""

import json
import re
from collections.abc import Iterator, Sequence
from decimal import Decimal
from itertools import zip_longest
from math import inf
from typing import Any

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.databases.contents import Row
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.values.excerpts import EXAMINED, excerpt
from planc_runtime.races.judge.alarms import Advisory, Alarm, Excuse
from planc_runtime.races.judge.case import LONGEST_REPAIR
from planc_runtime.races.judge.lost_jobs import abandoned
from planc_runtime.races.record.answers import in_order
from planc_runtime.races.record.cells import as_stored
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.runs import Run, Violation
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.races.record.trials import Method
from planc_vocabulary.overlaps import ADVISORY, BOOKKEEPING, Harm, Incident
from planc_vocabulary.phrases import first_few, plural, shorten

_WIDTH = 74
"""What a terminal of 80 columns leaves for evidence."""
_LINE = 61
"""What it leaves for a statement. Only an UPDATE gets more, since its values show the harm."""
_SHOWN_STATEMENTS, STORED_STATEMENTS, _SHOWN_COLUMNS = 6, 200, 4
_VALUE, _CONTEXT = 40, 12
"""The characters of a value, and how many of them precede its first difference at least."""
_COLUMN_LIST = re.compile(r"(?is)(?<=^select ).{24,}?(?= from )")
_COMMENT = re.compile(r"(?ms)^[ \t]*--[^\n]*|/\*.*?\*/")
_QUOTING = re.compile(r"""('[^']*')|["`]\w+["`]\.|["`]""")
"""The quotes and table prefixes of an ORM, outside the literals."""
_UUID = re.compile(r"([0-9a-f]{8})(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_REMEDIES = {
    Harm.LOST_UPDATE: "read the row {lock}, or change only its own columns in one UPDATE",
    Harm.DUPLICATE: "add a unique index, or lock the row that the check reads {lock}",
    Harm.BROKEN_READ: "add a unique index or a foreign key, or lock the parent {lock}",
    Harm.BROKEN_REMAINDER: "make the whole write one transaction",
    Harm.LOST_DATA: "make the whole write one transaction",
    Harm.PARTIAL_WRITE: "make the write one transaction, and answer with an error if that fails",
    Harm.DOUBLE_WRITE: "retry only with a unique key, because a lost COMMIT may have succeeded",
    Harm.BOTH_SUCCEED: "read the rows that the check depends on {lock}",
    Harm.NOT_SERIAL: "add a unique index, or read the rows that the write depends on {lock}",
    Harm.DOUBLE_EFFECT: "read the row {lock}, and send an idempotency key",
    Harm.LOST_AMOUNT: "make the whole write one transaction",
    Harm.UNFINISHED_WRITE: "make the whole write one transaction, with an outbox for its requests",
    Harm.REPEATED_EFFECT: "send an idempotency key that is the same in the retry",
    Harm.ALTERED_WRITE: "make each step safe to repeat, and answer with an error if one fails",
    Harm.LOST_JOB: "store the job in the write's transaction, as in an outbox, until it is done",
    Harm.STALE_READ: "put the row's version into the cache's key, or store only newer versions",
    Harm.SERVER_ERROR: "catch the conflict, and then retry or refuse the call",
    Harm.WRONG_ANSWER: "answer with what the statement that makes the change returns",
}
_INCIDENT_REMEDIES = {
    Harm.PARTIAL_WRITE: "answer only after a commit that is durable",
    Harm.LOST_DATA: "keep the data where a restart finds it, and let no start delete it",
    Harm.NO_RECOVERY: "connect again after an error, or exit so that the service is restarted",
    Harm.STALE_READ: "put the row's version into the cache's key, or let its entries expire soon",
}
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


def headline(alarm: Alarm) -> str:
    return f"{_occasion(alarm)}, {_consequence(alarm)}"


def question(alarm: Alarm, undecided: Sequence[Alarm]) -> str:
    """Describe a harm that only the plan can weigh, with one line for each answer.

    The line names a table only if it then accepts each undecided form of that weakness.
    """
    call = alarm.culprit.call.name
    same_line = [e for e in undecided if (e.kind, e.culprit.call.name) == (alarm.kind, call)]
    alike = [each for each in undecided if any(map(each.has_cause_of, same_line))]
    is_in_one = all(each.tables == alarm.tables[:1] for each in (alarm, *alike))
    line = f'allow {alarm.kind} {target_text(call, alarm.tables if is_in_one else ())} "REASON"'
    return (
        f"{headline(alarm)}; if that is harmless, write `{line}` in the block, "
        f"and if it is a bug, `expect no {ADVISORY} {target(alarm)}`"
    )


def _occasion(alarm: Alarm) -> str:
    name = alarm.culprit.call.name
    if name not in alarm.calls:
        name = alarm.calls[0]
    if alarm.is_undisturbed:
        return f"when {name} is at most delayed"
    if (fault := alarm.trial.incident) is not None:
        if alarm.kind is Harm.NO_RECOVERY and not alarm.broken:
            return f"after `{fault.text}`"
        if alarm.trial.is_of_worker:
            return f"when `{fault.text}` interrupts the job of {name}"
        if fault.kind in (Incident.CRASH, Incident.UPGRADE):
            return f"when `{fault.text}` follows the answer to {name}"
        start = " and its service starts meanwhile" if alarm.trial.is_thorough else ""
        return f"when {name} is sent during `{fault.text}`{start}"
    if alarm.trial.method is Method.CRASH:
        return f"when the service crashes between two commits of {name}"
    if alarm.trial.method is Method.CRASH_AT_REQUEST:
        return f"when the service crashes before {name} sends a request to a mock"
    if alarm.trial.method is Method.LOST_ANSWER:
        return f"when {name} loses an answer of its database"
    if alarm.trial.method is Method.SLOW_COMMIT:
        if _has_lost_job(alarm):
            return f"when the job of {name} runs before a slow commit"
        return f"when a commit of {name} is slow"
    other = next((each for each in alarm.calls if each != name), None)
    calls = f"{name} overlaps {other}" if other else f"two calls of {name} overlap"
    if repeated := alarm.run.start.repeated:
        calls += f" after {plural(len(repeated), 'call')} of {repeated[0].call.name}"
    is_aimed = alarm.held or alarm.trial.locked_table
    return f"when {calls}" if is_aimed else f"when {calls} (without a hold)"


def _consequence(alarm: Alarm) -> str:
    place = _name_of(alarm.places[0]) if alarm.places else _wrong_response(alarm)
    read = alarm.discrepancy.read.call.name if alarm.discrepancy else ""
    if isinstance(kind := alarm.kind, Violation):
        return f"the invariant is false: {kind.measured}"
    match kind:
        case Harm.LOST_UPDATE if alarm.places[0].aspect is Aspect.SENT:
            return f"both succeed, but a request to {place} is missing"
        case Harm.DOUBLE_EFFECT:
            return f"{place} gets more requests than in series"
        case Harm.BOTH_SUCCEED:
            return f"both succeed and change {place}, although in series the second is refused"
        case Harm.NOT_SERIAL if alarm.discrepancy and alarm.places:
            return f"{place} and the response of {read} are as after neither serial order"
        case Harm.NOT_SERIAL if alarm.discrepancy:
            return f"the response of {read} is as in neither serial order"
        case Harm.NOT_SERIAL if alarm.counterparts:
            other = _name_of(alarm.counterparts[0])
            return f"{place} is as after one serial order, and {other} as after the other"
        case Harm.NOT_SERIAL | Advisory.BOOKKEEPING:
            return f"{place} is as after neither serial order"
        case Harm.WRONG_ANSWER if alarm.discrepancy:
            return "the tables are right, but no serial order gives both responses"
        case Harm.WRONG_ANSWER:
            return "both succeed, but only one is stored"
        case Harm.SERVER_ERROR:
            return f"{alarm.culprit.call.name} gets a server error or no response, unlike in series"
        case Advisory.TURNED_AWAY:
            return f"{alarm.culprit.call.name} is turned away, unlike in series"
        case Harm.LOST_AMOUNT:
            return (
                f"it changes {place} without the rest of the write, and a retry does not undo that"
            )
        case Harm.STALE_READ:
            return f"{read} keeps returning the old data for {LONGEST_REPAIR:g} s"
        case Advisory.REPAIRED if alarm.discrepancy:
            return f"{read} returns the old data until that expires"
        case Harm.NO_RECOVERY if not alarm.broken:
            return f"the job of {alarm.culprit.call.name} no longer changes {place}"
        case Harm.REPEATED_EFFECT:
            return f"a retry sends its request to {place} again"
        case Harm.LOST_UPDATE if alarm.discrepancy:
            return f"{read} returns a value that {place} does not keep"
        case Advisory.REPAIRED:
            return f"{place} is incomplete until the service repairs it"
        case Harm.LOST_UPDATE if _outlives_deletion(alarm):
            return f"a row of {alarm.tables[0]} outlives its deletion"
        case Harm.LOST_UPDATE:
            return f"an acknowledged change of {place} is lost"
        case Harm.DUPLICATE:
            return f"both are stored in {place}, although in series only the first is"
        case Harm.BROKEN_READ | Harm.BROKEN_REMAINDER | Harm.NO_RECOVERY:
            return f"{next(iter(alarm.broken)).call.name} fails from then on"
        case Harm.LOST_DATA:
            return f"data in {place} is gone that exists both before and after the whole write"
        case Harm.LOST_JOB if len(alarm.run.writes) > 1 and alarm.places[0].aspect is Aspect.SENT:
            return f"both succeed, but {place} gets only one request, which may be a batch"
        case Harm.PARTIAL_WRITE | Harm.LOST_JOB:
            return f"it is acknowledged, but its change of {place} is missing"
        case Harm.DOUBLE_WRITE:
            return f"it is acknowledged once, and stored twice in {place}"
        case Advisory.NOT_RECURRING:
            return f"{place} was wrong once, but not when the trial was repeated"
        case Harm.ALTERED_WRITE if not alarm.places:
            return f"it is acknowledged and stored, but {read} returns other data than usual"
        case Harm.ALTERED_WRITE if _repeats_request(alarm):
            return f"it is acknowledged, but sends its request to {place} again"
        case Advisory.STALE_AFTER_ERROR:
            return f"it gets an error, and {read} then does not return what is stored"
        case Excuse.OTHER_REQUESTS:
            return "one of them posts values of a page that the other has outdated"
        case Excuse.BOOKKEEPING:
            return f"{place} does not end as usual"
        case Harm.UNFINISHED_WRITE | Harm.ALTERED_WRITE:
            return _unfinished(alarm, place)
        case Advisory.MISSING_NOTE:
            return f"it is stored, but its entry in {place} is missing"
        case Advisory.DOUBTFUL_ACKNOWLEDGEMENT:
            return f"its response looks as usual, but its change of {place} is missing"
        case Advisory.NEEDS_RESTART:
            return "it keeps failing for 3 s, so planc restarted the service"
        case Advisory.REMAINDER if alarm.trial.is_of_worker:
            return f"{place} does not end as usual, which no read of the block shows"
        case Advisory.REMAINDER:
            return "it leaves a part of its rows, which breaks no read of the block"


def _wrong_response(alarm: Alarm) -> str:
    """A read that follows the trial may have got it, instead of one of the trial's own calls."""
    call = alarm.discrepancy.read if alarm.discrepancy else next(iter(alarm.broken), None)
    names = [call.call.name] if call else dict.fromkeys(alarm.calls)
    return f"the response of {' or '.join(names)}"


def _unfinished(alarm: Alarm, place: str) -> str:
    if alarm.trial.method.is_overlap:
        return f"one fails, and leaves {place} half done"
    state = f"{place} does not end as after the whole write"
    if alarm.places[0].aspect is Aspect.SENT:
        state = f"its request to {place} is missing"
    if alarm.retry is None:
        answer = "it is acknowledged" if alarm.is_acknowledged else "it gets an error"
        return f"{answer}, but {state}"
    if alarm.counterparts:
        stored = f"it stores {first_few(_stored_rows(alarm), _SHOWN_COLUMNS)}"
        state = stored if alarm.places[0] in alarm.counterparts else f"{stored}, and {state}"
    return f"{state}, although a retry gets {shorten(exchange_of(alarm.retry).response, _WIDTH)}"


def _stored_rows(alarm: Alarm) -> Iterator[str]:
    stored, wanted = alarm.run.change.added, alarm.references["whole"].change.added
    for table in (each.table for each in alarm.counterparts):
        yield f"{len(stored.get(table, ()))} of {plural(len(wanted[table]), 'row')} in {table}"


def _repeats_request(alarm: Alarm) -> bool:
    place = alarm.places[0]
    return alarm.run.sent[place] > alarm.references["whole"].sent[place]


def _name_of(place: Place) -> str:
    if place.aspect is Aspect.SENT:
        return f"{place.column} of the mock {place.table}"
    return f"{place.table}.{place.column}" if place.column else f"the table {place.table}"


def _outlives_deletion(alarm: Alarm) -> bool:
    place, serial = alarm.places[0], [each.change.facts for each in alarm.references.values()]
    if place.aspect is Aspect.ADDED:
        deletes = any(each.aspect is Aspect.REMOVED for each in serial[0])
        return deletes and all(place not in each for each in serial)
    return place.aspect is Aspect.REMOVED and place not in alarm.run.change.facts


def side_by_side(alarm: Alarm, *, is_whole: bool) -> list[Line]:
    """Return the requests, their statements in order, and their responses."""
    exchanges = [exchange_of(each) for each in alarm.run.replies]
    letters = ("A: ", "B: ") if len(exchanges) > 1 else ("",)
    lines = [tuple(a + b.request for a, b in zip(letters, exchanges, strict=True))]
    senders = {statement.sender for _, statement in alarm.order}
    called = {machine for write in alarm.run.writes for machine in write.entry.call.machines}
    for index, statement in (
        alarm.order[:STORED_STATEMENTS] if is_whole else _relevant_statements(alarm)
    ):
        texts = [_sql(statement, is_whole=is_whole)]
        if statement.is_embedded:
            texts = ["(a write transaction of SQLite)"] if statement.commits else []
        if len(senders) > 1 and statement.sender not in called:
            texts = [f"(on {statement.sender}) {text}" for text in texts]
        if statement == alarm.held:
            texts.append(_EVENTS[alarm.trial.method])
            if alarm.trial.holds_request:
                texts.append("(it goes on while the other waits for a mock's answer)")
        lines += [tuple(e if at == index else "" for at in range(len(letters))) for e in texts]
    return [*lines, tuple(f"-> {each.response}" for each in exchanges)]


def _relevant_statements(alarm: Alarm) -> list[tuple[int, SqlStatement]]:
    """Return the statements that concern the harm, or those nearest to the hold."""
    held = next((at for at, (_, each) in enumerate(alarm.order) if each == alarm.held), 0)

    columns = [each.column for each in alarm.places if each.column]

    def rank(at: int) -> tuple[bool, bool, bool, int]:
        each = alarm.order[at][1]
        does_harm = each.changes and (not columns or mentions(each, columns))
        return at != held, not mentions(each, alarm.tables), not does_harm, abs(at - held)

    chosen = (
        at
        for at, (_, each) in enumerate(alarm.order)
        if at == held or each.changes or each.commits or mentions(each, alarm.tables)
    )
    return [alarm.order[at] for at in sorted(sorted(chosen, key=rank)[:_SHOWN_STATEMENTS])]


def _sql(statement: SqlStatement, *, is_whole: bool) -> str:
    text = _COMMENT.sub("", statement.sql[:EXAMINED] or statement.label)
    text = _COLUMN_LIST.sub("…", " ".join(text.split()))
    if is_whole:
        return excerpt(text)
    text = excerpt(_UUID.sub(r"\1…", _QUOTING.sub(r"\1", text)))
    return text if text.upper().startswith("UPDATE") else shorten(text, _LINE)


def _in_order(lines: Sequence[Line]) -> list[str]:
    """Return the texts of all calls in one column."""
    requests, *rest = lines
    letters = ("A: ", "B: ") if len(requests) > 1 else ("",)
    return [*requests, *(a + b for line in rest for a, b in zip(letters, line, strict=True) if b)]


def rows(alarm: Alarm) -> Iterator[str]:
    """Yield the damaged row after each serial order and now, the broken read, and the remedy."""
    for place in dict.fromkeys((*alarm.places[:1], *alarm.counterparts[:1])):
        runs = {**alarm.references, "now": alarm.run}
        # The damaged columns come first, and then the others that the calls change.
        changed = (*alarm.places, *(e for run in runs.values() for e in run.change.facts))
        in_row = (each for each in changed if (each.table, each.row) == (place.table, place.row))
        own = (each.column for each in in_row if each.column)
        names = list(dict.fromkeys(own))[:_SHOWN_COLUMNS]
        yield excerpt(f"{place.table} where {place.row}" if place.row else place.table)
        previous = ""
        for caption, run in runs.items():
            row = excerpt(_row_after(run, place, names, alarm))
            yield f"  {caption + ':':<11}{'the same' if row == previous else row}"
            previous = row
    for reply in list(alarm.broken.values())[:1]:
        exchange = exchange_of(reply)
        yield f"from then on, {exchange.request} gets {shorten(exchange.response, _WIDTH)}"
    if discrepancy := alarm.discrepancy:
        field = ".".join(discrepancy.path) or "the value"
        yield excerpt(f"{field} in the response to {exchange_of(discrepancy.reply).request}")
        yield f"  in series: {excerpt(', '.join(in_order(discrepancy.in_series)))}"
        yield f"  now:       {excerpt(', '.join(in_order(discrepancy.now))) or 'none'}"
        yield from _lifetime(discrepancy.seconds_left)
    if isinstance(alarm.kind, Harm) and (alarm.kind is not Harm.STALE_READ or _has_cache(alarm)):
        yield f"usual remedy: {_remedy(alarm, alarm.kind)}"
    for name in dict.fromkeys(
        e.entry.call.name for e in alarm.run.writes if e.entry.is_writing_get
    ):
        yield f'if {name} only counts or logs its visits: allow {BOOKKEEPING} by {name} "REASON"'


def _has_cache(alarm: Alarm) -> bool:
    """Return whether planc has seen a read spare its queries, or use an entry in Redis."""
    discrepancy = alarm.discrepancy
    return discrepancy is not None and (
        discrepancy.read.is_cached or discrepancy.seconds_left is not None
    )


def _lifetime(seconds_left: float | None) -> Iterator[str]:
    if seconds_left == inf:
        yield "Redis keeps that response without an expiry"
    elif seconds_left is not None:
        yield f"Redis keeps that response for up to {seconds_left:,.0f} s more"


def _remedy(alarm: Alarm, harm: Harm) -> str:
    if alarm.trial.incident is not None:
        is_missing = harm in (Harm.PARTIAL_WRITE, Harm.LOST_JOB)
        if is_missing and alarm.trial.is_of_worker:
            return "keep a job in its queue until it is done, and deliver it again after a timeout"
        if harm is Harm.DOUBLE_WRITE and alarm.trial.is_of_worker:
            return "queue an interrupted job only once, and give its effect a unique key"
        is_of_job = alarm.culprit.late.tables.issuperset(alarm.tables)
        if is_missing and is_of_job and alarm.culprit.at_response.facts:
            return _REMEDIES[Harm.LOST_JOB]
        if harm in _INCIDENT_REMEDIES:
            return _INCIDENT_REMEDIES[harm]
    remedy = _REMEDIES[harm]
    if harm is Harm.LOST_UPDATE and _outlives_deletion(alarm):
        remedy = "add a foreign key, or read the record {lock} before the write"
    elif harm is Harm.LOST_JOB and len(alarm.run.writes) > 1:
        remedy = "send a request for each call, unless one batch serves them both"
    elif _has_lost_job(alarm):
        remedy = "hand the job to its worker only after the commit"
    elif harm is Harm.DUPLICATE and alarm.places[0].aspect is Aspect.CELL:
        remedy = _REMEDIES[Harm.BOTH_SUCCEED]
    is_sqlite = any(each.is_embedded for each in alarm.culprit.statements)
    return remedy.format(lock="after BEGIN IMMEDIATE" if is_sqlite else "with FOR UPDATE")


def _has_lost_job(alarm: Alarm) -> bool:
    if alarm.kind is not Harm.LOST_UPDATE:
        return alarm.trial.method is Method.SLOW_COMMIT and alarm.kind is Harm.PARTIAL_WRITE
    place, writes = alarm.places[0], [write.entry for write in alarm.run.writes]
    serial = [run.change for run in alarm.references.values()]
    return place.aspect is Aspect.SENT or place in abandoned(writes, alarm.run.change, serial)


def evidence(alarm: Alarm) -> list[str]:
    return [*_in_order(side_by_side(alarm, is_whole=False)), *rows(alarm)]


def target(alarm: Alarm) -> str:
    return target_text(alarm.culprit.call.name, alarm.tables)


def target_text(call: str, tables: Sequence[str]) -> str:
    """Return the words by which a line of the plan names a call, and the first of some tables."""
    table = f" in {json.dumps(tables[0], ensure_ascii=False)}" if tables else ""
    return f"by {call}{table}"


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
