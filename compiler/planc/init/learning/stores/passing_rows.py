"""The rows beside a write's record that a healthy application may drop, repeat or trim.

The rules for bookkeeping of `explore together` say which table keeps a text of the write, whatever
its name, and which only quotes it. The replays cannot show whether a repeated job may add a further
row twice, as it may in `order_events` but not in `payments`. Only there does a name count.
"""

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from enum import IntEnum, auto

from planc.init.learning.stores.doubts import Doubt
from planc.init.learning.stores.selections import Anchor
from planc.init.learning.stores.snapshots import Snapshot
from planc.init.learning.stores.tables import Row, Table, words_of
from planc_runtime.databases.contents import TableRows
lazy from planc_runtime.races.judge.bookkeeping import new_rows_of
lazy from planc_runtime.races.stack.table_comparison import change_between


class _Naming(IntEnum):
    """What a table's name suggests. The later one is less likely to have the record."""

    ORDINARY = auto()
    AMBIGUOUS = auto()
    HISTORY = auto()
    PLUMBING = auto()


_SIDE_NAMES = {
    _Naming.PLUMBING: re.compile(r"\b(audit|cache|outbox|queue|idempotency)\b"),
    _Naming.HISTORY: re.compile(r"\b(log|history|revision|version)$"),
    _Naming.AMBIGUOUS: re.compile(r"\b(job|task|inbox|session|token|lock|event|activity)$"),
}
_QUEUE_COLUMN = re.compile(
    r"(max )?(attempt|retry)( count)?|(locked|run|available|reserved|visible) (at|by|until)|queue"
)
_EXPIRY_COLUMN = re.compile(r"(expire|expiry|expiration)( at| on| date| time)?|ttl")
_MIN_COPIED = 3
"""Two rows may have the same id and text without one being a copy."""


def certain_reason(table: Table, rows: Sequence[Row]) -> Doubt | None:
    """Return why the database itself does not keep some rows, or else nothing."""
    return Doubt.EXPIRING if any(row.expires for row in rows) else table.passing


def reason_against(
    table: Table, rows: Sequence[Row], *, is_only_effect: bool = False
) -> Doubt | None:
    """Return why rows that are not a write's record are left out, or else nothing."""
    if reason := certain_reason(table, rows) or table.doubt:
        return reason
    cells = {" ".join(words_of(name)): each for row in rows for name, each in row.values.items()}
    if sum(bool(_QUEUE_COLUMN.fullmatch(each)) for each in cells) > 1:
        return Doubt.JOB_QUEUE
    if any(value and _EXPIRY_COLUMN.fullmatch(name) for name, value in cells.items()):
        return Doubt.EXPIRY_COLUMN
    if not is_only_effect and _naming(table) is not _Naming.ORDINARY:
        return Doubt.SIDE_NAME
    return None


def reasons_against(
    anchors: Sequence[Anchor], snapshot: Snapshot, number: int, is_late: Callable[[Anchor], bool]
) -> dict[Table, Doubt]:
    """Return why each table with a number is left out. `anchors` begins with likely records."""
    doubts: dict[Anchor, Doubt] = {}
    rows: dict[Anchor, Row] = {}
    for anchor in anchors:
        own = anchor.rows(snapshot, number)
        if doubt := reason_against(anchor.table, own):
            doubts[anchor] = doubt
        is_payload = doubt is Doubt.JOB_QUEUE and _is_inside(anchor)
        if not (is_payload or certain_reason(anchor.table, own)):
            rows[anchor] = own[0]
    # Some table has the record, even if it is called `food_logs`.
    records = [each for each in rows if each not in doubts] or sorted(rows, key=_unlikeliness)[:1]
    links = {each: snapshot.links_of(rows[each]) for each in records}
    parents = {link.target for some in links.values() for link in some if link.is_to_parent}
    # What comes late is the result of a job, which must not be lost.
    prompt = [each for each in records if each.table.columns and not is_late(each)]
    versions = [e for e in prompt if any(_is_version(rows[e], rows[other]) for other in records)]
    plain = [each for each in records if each not in versions and not _is_inside(each)]
    with_input, logs = _roles(rows, number, likely=plain or records)
    with_own_text = (each for each in with_input if not _is_inside(each))
    for anchor in (*records, *with_own_text, *(each for each in rows if each.table in parents)):
        doubts.pop(anchor, None)
    for log in (each for each in prompt if each in logs and _is_inside(each)):
        # Each database has a record of its own, and a row with a link to that is one of its parts.
        originals = {each.table for each in plain if each.table.store == log.table.store}
        if originals and originals.isdisjoint(link.target for link in links[log]):
            doubts[log] = Doubt.QUOTATION
    doubts |= dict.fromkeys(versions, Doubt.HISTORY)
    return {anchor.table: doubt for anchor, doubt in doubts.items()}


def _roles(
    rows: Mapping[Anchor, Row], number: int, likely: Collection[Anchor]
) -> tuple[set[Anchor], set[Anchor]]:
    """Return the places that keep a text of the write, and those that are logs."""
    # The tables of two databases may have the same name.
    anchors = {str(position): anchor for position, anchor in enumerate(rows)}
    contents = {}
    for name, anchor in anchors.items():
        cells = {".".join(map(str, place)): cell for place, cell in rows[anchor].cells.items()}
        contents[name] = TableRows(tuple(e for e in anchor.table.key if e in cells), [cells])
    change = change_between({}, contents)
    stored = (cell for added in change.added.values() for cell in added[0].values())
    texts = {cell for cell in stored if isinstance(cell, str) and str(number) in cell}
    sent = [text for text in texts if not any(other in text for other in texts - {text})]
    found = new_rows_of(change, sent, [name for name, each in anchors.items() if each in likely])
    return {anchors[each] for each in found.keep_input}, {anchors[each] for each in found.logs}


def loose_copies(
    record: Anchor, anchors: Sequence[Anchor], snapshot: Snapshot, number: int
) -> dict[Table, Doubt]:
    """Return the tables to which a record's text is spread without a link, if there are several.

    Feeds and indexes are often filled after the commit. A single copy may be a second record.
    """
    rows = {each.table: each.rows(snapshot, number)[0] for each in (record, *anchors)}
    texts = {k: set(re.findall(rf"[a-z]{{0,4}}{number}", v.text.lower())) for k, v in rows.items()}
    copies = [
        table
        for table, row in rows.items()
        if table != record.table
        and table.store == record.table.store
        and texts[table] & texts[record.table]
        and texts[table] <= {*texts[each] for each in texts if each != table}
        and not any(each.target in rows for each in snapshot.links_of(row))
    ]
    return dict.fromkeys(copies, Doubt.FEED) if len(copies) > 1 else {}


def _naming(table: Table) -> _Naming:
    words = " ".join(words_of(f"{table.schema} {table.name}"))
    matches = (naming for naming, pattern in _SIDE_NAMES.items() if pattern.search(words))
    return next(matches, _Naming.ORDINARY)


def _unlikeliness(anchor: Anchor) -> tuple[bool, _Naming]:
    return anchor.table.doubt is not None, _naming(anchor.table)


def _is_inside(anchor: Anchor) -> bool:
    # All fields of a record in Redis are below `value`.
    return anchor.is_part or len(anchor.place) > (2 if anchor.place[0] == "value" else 1)


def _is_version(row: Row, record: Row) -> bool:
    """Return whether a row has all the cells of another one in its database, and more."""
    is_comparable = row.table.store == record.table.store and len(record.cells) >= _MIN_COPIED
    return is_comparable and record.cells.items() < row.cells.items()
