"""The choice of the cell by which a query recognises the row of a write.

Each table has at most one, which may be inside JSON. If its text differs between replays or has
other digits, such as a date, `captures` extracts the number. For k equal cells, the query has
`having count(*) = k`.
"""

import re
from collections.abc import Callable, Iterator, Sequence

from planc.init.learning.stores.selections import Anchor
from planc.init.learning.stores.snapshots import Snapshot
from planc.init.learning.stores.tables import Opaque, Row, Table, name_of, words_of
from planc.init.recording.survey.request_templates import NUMBER
from planc_libraries.record_queries import text_of

_MAX_TEMPLATE = 80
_UUID = re.compile(rf"[0-9a-f]{{8}}(-?[0-9a-f]{{4}}){{3}}-?\d{{5}}{NUMBER}", re.IGNORECASE)
_BEFORE, _AFTER = re.compile(r"[A-Za-z_-]{0,12}[0-9]{0,5}\Z"), re.compile(r"[A-Za-z@]?")
_NAMING = {"name", "username", "title", "item"}
_DERIVED = {"slug", "search", "normalized", "lower", "hash", "html", "preview", "last", "previou"}


def anchors_of(
    snapshot: Snapshot, numbers: Sequence[int], is_private: Callable[[str], bool]
) -> dict[Table, Anchor | None]:
    """Return the best anchor of each table with a number, or None if the replays differ there."""
    tables = dict.fromkeys(row.table for each in numbers for row in snapshot.rows_with(each))
    return {table: _best(table, snapshot, numbers, is_private) for table in tables}


def _best(
    table: Table, snapshot: Snapshot, numbers: Sequence[int], is_private: Callable[[str], bool]
) -> Anchor | None:
    rows = (each for each in snapshot.rows_with(numbers[0]) if each.table == table)
    ranked = []
    for anchor in dict.fromkeys(
        e for row in rows for e in _candidates(row, str(numbers[0]), is_private)
    ):
        count, *others = {len(anchor.rows(snapshot, each)) for each in numbers}
        # A query can group equal cells, but not equal parts of different cells.
        if count and not others and (count == 1 or not anchor.is_part):
            ranked.append((_rank(anchor, count), anchor))
    return min(ranked, key=lambda each: each[0])[1] if ranked else None


def _rank(anchor: Anchor, count: int) -> tuple[int, ...]:
    words = set(words_of(name_of(anchor.place)))
    return (
        anchor.is_part and anchor.template == NUMBER,
        anchor.is_part,
        count,
        any(isinstance(each, int) for each in anchor.place),
        bool(words & _DERIVED),
        len(anchor.place),
        not words & _NAMING,
        -len(anchor.template) if anchor.is_part else len(anchor.template),
        "username" not in words,
    )


def _candidates(row: Row, number: str, is_private: Callable[[str], bool]) -> Iterator[Anchor]:
    # The position in a shared array differs for each write, which leaves the column as a whole.
    for place in dict.fromkeys((*row.cells, *((column,) for column in row.values))):
        text = text_of(row.at(place))
        if number not in text:
            continue
        template = text.replace(number, NUMBER)
        reach = 3 if is_private(template) else 17
        if place in row.cells and _is_constant(text, template) and not is_private(template):
            yield Anchor(row.table, place, template)
        for found in re.finditer(number, text):
            before = _BEFORE.search(text[max(0, found.start() - reach) : found.start()])
            after = _AFTER.match(text, found.end())
            assert before is not None
            assert after is not None
            for start, end in ((before[0], after[0]), (before[0], ""), ("", "")):
                yield Anchor(row.table, place, start + NUMBER + end, is_part=True)


def _is_constant(text: str, template: str) -> bool:
    """Return whether another run would store the same. Other digits may be a date or an id."""
    is_short = len(template) <= _MAX_TEMPLATE and text.isprintable()
    is_short &= not isinstance(text, Opaque)
    return is_short and (bool(_UUID.fullmatch(template)) or not re.search(r"\d", template))
