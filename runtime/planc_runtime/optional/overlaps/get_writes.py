"""Finder of the `GET` requests that change a record, and so are writes.

A `GET` that changes a table is sent again. It remains a read only if it renews a time, counts its
views, adds a line to a log, fills a cache, stores the token of its form, or updates statistics.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from planc_runtime.interfaces.client import Reply
from planc_runtime.optional.overlaps.answers import is_page, is_served, is_throttled, values_in
from planc_runtime.optional.overlaps.changes import (
    Aspect,
    Change,
    Place,
    amount_at,
    change_between,
    parts_of,
    tables_at,
)
from planc_runtime.optional.overlaps.job_finder import Repeat, send_from_home
from planc_runtime.optional.overlaps.observer import Observer
from planc_runtime.optional.overlaps.sender import Sender
from planc_runtime.optional.overlaps.sql_traces import named_in, queried_in
from planc_runtime.optional.overlaps.stages import Entry, Stage

_VIEWS = 25
"""How often a count must be accepted. One that ends sooner is a quota, as of downloads."""


@dataclass(frozen=True, slots=True)
class GetWrites:
    observer: Observer
    sender: Sender
    entries: Collection[Entry]

    def _own_changes(self, read: Entry, change: Change) -> set[Place]:
        """Leave out sessions, statistics, and what most calls change, such as a rate limit."""
        relevance = self.observer.relevance
        ignored = relevance.bookkeeping.keyed_by_credential | self._statistics_of(read)
        return {
            place
            for place in relevance.with_bookkeeping(change)
            if place.table not in ignored and not self._is_general(place, read)
        }

    def _statistics_of(self, read: Entry) -> set[str]:
        """Return its tables that no call queries, and several writes change beside their records.

        SQLite shows no queries, so a table counts only if a statement names it.
        """
        tables = named_in(read.statements, read.change.tables)
        tables -= queried_in((e for entry in self.entries for e in entry.statements), tables)
        writes = [each for each in self.entries if not each.call.is_declared_read]
        return {
            table
            for table in tables
            if len({each.call.name for each in writes if {table} < each.change.tables}) > 1
        }

    def looks_like_write(self, read: Entry) -> bool:
        """Return whether its first response came with more than a new time or a count of one."""
        places = _data_among(self._own_changes(read, read.at_response), read.at_response)
        return not (read.opens_session or all(_adds_one(e, read.at_response) for e in places))

    async def mark(self, send_again: Repeat | None) -> None:
        """`send_again` is None if the tables cannot be restored, so that the first run decides."""
        for read in self.reads_with_changes():
            stage = await send_from_home(send_again, read) if send_again else None
            is_write = await self._is_write(read, stage) if stage else self.looks_like_write(read)
            read.is_writing_get, read.is_read = is_write, not is_write

    def reads_with_changes(self) -> Iterator[Entry]:
        reads = (each for each in self.entries if each.is_read and is_served(each.reply))
        return (each for each in reads if self._own_changes(each, each.change))

    def _is_general(self, place: Place, read: Entry) -> bool:
        others = [each for each in self.entries if each.call.name != read.call.name]
        gets = [each for each in others if each.call.is_declared_read]
        writes = [each for each in others if not each.call.is_declared_read]
        return _most_change(gets, place) and _most_change(writes, place)

    async def _is_write(self, read: Entry, stage: Stage) -> bool:
        """Judge a call that has just been sent from a restored state."""
        observer = self.observer
        after_first = await observer.read()
        first = change_between(stage.contents, after_first)
        # A timer or the job of an earlier call may have run during one of the attempts.
        in_order = parts_of(self._own_changes(read, read.change))
        places = {each for each in self._own_changes(read, first) if each.part in in_order}
        if not places:
            return False
        observer.clear()
        reply = await self.sender.send(stage.call_of(read))
        second = change_between(after_first, await observer.read())
        if _refuses(read, reply):
            return True
        if read.opens_session or not (data := _data_among(places, first)):
            return False
        if parts_of(data).isdisjoint(parts_of(second.facts)):
            return not self._fills_cache(read, reply, data, stage)
        if _only_stores_form_tokens(read, reply, data, second):
            return False
        is_count = all(_adds_one(each, first) and _adds_one(each, second) for each in data)
        if is_count or self._only_logs(read, reply, data, second):
            return await self._has_quota(read, stage)
        return True

    def _fills_cache(self, read: Entry, reply: Reply, data: set[Place], stage: Stage) -> bool:
        """Return whether the repetition gave the same data without querying its source again."""
        sources = queried_in(read.statements, stage.contents) - tables_at(data)
        is_spared = bool(sources - queried_in(self.observer.statements, sources))
        is_same = _has_same_data(read, reply) or is_page(reply)
        return len(tables_at(data)) == 1 and is_spared and is_same

    def _only_logs(self, read: Entry, reply: Reply, data: set[Place], second: Change) -> bool:
        """Return whether each request adds a text that no call queries and no response names."""
        tables, revealed = tables_at(data), values_in(reply) - values_in(read.reply)
        bookkeeping = self.observer.relevance.bookkeeping
        return (
            all(each.aspect in (Aspect.ADDED, Aspect.VALUES) for each in data)
            and all(bookkeeping.may_be_log(each, second.added.get(each, ())) for each in tables)
            and all(revealed.isdisjoint(second.new_ids.get(each, ())) for each in tables)
            and not any(queried_in(each.statements, tables) for each in self.entries)
        )

    async def _has_quota(self, read: Entry, stage: Stage) -> bool:
        for _ in range(_VIEWS - 1):
            if _refuses(read, await self.sender.send(stage.call_of(read))):
                return True
        return False


def _only_stores_form_tokens(read: Entry, reply: Reply, data: set[Place], second: Change) -> bool:
    """Return whether each request only adds rows with a new text for a hidden field of its page."""
    if not (is_page(reply) and all(each.aspect in (Aspect.ADDED, Aspect.VALUES) for each in data)):
        return False
    tokens = _hidden_values(reply) - _hidden_values(read.reply)
    return all(
        any(cell in tokens for row in second.added.get(table, ()) for cell in row.values())
        for table in tables_at(data)
    )


def _hidden_values(reply: Reply) -> set[str]:
    from planc_runtime.plan.html_elements import Document
    from planc_runtime.plan.html_selectors import values_at

    page = Document((reply.last_step or reply).fields.get("text") or "")
    return set(values_at(page, "input[type=hidden]::attr(value)"))


def _most_change(entries: Sequence[Entry], place: Place) -> bool:
    return sum(place.part in parts_of(each.change.facts) for each in entries) > len(entries) / 2


def _data_among(places: set[Place], change: Change) -> set[Place]:
    """Leave out the cells that have got the present time, such as that of the last visit."""
    return {e for e in places if not (e.row and (e.table, e.column) in change.stamped)}


def _adds_one(place: Place, change: Change) -> bool:
    return place.aspect is Aspect.CELL and amount_at(place, change.facts) == 1


def _refuses(read: Entry, reply: Reply) -> bool:
    """A rate limit refuses any request that comes too often, whatever that request stores."""
    is_accepted = read.acknowledgement.matches(reply) or _has_same_data(read, reply)
    return not (is_accepted or is_throttled(reply))


def _has_same_data(read: Entry, reply: Reply) -> bool:
    """The second response of a cache may have another flag, but it has the same data."""
    data = values_in(read.reply) - {"True", "False"}
    return is_served(reply) and bool(data) and data <= values_in(reply)
