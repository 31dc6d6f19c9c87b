"""Search for the list that shows the records of a write, and for a way to read all of it."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from planc.scaffold.request_templates import KEY, NUMBER, Place, Request, leaves, part_at
from planc.scaffold.stack_facts import Listing
from planc.scaffold.survey.http_sender import Response

Send = Callable[..., Response]
_SIZES = ("limit", "size", "per_page", "page_size", "pageSize", "perPage", "take")
_MAX_PAGES, _PAGED_ROWS = 20, 300
_ENDS, _SHORT_PAGE = 5, 5
_ROOM = 8
"""The most records that the checks at the start of a scenario add to a list."""


def listing_in(
    read: Request, fresh: Response, response: Response, numbers: Sequence[int]
) -> Listing | None:
    """Return the list of a response in which a field shows the numbers of some writes."""
    templates: dict[tuple[Place, Place], set[str]] = {}
    pattern = re.compile("|".join(map(str, numbers)))
    for place, value in leaves(response.json):
        indexes = [at for at, key in enumerate(place) if isinstance(key, int)]
        template, count = pattern.subn(NUMBER, str(value))
        if len(indexes) == count == 1:
            column = place[: indexes[0]], place[indexes[0] + 1 :]
            templates.setdefault(column, set()).add(template if type(value) is str else NUMBER)
    # A slug or a link may have a part that cannot be predicted.
    found = [
        Listing(read, *column, min(each)) for column, each in templates.items() if len(each) == 1
    ]
    # A plan cannot select a field that one of the initial rows lacks.
    found = [e for e in found if all(e.field in dict(leaves(row)) for row in rows_of(e, fresh))]
    return min(found, key=lambda each: (len(each.rows), len(each.template)), default=None)


def rows_of(listing: Listing, response: Response) -> list[Any]:
    rows = part_at(response.json, listing.rows)
    return rows if isinstance(rows, list) else []


def row_count(value: Any) -> int | None:
    """Return the length of the longest list in an envelope, or None if it has no list."""
    if isinstance(value, dict):
        return max((n for n in map(row_count, value.values()) if n is not None), default=None)
    return len(value) if isinstance(value, list) else None


def larger_pages(read: Request) -> Iterator[Request]:
    """Yield a read, and then the usual ways to ask it for more rows."""
    yield read
    for size in (1000, 100, 50) if read.method == "GET" else ():
        yield from (_with(read, name, str(size)) for name in _SIZES)


def spans(response: Response, numbers: Sequence[int]) -> bool:
    """Return whether a list has most writes, from first to last. A hole is a loss, not a limit."""
    shown = [str(each) in response.text for each in numbers]
    return any(shown[:_ENDS]) and any(shown[-_ENDS:]) and 2 * sum(shown) >= len(shown)


def measure_pages(listing: Listing, send: Send, numbers: Sequence[int], initial: int) -> None:
    """Complete a listing after many writes. `initial` is its length in a fresh stack."""
    plain = send(listing.read)
    if spans(plain, numbers):
        # After only a few writes, a first page may look like the whole list.
        listing.shows_latest = listing.is_whole
    else:
        listing.shows_latest = all(str(each) in plain.text for each in numbers[-3:])
    length = len(rows_of(listing, plain))
    # Hardly any page is this short, so the list is probably stale, and its check must stay.
    listing.has_room = length - initial >= _ROOM or (length < _ROOM and length != _SHORT_PAGE)
    if listing.is_whole:
        return
    forms = [(rows_of(listing, send(each)), each) for each in larger_pages(listing.read)]
    first, listing.widest = max(forms, key=lambda each: len(each[0]))
    size = len(first) or 1
    count = min(-(-_PAGED_ROWS // size), _MAX_PAGES)
    for name, start, step in (
        ("page", 0, 1),
        ("page", 1, 1),
        ("offset", 0, size),
        ("skip", 0, size),
    ):
        paged, pages = _with(listing.widest, name, KEY), range(start, start + count * step, step)
        responses = [send(paged, key=each) for each in (*pages, pages[-1] + 100 * step)]
        rows = [json.dumps(row) for each in responses for row in rows_of(listing, each)]
        # Pages that overlap, for lack of a stable order, would look like duplicates.
        is_disjoint = size < len(rows) == len(set(rows))
        if is_disjoint and all(each.is_ok or each.status == 404 for each in responses):
            listing.widest, listing.pages = paged, pages
            return


def _with(read: Request, name: str, value: str) -> Request:
    path, _, query = read.path.partition("?")
    others = [each for each in query.split("&") if each and each.partition("=")[0] != name]
    return replace(read, path=f"{path}?{'&'.join([*others, f'{name}={value}'])}")
