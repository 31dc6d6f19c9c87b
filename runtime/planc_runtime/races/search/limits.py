"""The search for the state in which a write works exactly once more, as with the last item."""

from decimal import Decimal
from math import ceil
from typing import NamedTuple

from planc_runtime.races.record.answers import is_broken, is_throttled
from planc_runtime.races.record.calls import Start, StudiedCall, Write, tables_of
from planc_runtime.races.record.changes import Aspect, Change, Facts, Place
from planc_runtime.races.record.entries import Omissions
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.races.stack.stages import StagedRun
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.expected_commits import await_jobs
from planc_runtime.races.study.serial_runs import Runner

_BLIND_STEPS, _FEW_BLIND_STEPS = 26, 11
"""The repetitions if the tables do not tell where the limit is. They reach a quota of 25 or 10."""
_MAX_STEPS = 300
_STEPS_PAST_LIMIT = 8
"""A value that comes back in these calls is chosen in turn or at random, and shows no limit."""
_PROBES = (True, True, False, False, True, False)
"""Whether each probe of a refusal should work. A limiter's clock follows no such uneven rhythm."""


async def last_accepting_start(
    runner: Runner, entry: StudiedCall, omissions: Omissions, *, is_thorough: bool
) -> Start | None:
    """Repeat a write until it is refused. Return None unless it has worked at least twice."""
    session, observer = runner.session, runner.observer
    if not _may_check_limit(entry):
        return None
    falling = _falling(entry.change, entry)
    may_have_limit = _may_use_up(observer.relevance.of(entry.change))
    if not observer.databases.is_disposable:
        # The repetitions would use up a stock that is not planc's own.
        if may_have_limit:
            omissions.unreached_limits[entry.call.name] = (
                "planc uses nothing up in your own database"
            )
        return None
    start = entry.start
    contents = (stage := await session.stage(start)).contents
    reachable = (steps for steps in falling.values() if steps <= _MAX_STEPS)
    blind = _BLIND_STEPS if is_thorough or _counts_own_rows(entry) else _FEW_BLIND_STEPS
    for done in range(max([blind, *reachable])):
        observer.clear()
        sent = observer.effects.count()
        reply = await session.repeat_write(stage, entry)
        if is_throttled(reply) or is_broken(reply):
            stage.start = start._replace(repeated=(entry,) * done)
            await observer.drain(entry.late.seconds)
            refused = await runner.conclude(stage, [Write(entry)], [reply])
            await runner.check_in_series(refused)
            if await is_stored_refusal(runner, start, refused, Write(entry)):
                return _before_last(start, entry, done)
            if may_have_limit:
                omissions.unreached_limits[entry.call.name] = "a rate limit or an error came first"
            return None
        before, contents = contents, await observer.read()
        if contents == before and entry.late.places:
            job = await await_jobs(session.ledger, [entry.late], before, sent, entry.late.limit)
            contents = job.contents
        change = change_between(before, contents)
        facts = observer.relevance.of(change)
        if not (entry.acknowledgement.matches(reply) and facts):
            return _before_last(start, entry, done)
        falling = _falling(change, entry)
        if not _may_use_up(facts):
            return None
    await observer.drain(entry.late.seconds)
    stage.start = start._replace(repeated=(entry,) * done)
    walk = await runner.conclude(stage, [Write(entry)], [reply])
    await runner.check_in_series(walk)
    if limit := await _before_other_rows(runner, start, entry, walk.change, done + 1):
        return limit
    omissions.without_limit.update(dict.fromkeys(falling, entry.call.name))
    if blind == _FEW_BLIND_STEPS:
        omissions.higher_limits += 1
    if not falling:
        omissions.unreached_limits[entry.call.name] = f"{done + 1} calls reached none"
    return None


async def _before_other_rows(
    runner: Runner, start: Start, entry: StudiedCall, walk: Change, calls: int
) -> Start | None:
    """Find a limit that no response shows, after which a booking is waitlisted or gets no room."""
    for table in sorted(tables_of(entry) & entry.change.added.keys()):
        for column, value in entry.change.added[table][0].items():
            values = [row.get(column) for row in walk.added.get(table, ())]
            if len(set(values)) > 2 or not 1 < values.count(value) < calls:
                continue
            first_rows = _Rows(table, column, value)
            if limit := await _before_last_of(
                runner, start, entry, first_rows, values.count(value)
            ):
                return limit
    return None


class _Rows(NamedTuple):
    table: str
    column: str
    value: object

    def added_by(self, run: Run) -> int:
        rows = run.change.added.get(self.table, ())
        return sum(row.get(self.column) == self.value for row in rows)


async def _before_last_of(
    runner: Runner, start: Start, entry: StudiedCall, rows: _Rows, most: int
) -> Start | None:
    """The jobs of the repetitions may have overlapped, so that `most` exceeds the limit."""
    for accepted in range(most, 1, -1):
        limit = start._replace(repeated=(entry,) * (accepted - 1))
        run = await runner.alone(limit, Write(entry))
        if count := rows.added_by(run):
            for _ in range(_STEPS_PAST_LIMIT):
                run = await runner.extended(run, Write(entry))
                if rows.added_by(run) > count:
                    return None
            return limit
    return None


async def is_stored_refusal(
    runner: Runner, start: Start, refusing: StagedRun, write: Write
) -> bool:
    """Return whether the tables decide that a write works at a start, but not after a run.

    A status cannot tell: a quota may answer 429 like a rate limit, and a constraint 500.
    """
    if start.is_fresh:
        return False
    for should_work in _PROBES:
        if should_work:
            probe = await runner.alone(start, write)
        else:
            await runner.session.return_to(refusing.end)
            probe = await runner.extended(refusing, write)
        if runner.known.outcome(probe).acknowledged[-1] != should_work:
            return False
    return True


def _before_last(start: Start, entry: StudiedCall, accepted: int) -> Start | None:
    return start._replace(repeated=(entry,) * (accepted - 1)) if accepted > 1 else None


def _may_check_limit(entry: StudiedCall) -> bool:
    """A write that reads nothing of what it changes has no check that another could overtake."""
    queries = (each for each in entry.trace if not each.changes or mentions(each, ["select"]))
    return not entry.trace or any(mentions(each, entry.change.tables) for each in queries)


def _counts_own_rows(entry: StudiedCall) -> bool:
    sums = (each for each in entry.trace if each.sql and mentions(each, ["count", "sum"]))
    return any(mentions(each, entry.change.added) for each in sums)


def _may_use_up(facts: Facts) -> bool:
    """An edit uses nothing up."""
    return any(e.aspect is not Aspect.CELL or isinstance(facts[e], Decimal) for e in facts)


def _falling(change: Change, entry: StudiedCall) -> dict[Place, int]:
    """Return the numbers that a write lowers, each with the calls that take it below zero."""
    columns = {(place.table, place.column) for place in entry.places}
    return {
        place: ceil(change.value_at(place) / -fact) + 2
        for place, fact in change.facts.items()
        if isinstance(fact, Decimal) and fact < 0 and (place.table, place.column) in columns
    }
