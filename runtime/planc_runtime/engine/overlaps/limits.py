"""The search for the state in which a write works exactly once more, as with the last item."""

from __future__ import annotations

from decimal import Decimal
from math import ceil

from planc_runtime.engine.overlaps.answers import is_broken, is_throttled
from planc_runtime.engine.overlaps.changes import Aspect, Change, Place, change_between
from planc_runtime.engine.overlaps.runs import Runner
from planc_runtime.engine.overlaps.stages import Entry, Start, Write
from planc_runtime.engine.overlaps.trials import Tally

_BLIND_STEPS = 26
"""The repetitions if the tables do not tell where the limit is. They reach a quota of 25."""
_MAX_STEPS = 300


async def last_accepting_start(runner: Runner, entry: Entry, tally: Tally) -> Start | None:
    """Repeat a write until it is refused. Return None unless it has worked at least twice."""
    session, observer = runner.session, runner.observer
    falling = _falling(entry.change, entry)
    if not observer.databases.is_disposable:
        # The repetitions would use up a stock that is not planc's own.
        tally.without_limit.update(dict.fromkeys(falling, entry))
        return None
    start = Start(entry.home, entry.needs_fresh_records)
    contents = (stage := await session.stage(start)).contents
    reachable = (steps for steps in falling.values() if steps <= _MAX_STEPS)
    for done in range(max([_BLIND_STEPS, *reachable])):
        reply = await session.repeat_write(stage, entry)
        if is_throttled(reply) or is_broken(reply):
            break
        before, contents = contents, await observer.read()
        if contents == before:
            contents, _ = await observer.settle(contents, 0.0, entry.late.with_margin())
        change = change_between(before, contents)
        facts = observer.relevance.of(change)
        if not (entry.acknowledgement.matches(reply) and facts):
            return start._replace(repeated=(entry,) * (done - 1)) if done > 1 else None
        falling = _falling(change, entry)
        if not any(e.aspect is not Aspect.CELL or isinstance(facts[e], Decimal) for e in facts):
            return None  # An edit uses nothing up.
    await observer.drain(entry.late.seconds)
    stage.start = start._replace(repeated=(entry,) * done)
    await runner.check_in_series(await runner.conclude(stage, [Write(entry)], [reply]))
    tally.without_limit.update(dict.fromkeys(falling, entry))
    return None


def _falling(change: Change, entry: Entry) -> dict[Place, int]:
    """Return the numbers that a write lowers, each with the calls that take it below zero."""
    columns = {(place.table, place.column) for place in entry.places}
    return {
        place: ceil(change.value_at(place) / -fact) + 2
        for place, fact in change.facts.items()
        if isinstance(fact, Decimal) and fact < 0 and (place.table, place.column) in columns
    }
