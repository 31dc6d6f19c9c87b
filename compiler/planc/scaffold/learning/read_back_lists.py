"""Search for the list that shows the records of a write, after a burst has filled its first page."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from planc.scaffold.learning.lessons import Listing
from planc.scaffold.learning.nouns import path_noun
from planc.scaffold.learning.offers import Page
from planc.scaffold.learning.replay import Replayer
from planc.scaffold.learning.steps import Step
from planc.scaffold.request_templates import NUMBER, Place, leaves

MIN_LISTED = 110
"""More rows than the usual page has."""
_SIZES = ("limit", "size", "per_page", "page_size", "pageSize", "perPage", "take")
_ENDS, _MAX_LISTS = 5, 4


def find_listing(
    replayer: Replayer, write: Step, reads: Sequence[Step], numbers: Sequence[int], *, widens: bool
) -> Listing | None:
    """`numbers` are those of the write's acknowledged replays, in order."""
    noun = path_noun(write.path)
    ranked = sorted(reads, key=lambda each: (path_noun(each.path) != noun, len(each.path)))
    for read in (each for each in ranked[:_MAX_LISTS] if each.door == write.door):
        plain = replayer.read(replayer.session, read)
        if not any(str(each) in plain.text for each in numbers):
            continue
        places = [plain.text.find(str(each)) for each in reversed(numbers[-_ENDS:])]
        is_newest_first = places[0] >= 0 and places == sorted(places) and len(places) == _ENDS
        listing = Listing(read, write.index, shows_latest=is_newest_first)
        for query in _larger_pages(read) if widens and len(numbers) >= MIN_LISTED else ():
            if _spans(page := replayer.read(replayer.session, read, query), numbers):
                # Another list, such as a log of events, may show a record several times.
                column, row = _column(page, numbers) if path_noun(read.path) == noun else (None, "")
                shows_latest = is_newest_first or not query
                return Listing(read, write.index, query, column, row, True, shows_latest)
        if is_newest_first:
            return listing
    return None


def listing_of_change(
    replayer: Replayer, whole: Listing, write: Step, own: Sequence[int], subjects: Sequence[int]
) -> Listing | None:
    """Return how the whole list of some records shows an update or a deletion of them."""
    page = replayer.read(replayer.session, whole.step, whole.query)
    whole = replace(whole, shows_latest=False)
    if own and all(str(each) in page.text for each in own):
        column, row = _column(page, own) if whole.column else (None, "")
        return replace(whole, number_of=write.index, column=column, row=row)
    if page.is_ok and not own and not any(str(each) in page.text for each in subjects):
        return replace(whole, is_removed=True)
    return None


def _larger_pages(read: Step) -> Iterator[str]:
    yield ""
    for size in (1000, 100) if read.method == "GET" else ():
        yield from (f"{name}={size}" for name in _SIZES)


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
