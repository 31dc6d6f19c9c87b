"""Trials that find out how reads show an update or a deletion.

The stack may already be broken, so a check must not depend on having held here. Each trial changes
a record that was never read, which no cache has had a chance to keep.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any

from planc.scaffold.request_templates import (
    KEY,
    TYPED_KEY,
    Place,
    Request,
    filled,
    is_unique,
    leaves,
    part_at,
)
from planc.scaffold.stack_facts import Change, Operation, State
from planc.scaffold.survey.http_sender import Response
from planc.scaffold.survey.record_lists import Send, rows_of

_TOMBSTONE = re.compile(r"(?i)delet|remov|archiv|trash|cancel|discard|activ|abled|status|state")


@dataclass(frozen=True)
class ChangeTrials:
    write: Operation
    send: Send
    numbers: Iterator[int]
    create: Callable[[int], object]
    """Creates the record with a number, and returns its id."""
    doubts: list[str]

    def _read(self, key: object) -> Response:
        return self.send(self.write.read_back, key=key) if self.write.read_back else Response(0)

    def _row(self, number: int) -> Any:
        listing = self.write.listing
        rows = rows_of(listing, self.send(listing.read)) if listing else []
        return next((each for each in rows if str(number) in str(each)), None)

    def _unchanged(self) -> tuple[Any, Any]:
        """Return a new record as its own read shows it, and as the list does."""
        key = self.create(number := next(self.numbers))
        row = self._row(number)
        return self._read(key).json if self.write.is_keyed else row, row

    def deletion(self, request: Request) -> Change | None:
        live, live_row = self._unchanged()
        key = self.create(number := next(self.numbers))
        if not self.send(request, number, key).is_ok:
            return None
        after, row = self._read(key), self._row(number)
        is_hidden = not _tombstone(live_row, row)
        change = Change(request, is_read_back=is_hidden, is_listed=is_hidden)
        if self.write.is_keyed:
            # The read may crash the service, and a 401 would make the client log in again.
            change.is_read_back = after.status not in (0, 401, 502, 503, 504)
            if not after.is_ok:
                change.absent_status = after.status
            elif str(filled(self.write.marker, number)) in after.text:
                change.state = _tombstone(live, after.json)
                change.is_listed = not change.state or (live_row is not None and row is None)
        return change

    def update(self, request: Request, *, is_documented: bool) -> Change | None:
        """`is_documented` says that a description names the fields of the body."""
        live, live_row = self._unchanged()
        request = keeping_key(request, self.write)
        state = None
        if not request.is_unique:
            request, state = _with_new_state(request, live)
            if state is None or not self.write.is_keyed:
                return None
        key, new = self.create(old := next(self.numbers)), next(self.numbers)
        if not (response := self.send(request, new, key)).is_ok:
            return None
        moved = part_at(response.json, place) if (place := self.write.key_place) else None
        moves_key = str(new) in str(moved)
        after = self._read(moved if moves_key else key)

        def shows(each: Response) -> bool:
            return (
                part_at(each.json, state.place) == state.value if state else str(new) in each.text
            )

        sent = {at[-1] for at, value in leaves(request.json) if is_unique(value)}
        is_expected = names_record(request) and bool(state or sent & _names(live))
        is_listed = self._row(new) is not None
        if not (shows(after) or is_listed):
            if not is_expected or not after.is_ok:
                return None
            if not (shows(response) or is_documented):
                if str(old) not in response.text:
                    self.doubts.append(f"a read that shows the effect of {request.label}")
                return None
        fields = {
            at[-1] for at, value in leaves([after.json, response.json]) if str(new) in str(value)
        }
        # An update may also take a record out of the list, for example by archiving it.
        is_listed |= bool((fields or sent) & _names(live_row)) and self._row(old) is not None
        return Change(request, after.is_ok, is_listed, state, moves_key=moves_key)


def names_record(request: Request) -> bool:
    """Return whether a request goes to a record itself, and not to a path below it."""
    return request.path.partition("?")[0].rstrip("/").endswith(KEY)


def keeping_key(request: Request, write: Operation) -> Request:
    """Return a request whose body repeats the id of its record, instead of changing it."""
    if (
        request.method not in ("PUT", "PATCH")
        or type(body := part_at(request.json, (0,))) is not dict
    ):
        return request
    names = {"id", "key" if write.key_template else "id", *(write.key_place or ())[-1:]}
    return replace(request, json=[{k: TYPED_KEY if k in names else v for k, v in body.items()}])


def _names(record: Any) -> set[str | int]:
    return {place[-1] for place, _ in leaves(record) if place}


def _fields(record: Any) -> dict[Place, Any]:
    return {place: value for place, value in leaves(record) if 0 < len(place) < 4}


def _with_new_state(request: Request, live: Any) -> tuple[Request, State | None]:
    """Return a request with a constant body that changes a field of a new record."""
    body = part_at(request.json, (0,))
    for place, value in _fields(live).items() if isinstance(body, dict) else ():
        sent = body.get(place[-1])
        sent = not value if isinstance(sent, bool) else sent
        # A server may print a date or a decimal in its own way.
        is_plain = isinstance(sent, int) or (isinstance(sent, str) and sent.isidentifier())
        if is_plain and isinstance(value, type(sent) | int | None) and sent != value:
            return replace(request, json=[{**body, place[-1]: sent}]), State(place, sent)
    return request, None


def _tombstone(live: Any, deleted: Any) -> State | None:
    """Return the field by which a record that is still shown says that it was deleted."""
    before = _fields(live)
    for place, value in _fields(deleted).items():
        if _TOMBSTONE.search(str(place[-1])) and value not in (None, before.get(place)):
            if before.get(place) is None:
                return State(place, None)
            if value in (True, False) or str(value).isidentifier() or len(str(value)) < 3:
                return State(place, value)
    return None
