"""Test of whether a limit on the length of a list explains the writes that the list lacks.

A list with pages shows the same rows as one that has lost the others, so a fit is never a pass. It
only keeps a check from calling the rows lost. A page has a fixed size and a fixed order. Whatever
contradicts that is a loss, and so is a list that begins or ends exactly at a fault.
"""

from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate, pairwise
from math import inf
from typing import NamedTuple

from planc_runtime.history.verdict import Result, Verdict

_USUAL_SIZES = frozenset({5, 10, 12, 15, 16, 20, 24, 25, 30, 32, 40, 48, 60, 64, 128, 256, 512})
_USUAL_STEP = 50
"""An API that returns one of these sizes, or a multiple of the step, has probably cut its list."""
_FEW = 3
"""The number of writes that a service may store out of order, or lose at random in any pattern."""
_FIX = (
    "make the query return every row, as with a larger page size in its URL, or read each record "
    "by its id: expect every acknowledged CLIENT.CREATE by VALUE appears at least once in "
    "call CLIENT.GET(result) within 5s"
)


class Write(NamedTuple):
    """An acknowledged write that nothing may have removed."""

    invoked: float
    completed: float


class ListRead(NamedTuple):
    began: float
    ended: float
    rows: Sequence[Hashable]
    node: str = ""


@dataclass(frozen=True, slots=True)
class Page:
    """The finding that a list may be limited to `size` rows."""

    size: int
    objection: str = ""
    """Why that cannot explain all missing rows. It is empty if it can."""

    def applied_to(self, failure: Verdict, source: str) -> Verdict:
        """Return the verdict that replaces a failure for missing rows."""
        limit = f"{source} never returned more than {self.size:,} rows"
        if self.objection:
            note = f"{limit}; pages could hide some of the others, but {self.objection}"
            return replace(failure, evidence=[*failure.evidence, note])
        reason = f"{limit}, so the missing ones may be on further pages"
        return Verdict(Result.INCONCLUSIVE, reason, failure.wanted, [_FIX])


def find_page(
    writes: Mapping[Hashable, Write],
    reads: Sequence[ListRead],
    fault_times: Sequence[float],
    *,
    is_api: bool,
) -> Page | None:
    """Return the page that the last read may be, or None if nothing points to a limit.

    `reads` are in order of time, and `fault_times` has the starts and the ends of the faults.
    `is_api` says that the server chooses the rows. A query that the plan has written, as in SQL,
    counts as limited only if its result was seen to stop growing.
    """
    if not reads or (size := len(reads[-1].rows)) < 2 or any(len(e.rows) > size for e in reads):
        return None
    listing = _Listing(writes, reads, fault_times)
    if not listing.missing or listing.is_growing():
        return None
    if not (listing.has_plateau() or (is_api and listing.looks_limited())):
        return None
    return Page(size, listing.objection())


def is_usual_size(size: int) -> bool:
    return size in _USUAL_SIZES or (size > 0 and size % _USUAL_STEP == 0)


def _follows(later: Sequence[Write], earlier: Sequence[Write]) -> bool:
    """Return whether all of `later` may have taken effect after all of `earlier`."""
    first_end = min((each.completed for each in later), default=inf)
    return all(each.invoked <= first_end for each in earlier)


def _is_ascending(writes: Sequence[Write]) -> bool:
    begun = accumulate((each.invoked for each in writes), max)
    return all(time <= each.completed for time, each in zip(begun, writes, strict=True))


