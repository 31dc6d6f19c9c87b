"""The reads that change tables. Many count their views or fill a cache, but some are writes."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from planc_runtime.interfaces.client import Reply
from planc_runtime.optional.overlaps.answers import is_served, values_in
from planc_runtime.optional.overlaps.changes import (
    Place,
    change_between,
    is_amount,
    parts_of,
    tables_at,
)
from planc_runtime.optional.overlaps.job_finder import renews_time, send_from_home
from planc_runtime.optional.overlaps.runs import Runner
from planc_runtime.optional.overlaps.stages import Entry


class WritingRead(NamedTuple):
    entry: Entry
    tables: frozenset[str]
    is_write: bool
    """Whether it changes an amount or works only once, as the redemption of a voucher does."""


async def writing_reads(runner: Runner) -> list[WritingRead]:
    found = []
    for read in runner.session.reads:
        if read.is_read and (places := set(_own_changes(runner, read))):
            found.append(
                WritingRead(read, tables_at(places), await _is_write(runner, read, places))
            )
    return found


async def _is_write(runner: Runner, read: Entry, places: set[Place]) -> bool:
    amounts = {place for place in places if is_amount(place, read.change.facts)}
    if not runner.session.may_restore:
        return bool(amounts)
    if (stage := await send_from_home(runner.session.send_again, read)) is None:
        return True
    # A timer or the job of an earlier call may have run during the first attempt.
    again = parts_of(change_between(stage.contents, await runner.observer.read()).facts)
    if again & parts_of(amounts):
        return True
    return bool(again & parts_of(places)) and _refuses(
        read, await runner.sender.send(stage.call_of(read))
    )


def _refuses(read: Entry, repetition: Reply) -> bool:
    """The second response of a cache may have another flag, but it has the same data."""
    data = values_in(read.reply) - {"True", "False"}
    has_same_data = is_served(repetition) and bool(data) and data <= values_in(repetition)
    return not (read.acknowledgement.matches(repetition) or has_same_data)


def _own_changes(runner: Runner, read: Entry) -> Iterator[Place]:
    """Leave out sessions, times, and what most reads change, such as the rest of a rate limit."""
    relevance = runner.observer.relevance
    others = [each for each in runner.session.reads if each.call.name != read.call.name]
    for place in relevance.with_bookkeeping(read.change):
        is_session = place.table in relevance.bookkeeping.keyed_by_credential
        sharers = sum(place.part in parts_of(each.change.facts) for each in others)
        is_general = sharers > len(others) / 2
        if not (is_session or is_general or renews_time(place, read.change)):
            yield place
