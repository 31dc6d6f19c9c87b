"""The reads that change a table, but only keep books, as by counting their views.

A run tests any other such `GET` as a write, so the plan has a line for each of these.
"""

import re

from planc.init.binding.offers import Page
from planc.init.recorded_plan.player import Moment, Player
from planc.init.recorded_plan.replayed_recording import Purpose, ReplayedRecording, ReplayedRequest
lazy from planc_runtime.races.judge.bookkeeping import accompanies_all

_REPETITIONS = 5
"""A count that is refused within these is a quota. More requests could set off a rate limit."""


def observe_bookkeeping(
    player: Player, read: ReplayedRequest, before: Moment
) -> frozenset[str] | None:
    """Repeat a read that has just been sent from a moment; see `ReplayedRequest.bookkeeping`."""
    tables = player.bookkeeping_since(before)
    for _ in range(_REPETITIONS - 1):
        if player.send(read):
            return None
    moment, earlier = player.now(), _values(player.page_of(read))
    if player.send(read):
        return None
    again = player.effect_since(moment)
    # A row that is added only once is a record, and so is a number that the response hands out.
    tables -= {touch.table for touch in read.effect - again if touch.adds_rows}
    harmless = player.bookkeeping_since(moment, _values(player.page_of(read)) - earlier)
    return frozenset(tables - ({touch.table for touch in again} - harmless))


def _values(page: Page) -> set[str]:
    """An HTML page may show its count of views, and has the new token of its form."""
    is_html = page.json is None and "<" in page.text
    return set() if is_html else set(re.findall(r"[\w-]+", page.text))


def changed_tables(replayed: ReplayedRecording, request: ReplayedRequest) -> set[str]:
    return {touch.table for touch in request.effect}.difference(replayed.stores.session_tables)


def only_keeps_books(replayed: ReplayedRecording, read: ReplayedRequest) -> bool:
    if read.bookkeeping is None:
        return False
    writes = [changed_tables(replayed, e) for e in replayed.writes if e.purpose is Purpose.WRITE]
    others = changed_tables(replayed, read) - read.bookkeeping
    return all(accompanies_all(table, list(filter(None, writes))) for table in others)
