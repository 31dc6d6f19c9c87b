"""The rows beside a write's record that a healthy application may drop, repeat or trim.

The replays show which table has the record, whatever its name, and which tables copy or mention it.
They cannot show whether a repeated job may add a further row twice, as it may in `order_events` but
not in `payments`. Only there does a name count.
"""

import re
from collections.abc import Callable, Sequence
from enum import IntEnum, auto

from planc.init.learning.stores.doubts import Doubt
from planc.init.learning.stores.selections import Anchor
from planc.init.learning.stores.snapshots import Snapshot
from planc.init.learning.stores.tables import Kind, Row, Table, words_of
from planc_libraries.record_queries import text_of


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
    suspected: dict[Anchor, Doubt] = {}
    excluded: dict[Anchor, Doubt] = {}
    for anchor in anchors:
        rows = anchor.rows(snapshot, number)
        if doubt := reason_against(anchor.table, rows):
            suspected[anchor] = doubt
            is_payload = doubt is Doubt.JOB_QUEUE and _is_inside(anchor)
            if is_payload or certain_reason(anchor.table, rows):
                excluded[anchor] = doubt
    for anchor in reversed(anchors):
        # What comes late is the result of a job, which must not be lost.
        if anchor in excluded or is_late(anchor):
            continue
        for original in (other for other in anchors if other != anchor and other not in excluded):
            if doubt := _derivation(anchor, original, snapshot, number):
                excluded[anchor] = doubt
                break
    rest = [anchor for anchor in anchors if anchor not in excluded]
    records = [anchor for anchor in rest if anchor not in suspected]
    # Some table has the record, even if it is called `food_logs`.
    records = records or sorted(rest, key=_unlikeliness)[:1]
    for anchor in rest:
        if anchor not in records and not _is_record(anchor, records, snapshot, number):
            excluded[anchor] = suspected[anchor]
    return {anchor.table: doubt for anchor, doubt in excluded.items()}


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


def _derivation(anchor: Anchor, original: Anchor, snapshot: Snapshot, number: int) -> Doubt | None:
    """Return how a row of an SQL table only repeats another row, or else nothing."""
    table = anchor.table
    (row, *_), (other, *_) = anchor.rows(snapshot, number), original.rows(snapshot, number)
    column = table.columns.get(str(anchor.place[0]))
    if column is None or table.store != original.table.store:
        return None
    if _unlikeliness(original) > _unlikeliness(anchor):
        return None
    if len(other.cells) >= _MIN_COPIED and other.cells.items() < row.cells.items():
        return Doubt.HISTORY
    is_related = any(
        link.target == original.table and all(len(own) == 1 for own, _ in link.pairs)
        for link in snapshot.links_of(row)
    )
    if is_related or _is_inside(original) or (column.kind is Kind.OTHER and column.type):
        return None
    text, whole = text_of(other.at(original.place)), text_of(row.at(anchor.place[:1]))
    if text in whole and _is_inside(anchor):
        return Doubt.QUOTATION
    return None


def _is_record(anchor: Anchor, records: Sequence[Anchor], snapshot: Snapshot, number: int) -> bool:
    """Return whether a row has a text that no other record has, or those records belong to it."""
    links = [*snapshot.links_of(row) for row in anchor.rows(snapshot, number)]
    children = {each.target for each in links if not each.is_to_parent}
    texts = [
        text_of(cell)
        for each in records
        if each.table not in children
        for row in each.rows(snapshot, number)
        for cell in row.cells.values()
    ]
    own = text_of(anchor.rows(snapshot, number)[0].at(anchor.place))
    is_repeated = any(str(number) in each and each in own for each in texts)
    return not is_repeated and not (texts and _is_inside(anchor))