class _Listing:
    def __init__(
        self,
        writes: Mapping[Hashable, Write],
        reads: Sequence[ListRead],
        fault_times: Sequence[float],
    ) -> None:
        self._writes, self._reads, self._fault_times = writes, reads, fault_times
        self._last = last = reads[-1]
        self._size = len(last.rows)
        self._full = [each for each in reads if len(each.rows) == self._size]
        self._shown = [writes[row] for row in last.rows if row in writes]
        self._missing_rows = self._lacking(last)
        self.missing = [writes[row] for row in self._missing_rows]
        self._is_oldest = _follows(self.missing, self._shown)
        self._is_newest = _follows(self._shown, self.missing)

    def _lacking(self, read: ListRead) -> list[Hashable]:
        rows = set(read.rows)
        return [r for r, e in self._writes.items() if e.completed < read.began and r not in rows]

    # --- signs of a limit ---

    def is_growing(self) -> bool:
        """Return whether the list reached its length so late that a backlog explains it."""
        written = max(each.completed for each in (*self.missing, *self._shown))
        short = [e for e in self._reads if e.began > written and len(e.rows) < self._size]
        if not short:
            return False
        filled = min(each.began for each in self._full if each.began >= short[-1].began)
        return self._last.began - filled < filled - short[0].began

    def has_plateau(self) -> bool:
        """Return whether the list was seen to keep its length while writes were acknowledged."""
        since, until = self._full[0].ended, self._last.began
        return sum(since < e.invoked and e.completed < until for e in self._writes.values()) >= _FEW

    def looks_limited(self) -> bool:
        """Return whether the last read alone looks more like a page than like a loss."""
        size, count = self._size, len(self.missing)
        if not self._shown:
            # The page may be full of older data. As many rows as writes suggest a wrong id.
            return is_usual_size(size) and count != size
        if not (self._is_oldest or self._is_newest):
            return is_usual_size(size) and count >= _FEW
        # A fault that follows the last write often takes a tail of any length.
        is_tail = any(all(e.invoked < t for e in self.missing) for t in self._fault_times)
        if is_usual_size(size) and (count >= _FEW or not is_tail):
            return True
        return count >= max(_FEW + 2, size if is_tail else size // 2)

    # --- signs of a loss ---

    def objection(self) -> str:
        return self._vanished() or self._edge_at_fault() or self._gap()

    def _vanished(self) -> str:
        """Find rows that left the list for good, although no new row had displaced them."""
        last_seen = {row: at for at, read in enumerate(self._reads) for row in read.rows}
        # A replica that lags also goes back to older rows.
        is_single = len({each.node for each in self._reads}) == 1
        seen, missing = set[Hashable](), set(self._missing_rows)
        for at, (before, after) in enumerate(pairwise(self._reads)):
            rows = set(before.rows)
            seen |= rows
            gone = rows.difference(after.rows)
            if before.ended >= after.began or gone.isdisjoint(missing):
                continue
            if any(last_seen[row] > at for row in gone):
                continue
            if len(after.rows) < len(before.rows):
                return f"it shrank to {len(after.rows):,} rows at {after.ended:.3f} s"
            has_fault = any(before.began <= time <= after.ended for time in self._fault_times)
            if is_single and has_fault and any(e in seen and e not in rows for e in after.rows):
                return f"older rows replaced newer ones at {after.ended:.3f} s"
        return ""

    def _edge_at_fault(self) -> str:
        """Find a fault at which the list's run of consecutive writes begins or ends."""
        shown = self._shown
        if shown:
            for time in self._fault_times:
                before = [each for each in self.missing if each.completed < time]
                after = [each for each in self.missing if each.invoked > time]
                has_ended = all(each.invoked <= time for each in shown)
                if has_ended and len(after) >= _FEW and _follows(shown, before):
                    return f"it has no write after the fault at {time:.3f} s"
                has_begun = all(each.completed >= time for each in shown) and _follows(after, shown)
                if has_begun and before and not self._has_slid(time):
                    return f"it has no write from before the fault at {time:.3f} s"
        return ""

    def _has_slid(self, time: float) -> bool:
        """Return whether new rows had displaced the oldest ones before a time."""
        earlier = [each for each in self._full if each.ended < time]
        if not earlier or not (lacking := self._lacking(earlier[-1])):
            return False
        shown = [self._writes[row] for row in earlier[-1].rows if row in self._writes]
        return _follows(shown, [self._writes[row] for row in lacking])

    def _gap(self) -> str:
        """Find a missing write whose place in the list's own order is on the page."""
        if self._is_oldest or self._is_newest or self._is_sorted_by_value():
            return ""
        gap = "a missing write belongs between the rows that it returned"
        if not (_is_ascending(self._shown) or _is_ascending(self._shown[::-1])):
            # An order that planc cannot see would not hide just one stretch of time.
            start, end = min(e.completed for e in self.missing), max(self.missing).invoked
            is_stretch = not any(start < e.invoked and e.completed < end for e in self._shown)
            return gap if is_stretch and len(self.missing) >= _FEW else ""
        by_age = sorted(self._shown)
        seen = {row for read in self._reads for row in read.rows}
        # A service that stores in the background may swap the writes at the edge of a page.
        is_oldest = seen.isdisjoint(self._missing_rows) and _follows(self.missing, by_age[:-1])
        return "" if is_oldest or _follows(by_age[1:], self.missing) else gap

    def _is_sorted_by_value(self) -> bool:
        shown = [str(row) for row in self._last.rows]
        hidden = sorted(map(str, self._missing_rows))
        return (shown == sorted(shown) and shown[-1] < hidden[0]) or (
            shown == sorted(shown, reverse=True) and shown[-1] > hidden[-1]
        )
