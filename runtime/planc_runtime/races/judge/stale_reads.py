"""The wait for a read that keeps its old answer after an overlap or an incident.

The lifetime of an entry in Redis is only an upper bound, because a service may keep its age in the
value. Unless the entry is certain to end in time, the judge therefore waits.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.case import LONGEST_REPAIR, USUAL_DELAY, Case
from planc_runtime.races.judge.discrepancies import Discrepancy, discrepancies
from planc_runtime.races.judge.views import Views
from planc_runtime.races.record.attempts import FilledCache
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.entries import StaleRead
from planc_runtime.races.record.needs import CacheUses, Judging, Wait
from planc_runtime.races.record.runs import Run
from planc_vocabulary.overlaps import Harm

_POLL_AFTER_OVERLAP, _POLL_AFTER_INCIDENT = 1.0, 0.5


class Lag(NamedTuple):
    discrepancy: Discrepancy
    has_ended: bool


def await_expiry(
    case: Case, run: Run, read: StudiedCall, is_stale: Callable[[], Judging[bool]]
) -> Judging[None]:
    """Learn once for each read whether the old answer that an overlap has left ends in time."""
    known, expires = case.known, case.results.waits.expires_after_overlap
    end = known.now + LONGEST_REPAIR
    while read not in expires:
        if (yield from _expires_within(run, read, end - known.now)) or not (yield from is_stale()):
            expires[read] = True
        elif known.now >= end:
            expires[read] = False
        else:
            yield from Wait(_POLL_AFTER_OVERLAP, is_for_repair=True)


def as_stale_read(alarm: Alarm, found: Discrepancy) -> Alarm:
    return replace(alarm, kind=Harm.STALE_READ, culprit=found.read, discrepancy=found)


def lag_after_incident(case: Case, alarm: Alarm, cache: FilledCache) -> Judging[Lag | None]:
    """Wait until the reads show the write, unless Redis ends the old answer in time."""
    known, waits, run = case.known, case.results.waits, alarm.run
    began, last = known.now, None
    old = {(each.read, each.path): each.now for each in discrepancies(cache.before, cache.usual)}
    while True:
        view = yield from Views(case).read(run, among=cache.before)
        stale = [
            each
            for each in discrepancies(view, cache.usual)
            if (value := (each.read, each.path)) in cache.changed and old.get(value) == each.now
            if each.read not in waits.expiring
        ]
        if not stale:
            break
        last = stale[0]
        if (waited := known.now - began) > USUAL_DELAY:
            precedent, left = StaleRead(last.read.position), LONGEST_REPAIR - waited
            expires = yield from _expires_within(run, last.read, left)
            if expires and all(each.read is last.read for each in stale):
                break
            if precedent in waits.precedents or left < 0:
                waits.precedents.add(precedent)
                return Lag((yield from with_lifetime(run, last)), has_ended=False)
            case.results.suspect(as_stale_read(alarm, last))
        yield from Wait(_POLL_AFTER_INCIDENT, is_for_repair=True)
    if last is None or known.now < began + USUAL_DELAY:
        return None
    waits.expiring.add(last.read)
    return Lag(last, has_ended=True)


def with_lifetime(run: Run, found: Discrepancy) -> Judging[Discrepancy]:
    """Add how long the present answer stays at most, if a single entry has it."""
    entries = yield from CacheUses(run, found.read)
    is_certain = len(entries) == 1 and entries[0].is_only_fetched
    return found._replace(seconds_left=entries[0].seconds_left if is_certain else None)


def _expires_within(run: Run, read: StudiedCall, seconds: float) -> Judging[bool]:
    """Return whether the present answer to a read is certain to end in time."""
    entries = yield from CacheUses(run, read)
    return bool(entries) and all(e.is_only_fetched and e.seconds_left <= seconds for e in entries)
