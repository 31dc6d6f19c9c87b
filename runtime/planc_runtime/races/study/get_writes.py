"""Finder of the `GET` requests that change a record, and so are writes.

Only an `allow bookkeeping` line keeps such a request a read. A client's session is no record.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from planc_runtime.plan.statements.overlaps import CallRule
from planc_runtime.races.record.answers import is_served
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.changes import Change, Place, parts_of
from planc_runtime.races.stack.observer import Observer
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.job_finder import Repeat, send_from_home
from planc_vocabulary.overlaps import BOOKKEEPING


@dataclass(frozen=True, slots=True)
class GetWrites:
    observer: Observer
    rules: Sequence[CallRule]
    on_unrepeated: Callable[[StudiedCall, set[Place]], None] = lambda *_: None
    """It gets the parts that have changed during the first attempt of a read, but not again."""

    def records_in(self, read: StudiedCall, change: Change) -> set[Place]:
        """Return the parts of a change that the plan does not allow a read to make."""
        own = (e for e in self.rules if (e.subject, e.call) == (BOOKKEEPING, read.call.name))
        allowed = {each.table for each in own}
        return {each for each in self._parts(change) if allowed.isdisjoint([None, each.table])}

    def _parts(self, change: Change) -> set[Place]:
        relevance = self.observer.relevance
        parts = parts_of(relevance.with_bookkeeping(change))
        return {each for each in parts if not relevance.bookkeeping.is_session(each)}

    async def mark(self, entries: Iterable[StudiedCall], send_again: Repeat | None) -> None:
        """`send_again` is None if the tables cannot be restored, so that the first run decides."""
        for read in entries:
            is_get = read.call.is_declared_read and is_served(read.reply)
            if not (is_get and self._parts(read.change)):
                continue
            if not (records := self.records_in(read, read.change)):
                read.keeps_books = not read.sent
            elif (
                send_again
                and not read.is_link
                and (stage := await send_from_home(send_again, read))
            ):
                # A timer or the job of an earlier call may have run during the first attempt.
                again = self._parts(change_between(stage.contents, await self.observer.read()))
                self.on_unrepeated(read, records - again)
                records &= again
            if records:
                read.is_writing_get, read.is_read = True, False
            elif read.keeps_books:
                read.is_link, read.is_read = False, True
