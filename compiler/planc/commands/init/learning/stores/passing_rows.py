"""The rows beside a write's record that a healthy application may drop, repeat or trim.

The replays show which table has the record, whatever its name, and which tables copy or mention it.
They cannot show whether a repeated job may add a further row twice, as it may in `order_events` but
not in `payments`. Only there does a name count.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from planc.commands.init.learning.stores.selections import Anchor
from planc.commands.init.learning.stores.snapshots import Snapshot
from planc.commands.init.learning.stores.tables import Kind, Row, Table, words_of
from planc_libraries.record_queries import text_of

_SIDE_NAME = re.compile(
    r"\b(?:(job|task|inbox|session|token|lock|event|activity)$"
    r"|(log|history|revision|version)$|(audit|cache|outbox|queue|idempotency)\b)"
)
"""The later its group, the less likely a table has the record."""
_QUEUE_COLUMN = re.compile(
    r"(max )?(attempt|retry)( count)?|(locked|run|available|reserved|visible) (at|by|until)|queue"
)
_EXPIRY_COLUMN = re.compile(r"(expire|expiry|expiration)( at| on| date| time)?|ttl")
_QUEUE = "it has the columns of a job queue"
_MIN_COPIED = 3
"""Two rows may have the same id and text without one being a copy."""


def certain_reason(table: Table, rows: Sequence[Row]) -> str:
    """Return why the database itself does not keep some rows, or else nothing."""
    return table.passing or "its documents expire" * any(each.expires for each in rows)


def reason_against(table: Table, rows: Sequence[Row], *, is_only_effect: bool = False) -> str:
    """Return why rows that are not a write's record are left out, or else nothing."""
    if reason := certain_reason(table, rows) or table.doubt:
        return reason
    cells = {" ".join(words_of(name)): each for row in rows for name, each in row.values.items()}
    if sum(bool(_QUEUE_COLUMN.fullmatch(each)) for each in cells) > 1:
        return _QUEUE
    if any(value and _EXPIRY_COLUMN.fullmatch(name) for name, value in cells.items()):
        return "its rows have a time of expiry"
    if not is_only_effect and (word := _side_word(table)):
        return f"it is not the record, and `{word[0]}` suggests rows that may be lost or repeated"
    return ""


def reasons_against(
    anchors: Sequence[Anchor], snapshot: Snapshot, number: int, is_late: Callable[[Anchor], bool]
) -> dict[Table, str]:
    """Return why each table with a number is left out. `anchors` begins with likely records."""
    rows = {each: each.rows(snapshot, number) for each in anchors}
    doubts = {each: reason_against(each.table, rows[each]) for each in anchors}
    found = {
        each: doubts[each]
        for each in anchors
        if certain_reason(each.table, rows[each]) or (doubts[each] == _QUEUE and _is_inside(each))
    }
    for anchor in reversed(anchors):
        # What comes late is the result of a job, which must not be lost.
        for other in () if is_late(anchor) else anchors:
            is_open = anchor not in found and other not in found and other != anchor
            if is_open and (reason := _derivation(anchor, other, snapshot, number)):
                found[anchor] = reason
    rest = [each for each in anchors if each not in found]
    records = [each for each in rest if not doubts[each]] or sorted(rest, key=_unlikeliness)[:1]
    for anchor in (each for each in rest if each not in records):
        if not _is_record(anchor, records, snapshot, number):
            found[anchor] = doubts[anchor]
    return {each.table: reason for each, reason in found.items()}


def loose_copies(
    record: Anchor, anchors: Sequence[Anchor], snapshot: Snapshot, number: int
) -> dict[Table, str]:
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
        and texts[table] <= {text for each in texts if each != table for text in texts[each]}
        and not any(each.target in rows for each in snapshot.links_of(row))
    ]
    reason = f"it repeats a text of {record.table.name} without a link, as a feed or an index does"
    return dict.fromkeys(copies if copies[1:] else (), reason)


def _side_word(table: Table) -> re.Match[str] | None:
    return _SIDE_NAME.search(" ".join(words_of(f"{table.schema} {table.name}")))


def _unlikeliness(anchor: Anchor) -> tuple[bool, int]:
    word = _side_word(anchor.table)
    return bool(anchor.table.doubt), (word.lastindex or 0) if word else 0


def _is_inside(anchor: Anchor) -> bool:
    # All fields of a record in Redis are below `value`.
    return anchor.is_part or len(anchor.place) > (2 if anchor.place[0] == "value" else 1)


def _derivation(anchor: Anchor, original: Anchor, snapshot: Snapshot, number: int) -> str:
    """Return how a row of an SQL table only repeats another row, or else nothing."""
    table, name = anchor.table, original.table.name
    (row, *_), (other, *_) = anchor.rows(snapshot, number), original.rows(snapshot, number)
    column = table.columns.get(str(anchor.place[0]))
    if column is None or table.store != original.table.store:
        return ""
    if _unlikeliness(original) > _unlikeliness(anchor):
        return ""
    if len(other.cells) >= _MIN_COPIED and other.cells.items() < row.cells.items():
        return f"it has a copy of the row in {name}, as a history does"
    is_related = any(
        link.target == original.table and all(len(own) == 1 for own, _ in link.pairs)
        for link in snapshot.links_of(row)
    )
    if is_related or _is_inside(original) or (column.kind is Kind.OTHER and column.type):
        return ""
    text, whole = text_of(other.at(original.place)), text_of(row.at(anchor.place[:1]))
    if text in whole and _is_inside(anchor):
        return f"it only quotes the row in {name}, as a log or a queue does"
    return ""


def _is_record(anchor: Anchor, records: Sequence[Anchor], snapshot: Snapshot, number: int) -> bool:
    """Return whether a row has a text that no other record has, or those records belong to it."""
    links = [link for row in anchor.rows(snapshot, number) for link in snapshot.links_of(row)]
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
