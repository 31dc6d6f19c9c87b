"""Search for the list that shows the records of a write, once a burst has filled its first page."""

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from planc.init.binding.nouns import path_noun
from planc.init.binding.offers import Page
from planc.init.binding.replay import Replayer, Visit
from planc.init.binding.steps import BoundRequests, Step, slots_of
from planc.init.learning.learned_load import Listing, Pages
from planc.init.recording.survey.request_templates import NUMBER, Place, leaves

MIN_LISTED = 110
"""More rows than the usual page has."""
_ENDS, _MAX_LISTS = 5, 4
_ROOM, _SHORT_PAGE = 8, 5
"""The most records that the start of a scenario adds to a list, and the shortest usual page."""
_PAGE_SIZES = ("limit", "size", "per_page", "page_size", "pageSize", "perPage", "take")
_MAX_PAGES, _PAGED_ROWS = 20, 300


def is_creation(bound: BoundRequests, write: Step) -> bool:
    """Return whether a write adds to a plain list, although its body may name another record."""
    if (subject := bound.subject(write)) is None:
        return True
    is_other = path_noun(write.path) != path_noun(bound.steps[subject].path)
    is_plain = write.method == "POST" and not any(slots_of(write.path))
    return is_plain and is_other and write.has_number


def find_listing(
    replayer: Replayer, write: Step, reads: Sequence[Step], numbers: Sequence[int], *, widens: bool
) -> Listing | None:
    """`numbers` are those of the write's acknowledged replays, in order."""
    noun = path_noun(write.path)
    ranked = sorted(reads, key=lambda each: (path_noun(each.path) != noun, len(each.path)))
    for read in (each for each in ranked[:_MAX_LISTS] if each.entry_point == write.entry_point):
        plain = replayer.read(replayer.session, read)
        # A list that is cached for ever has only the records from before its first read.
        if not any(str(each) in plain.text for each in replayer.sent[write.index]):
            continue
        places = [plain.text.find(str(each)) for each in reversed(numbers[-_ENDS:])]
        is_newest_first = places[0] >= 0 and places == sorted(places) and len(places) == _ENDS
        # Another list, such as a log of events, may show a record several times.
        is_own = path_noun(read.path) == noun
        column, row = _column(plain, replayer.sent[write.index]) if is_own else (None, "")
        listing = Listing(read, write.index, "", column, row, shows_latest=is_newest_first)
        listing = replace(listing, has_room=is_own and _has_room(plain, column, replayer.used))
        queries = list(_larger_pages(read)) if widens else [""]
        pages = {}
        for query in queries:
            pages[query] = replayer.read(replayer.session, read, query) if query else plain
            if len(numbers) >= MIN_LISTED and _spans(pages[query], numbers):
                shows_latest = is_newest_first or not query
                return replace(listing, query=query, is_whole=True, shows_latest=shows_latest)
        if widens and column is not None:
            query = max(pages, key=lambda each: len(_rows(pages[each], column)))
            size = len(_rows(pages[query], column))
            return replace(listing, query=query, pages=_pages(replayer, listing, query, size))
        if listing.is_probed:
            return listing
    return None


def listing_of_change(
    replayer: Replayer, created: Listing, write: Step, visits: Sequence[Visit], later: Sequence[int]
) -> Listing | None:
    """Return how the list of some records shows an update or a deletion of them.

    The list may be stale after a change, so this relies on the creations since: the last of
    `visits` has just been sent without a read in between, and `later` are the numbers of the
    records that were created after the others.
    """
    page = replayer.read(replayer.session, created.step, created.query)
    if write.has_number:
        own = [each.numbers[write.index] for each in visits]
        if not any(str(each) in page.text for each in own):
            return None
        column, row = _column(page, own) if created.column else (None, "")
        return replace(created, number_of=write.index, column=column, row=row)
    # A record that is beyond the page is absent whatever the change does.
    is_in_reach = created.shows_latest or any(str(each) in page.text for each in later)
    if page.is_ok and is_in_reach:
        subjects = (each.numbers[created.number_of] for each in visits)
        if not any(str(each) in page.text for each in subjects):
            return replace(created, is_removed=True)
    return None


def _has_room(page: Page, column: Place | None, numbers: Sequence[int]) -> bool:
    """Return whether the first page shows the first records of a fresh system."""
    # Hardly any page is shorter, so such a list is probably stale, and its check must stay.
    length = len(_rows(page, column)) if column is not None else _SHORT_PAGE
    is_short = length < _ROOM and length != _SHORT_PAGE
    return is_short or sum(str(each) in page.text for each in numbers) >= _ROOM


def _pages(replayer: Replayer, listing: Listing, query: str, size: int) -> Pages | None:
    """Return the way to read the further pages of a list, if they do not overlap."""
    count, column = min(-(-_PAGED_ROWS // max(size, 1)), _MAX_PAGES), listing.column or ()
    ways = (("page", 0, 1), ("page", 1, 1), ("offset", 0, size), ("skip", 0, size))
    if size and listing.step.method == "GET":
        for name, start, step in ways:
            values = range(start, start + count * step, step)
            queries = (
                f"{query}&{name}={e}".lstrip("&") for e in (*values, values[-1] + 100 * step)
            )
            pages = [replayer.read(replayer.session, listing.step, each) for each in queries]
            rows = [json.dumps(row) for each in pages for row in _rows(each, column)]
            # Pages that overlap, for lack of a stable order, would look like duplicates.
            if size < len(rows) == len(set(rows)) and all(
                e.is_ok or e.status == 404 for e in pages
            ):
                return Pages(name, values)
    return None


def _rows(page: Page, column: Place) -> list[object]:
    fields = leaves(page.json) if page.is_ok else ()
    return [value for at, value in fields if tuple(e for e in at if isinstance(e, str)) == column]


def _larger_pages(read: Step) -> Iterator[str]:
    yield ""
    if read.method == "GET":
        for size in (1000, 100):
            yield from (f"{name}={size}" for name in _PAGE_SIZES)


def _spans(page: Page, numbers: Sequence[int]) -> bool:
    """Return whether a list has most writes, from first to last. A hole is a loss, not a limit."""
    shown = [str(each) in page.text for each in numbers]
    return any(shown[:_ENDS]) and any(shown[-_ENDS:]) and 2 * sum(shown) >= len(shown)


def _column(page: Page, numbers: Sequence[int]) -> tuple[Place | None, str]:
    """Return the field of a JSON list that has the numbers, and its text."""
    rows: dict[Place, set[str]] = {}
    pattern = re.compile("|".join(map(str, numbers)))
    for place, value in leaves(page.json):
        row, count = pattern.subn(NUMBER, str(value))
        if count == sum(isinstance(key, int) for key in place) == 1:
            rows.setdefault(tuple(e for e in place if isinstance(e, str)), set()).add(row)
    # A slug or a link may have a part that cannot be predicted.
    found = [(column, min(each)) for column, each in rows.items() if len(each) == 1]
    return min(found, key=lambda each: (len(each[0]), len(each[1])), default=(None, ""))
