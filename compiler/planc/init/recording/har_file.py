"""Recordings from HAR files. Reading one opens no connection."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from planc.errors import UsageError
from planc.init.recording.entry_points import EntryPointFinder
from planc.init.recording.exchanges import (
    Answer,
    EntryPoint,
    Exchange,
    Recording,
    SentRequest,
    header,
)
from planc.init.recording.har_archive import EXPORT_AGAIN, open_har
from planc.init.recording.har_entries import BadEntry, HarEntry, read_entry
from planc.init.recording.traffic_filter import (
    Captured,
    LeftOut,
    Origin,
    TrafficFilter,
    exchange_of,
    reason_to_leave_out,
)
from planc_formats.compose.stack import Stack
from planc_vocabulary.phrases import first_few

_CHROME = "WebInspector"
_NAMED_HOSTS = 3
_Timed = tuple[datetime | None, Exchange]


def read_har(paths: Sequence[Path], stack: Stack) -> Recording:
    """Return the requests to the application in some files, by their time. Raises UsageError."""
    finder, notes = EntryPointFinder(stack), list[str]()
    paths = list({path.absolute(): path for path in paths}.values())
    found = [*_read_file(path, finder, notes) for path in paths]
    if all(started for started, _ in found):
        found.sort(key=lambda each: each[0] or datetime.min)
    made_at = (found[0][0] or datetime.now(UTC)).astimezone(UTC)
    return Recording([exchange for _, exchange in found], notes, made_at)


def _read_file(path: Path, finder: EntryPointFinder, notes: list[str]) -> list[_Timed]:
    creator, entries = _entries(path)
    placed = [_placed(each.seen, finder) for each in entries]
    useful = [each for each in placed if reason_to_leave_out(each[0]) in (None, LeftOut.NO_BODY)]
    assumed = finder.assumed(
        [seen for seen, entry_point in useful if not entry_point],
        [seen for seen, entry_point in useful if entry_point],
    )
    hosts = {seen.origin: entry_point.host for seen, entry_point in placed if entry_point}
    hosts |= {origin: entry_point.host for origin, entry_point in assumed.items()}
    uploads = 0
    selection, others, found = TrafficFilter(), Counter[Origin](), list[_Timed]()
    for entry, (seen, known) in zip(entries, placed, strict=True):
        if (entry_point := known or assumed.get(seen.origin)) is None:
            others[seen.origin] += 1 + len(entries) * seen.is_write
        elif selection.keeps(seen):
            found.append((entry.started, exchange_of(seen, entry_point, hosts)))
            uploads += _lacks_file(seen.request)
    if not found:
        raise UsageError(
            "; ".join([f"`{path}` has no request to replay", *selection.notes("it")]),
            "start the recording before you use the application, and keep the bodies in it",
        )
    notes += (
        f"the requests to {origin} in {path.name} go to port {entry_point.port} "
        f"of {entry_point.service} instead"
        for origin, entry_point in assumed.items()
    )
    notes += selection.notes(path.name)
    if uploads:
        notes.append(f"{path.name} lacks the uploaded files of {uploads} of its writes")
    if others:
        # Hosts with writes come first, because one of them may belong to the application.
        named = first_few((str(origin) for origin, _ in others.most_common()), _NAMED_HOSTS)
        notes.append(f"left out of {path.name}: the requests to other hosts ({named})")
    if creator == _CHROME and not any(_has_credentials(each.seen) for each in entries):
        notes.append(
            f"{path.name} has no cookies and no Authorization header, which Chrome removes by "
            'default; if a login is not replayed, use "Export HAR (with sensitive data)"'
        )
    return found


def _placed(seen: Captured, finder: EntryPointFinder) -> tuple[Captured, EntryPoint | None]:
    return finder.routed(seen) or (seen, finder.published(seen.origin))


def _entries(path: Path) -> tuple[str, list[HarEntry]]:
    """Return the program that wrote a file, and the requests that reached a server or a cache."""
    entries = []
    with open_har(path) as archive:
        for number, each in enumerate(archive.entries, 1):
            try:
                entry = read_entry(each, archive.attachment)
            except BadEntry as error:
                message = f"entry {number} of `{path}` has no valid `{error}`"
                raise UsageError(message, EXPORT_AGAIN) from None
            entries += [entry] if entry else []
    if all(each.started for each in entries):
        entries.sort(key=lambda each: each.started or datetime.min)
    direct = {_identity(each.seen) for each in entries if not each.is_from_worker}
    entries = [e for e in entries if not (e.is_from_worker and _identity(e.seen) in direct)]
    return archive.creator, list(_without_cache(entries))


def _identity(seen: Captured) -> tuple[Origin, str, str]:
    return seen.origin, seen.request.method, seen.request.target


def _without_cache(entries: Sequence[HarEntry]) -> Iterator[HarEntry]:
    """Replace each status 304 by the response that a client without a cache gets."""
    latest: dict[tuple[Origin, str, str], Answer] = {}
    for entry in entries:
        seen, answer = entry.seen, entry.seen.answer
        if answer.status == 304 and not seen.is_write:
            earlier = latest.get(_identity(seen), Answer(200, text=None))
            kind = [] if header(answer.headers, "content-type") else earlier.headers
            headers = (*answer.headers, *(each for each in kind if each[0] == "content-type"))
            answer = Answer(200, headers, answer.text or earlier.text)
        if answer.status == 200:
            latest[_identity(seen)] = answer
        yield replace(entry, seen=replace(seen, answer=answer))


def _lacks_file(request: SentRequest) -> bool:
    """Chrome saves a form with the names of its files, but without their contents."""
    length = header(request.headers, "content-length")
    is_short = re.fullmatch("[0-9]{1,18}", length) and len(request.body) < int(length)
    return bool(is_short) and b'; filename="' in request.body


def _has_credentials(seen: Captured) -> bool:
    names = {name for name, _ in seen.request.headers + seen.answer.headers}
    return bool(names & {"authorization", "cookie", "set-cookie"})
