"""The words for an alarm: its headline, and the lines of its evidence."""

import json
from collections.abc import Iterator, Sequence
from math import inf

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.history.operation_kinds import STOPPED_AT
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.values.excerpts import excerpt
from planc_runtime.races.explain.damaged_rows import changed_by_one, damaged_rows, worst_first
from planc_runtime.races.explain.remedies import has_lost_job, outlives_deletion, remedy_for
from planc_runtime.races.explain.statement_order import in_one_column
from planc_runtime.races.judge.alarms import Advisory, Alarm, Excuse
from planc_runtime.races.judge.case import LONGEST_REPAIR
from planc_runtime.races.record.answers import in_order
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.flow_requests import requests_of
from planc_runtime.races.record.runs import Violation
from planc_runtime.races.record.trials import Method
from planc_vocabulary.overlaps import ADVISORY, BOOKKEEPING, Harm, Incident
from planc_vocabulary.phrases import first_few, plural, shorten

_WIDTH = 74
"""What a terminal of 80 columns leaves for evidence."""
_SHOWN_TABLES = 4


def headline(alarm: Alarm) -> str:
    return f"{_occasion(alarm)}, {_consequence(alarm)}"


def suspicion_text(alarm: Alarm, is_withdrawn: bool) -> str:
    if is_withdrawn:
        return f"not confirmed: what was suspected {_occasion(alarm)}"
    seen = headline(alarm)
    if alarm.kind is Harm.STALE_READ and alarm.discrepancy:
        seen = f"{_occasion(alarm)}, {alarm.discrepancy.read.call.name} returns the old data"
    return f"suspected: {seen}; planc now checks whether that lasts and recurs"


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
    if alarm.has_one_key:
        return f"when {name} is sent twice in a row with one idempotency key"
    if alarm.is_undisturbed:
        return f"when {name} is at most delayed"
    if (fault := alarm.trial.incident) is not None:
        if alarm.trial.is_crowded:
            return f"when many calls of {alarm.calls[0]} wait together during `{fault.text}`"
        if alarm.trial.has_whole_session:
            return f"when the calls of the block are sent many times during `{fault.text}`"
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
        if has_lost_job(alarm):
            return f"when the job of {name} runs before a slow commit"
        return f"when a commit of {name} is slow"
    other = next((each for each in alarm.calls if each != name), None)
    calls = f"{name} overlaps {other}" if other else f"two calls of {name} overlap"
    if repeated := alarm.run.start.repeated:
        calls += f" after {plural(len(repeated), 'call')} of {repeated[0].call.name}"
    is_aimed = alarm.held or alarm.trial.locked_table
    return f"when {calls}" if is_aimed else f"when {calls} (without a hold)"


def _consequence(alarm: Alarm) -> str:
    place = _worst_place(alarm) if alarm.places else _wrong_response(alarm)
    read = alarm.discrepancy.read.call.name if alarm.discrepancy else ""
    if isinstance(kind := alarm.kind, Violation):
        return f"the invariant is false: {kind.measured}"
    match kind:
        case Harm.LOST_UPDATE if alarm.places[0].aspect is Aspect.SENT:
            return f"both succeed, but a request to {place} is missing"
        case Harm.DOUBLE_EFFECT if alarm.has_several_keys:
            return f"{place} gets its request twice, and the idempotency keys differ"
        case Harm.DOUBLE_WRITE if alarm.has_one_key:
            return f"the key is ignored: both calls change {place}"
        case Harm.DOUBLE_EFFECT:
            return f"{place} gets more requests than in series"
        case Harm.BOTH_SUCCEED:
            return f"both succeed and change {place}, although in series {_second_in_series(alarm)}"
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
            tables = first_few(changed_by_one(alarm) or alarm.tables, _SHOWN_TABLES)
            return "both succeed, but only one is stored" + (tables and f" in {tables}")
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
        case Harm.LOST_UPDATE if outlives_deletion(alarm):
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


def _second_in_series(alarm: Alarm) -> str:
    stops = len(_stops_in_series(alarm))
    if not stops:
        return "the second is refused"
    refusal = "is refused or " if stops < len(alarm.references) else ""
    return f"the second {refusal}stops before it sends its write"


def _stops_in_series(alarm: Alarm) -> list[Reply]:
    """Return the replies of flows that have sent their write only in the overlap.

    The service has refused nothing then, as when a page no longer has the form.
    """
    return [
        serial
        for run in alarm.references.values()
        for now, serial in zip(alarm.run.replies, run.replies, strict=True)
        if requests_of(now) and not requests_of(serial)
    ]


def _worst_place(alarm: Alarm) -> str:
    """If several columns of a new row follow one serial order, none of them is the wrong one."""
    worst, *others = worst_first(alarm)
    is_in_new_row = worst.aspect is Aspect.VALUES and any(e.part == worst.part for e in others)
    return _name_of(worst.part if alarm.counterparts and is_in_new_row else worst)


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
        stored = f"it stores {first_few(_stored_rows(alarm), _SHOWN_TABLES)}"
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


def evidence(alarm: Alarm) -> list[str]:
    return [*in_one_column(alarm), *rows(alarm)]


def rows(alarm: Alarm) -> Iterator[str]:
    """Yield the most damaged row after each serial order and now, and then the other evidence."""
    for damaged in damaged_rows(alarm, most=1):
        yield from damaged.lines()
    yield from other_evidence(alarm)


def other_evidence(alarm: Alarm) -> Iterator[str]:
    """Yield what the reads have returned, and the remedy."""
    for write, reply in zip(alarm.run.writes, alarm.run.replies, strict=True):
        if (reply.extra or {}).get(STOPPED_AT) == 0:
            yield f"{write.entry.call.name} has stopped at this request, which is its first"
    if alarm.kind is Harm.BOTH_SUCCEED:
        for error in dict.fromkeys(e.error for e in _stops_in_series(alarm) if e.error):
            yield excerpt(f"in series, the second stops with: {error}")
    for reply in list(alarm.broken.values())[:1]:
        exchange = exchange_of(reply)
        yield f"from then on, {exchange.request} gets {shorten(exchange.response, _WIDTH)}"
    if discrepancy := alarm.discrepancy:
        field = ".".join(discrepancy.path) or "the value"
        yield excerpt(f"{field} in the response to {exchange_of(discrepancy.reply).request}")
        yield f"  in series: {excerpt(', '.join(in_order(discrepancy.in_series)))}"
        yield f"  now:       {excerpt(', '.join(in_order(discrepancy.now))) or 'none'}"
        yield from _lifetime(discrepancy.seconds_left)
    if remedy := remedy_for(alarm):
        yield f"usual remedy: {remedy}"
    for name in dict.fromkeys(
        e.entry.call.name for e in alarm.run.writes if e.entry.is_writing_get
    ):
        yield f'if {name} only counts or logs its visits: allow {BOOKKEEPING} by {name} "REASON"'


def _lifetime(seconds_left: float | None) -> Iterator[str]:
    if seconds_left == inf:
        yield "Redis keeps that response without an expiry"
    elif seconds_left is not None:
        yield f"Redis keeps that response for up to {seconds_left:,.0f} s more"


def target(alarm: Alarm) -> str:
    return target_text(alarm.culprit.call.name, [each.table for each in worst_first(alarm)])


def target_text(call: str, tables: Sequence[str]) -> str:
    """Return the words by which a line of the plan names a call, and the first of some tables."""
    table = f" in {json.dumps(tables[0], ensure_ascii=False)}" if tables else ""
    return f"by {call}{table}"
