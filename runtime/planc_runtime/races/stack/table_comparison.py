"""The comparison of two contents of the databases, which gives a `Change`."""

import time
from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterator, Mapping, Sequence
from decimal import Decimal

from planc_runtime.databases.contents import Contents, Row, TableRows
from planc_runtime.races.record.cells import NOW, WithPresentTime, exact, is_generated
from planc_runtime.races.record.changes import Aspect, Change, Place, facts_of_new_rows
from planc_runtime.races.stack.row_cells import cells_of

RowNames = Mapping[tuple[str, str], str]
"""Names for fresh records by table and key, which are the same in each set of such records."""
_EMPTY = TableRows((), ())


def change_between(before: Contents, after: Contents, fresh: RowNames | None = None) -> Change:
    change = Change(read_at=time.time())
    for table, rows in after.items():
        if rows is not (earlier := before.get(table, _EMPTY)):
            _compare(table, earlier, rows, fresh, change)
    return change


def names_of_new_rows(before: Contents, after: Contents) -> RowNames:
    """Number the rows that have been added to each table, in the order of their creation."""
    names: dict[tuple[str, str], str] = {}
    for table, rows in after.items():
        if rows is not (earlier := before.get(table, _EMPTY)):
            known = _by_key(earlier)
            new = {key: row for key, row in _by_key(rows).items() if key not in known}
            order = sorted(new, key=lambda key: _serial_number(new[key], rows.key))
            names |= {(table, key): f"fresh record {at + 1}" for at, key in enumerate(order)}
    return names


def rows_named(
    names: Collection[str], table: str, contents: Contents, fresh: RowNames | None
) -> list[Row]:
    """Return the rows of a table that places call by some names."""
    rows = _by_key(contents.get(table, _EMPTY)).items()
    return [row for key, row in rows if (fresh or {}).get((table, key), key) in names]


def _serial_number(row: Row, key: Sequence[str]) -> list[int]:
    return [row[each] for each in key if isinstance(row[each], int)]


def _by_key(table: TableRows) -> dict[str, Row]:
    if table.key:
        return {", ".join(f"{each} = {row[each]}" for each in table.key): row for row in table.rows}
    seen, found = Counter[str](), {}
    for row in table.rows:
        text = ", ".join(f"{column} = {value}" for column, value in row.items())
        seen[text] += 1
        found[text if seen[text] == 1 else f"{text}, copy {seen[text]}"] = row
    return found


def _without(table: TableRows, other: TableRows) -> TableRows:
    """Leave out the rows that are unchanged, which are the same objects in each read."""
    if not table.key:
        return table
    unchanged = set(map(id, other.rows))
    return TableRows(table.key, [row for row in table.rows if id(row) not in unchanged])


def _compare(
    table: str, before: TableRows, after: TableRows, fresh: RowNames | None, change: Change
) -> None:
    old, new = _by_key(_without(before, after)), _by_key(_without(after, before))
    went = {key: _cells(row, before) for key, row in old.items() if new.get(key) != row}
    came = {key: _cells(row, after) for key, row in new.items() if old.get(key) != row}
    if len(after.key) == 1:
        change.new_ids[table] = {str(new[key][after.key[0]]) for key in came if key not in old}
    for key in went.keys() & came.keys():
        stamps = (column for column, cell in came[key].items() if cell == NOW)
        change.stamped.update((table, e) for e in stamps if old[key].get(e) != new[key].get(e))
    _drop_rewritten(went, came, old, new)
    if not after.key:
        _match_keyless(went, came)
    for key, cells in went.items():
        name, now = (fresh or {}).get((table, key), key), came.pop(key, None)
        facts = dict(_row_facts(table, name, cells, now))
        change.rows[table, name] = cells, now
        change.facts |= facts
        if fresh is not None and (table, key) not in fresh:
            change.shared.update(facts)
        # Fresh records begin with the present time, so a coarse clock may not show a renewal.
        if fresh is None and now is not None:
            change.times.update(_new_times(table, name, cells, now))
    if added := list(came.values()):
        change.added[table] = added
        change.facts.update(facts_of_new_rows(table, added))
        change.times.update(_times_of_new_rows(table, added) if fresh is None else ())


def _new_times(table: str, name: str, before: Row, after: Row) -> Iterator[tuple[Place, Hashable]]:
    for column, cell in after.items():
        if isinstance(cell, WithPresentTime) and cell.exact != exact(before.get(column)):
            yield Place(Aspect.CELL, table, name, column), repr(cell.exact)


def _times_of_new_rows(table: str, rows: Sequence[Row]) -> Iterator[tuple[Place, Hashable]]:
    cells = (each for row in rows for each in row.items())
    for column in {column for column, cell in cells if isinstance(cell, WithPresentTime)}:
        values = sorted(exact(row.get(column)) for row in rows)
        yield Place(Aspect.VALUES, table, "", column), tuple(values)


def _cells(row: Row, table: TableRows) -> Row:
    if len(table.key) == 1 and len(row) > 1 and is_generated(row[table.key[0]]):
        return cells_of({name: value for name, value in row.items() if name != table.key[0]})
    return cells_of(row)


def _drop_rewritten(
    went: dict[str, Row], came: dict[str, Row], old: Mapping[str, Row], new: Mapping[str, Row]
) -> None:
    """Forget the rows that were deleted and inserted again, as many services save a list."""
    inserted = defaultdict(list)
    for key in (each for each in came if each not in old):
        inserted[frozenset(came[key].items())].append(key)
    for key in [each for each in went if each not in new]:
        if copies := inserted[frozenset(went[key].items())]:
            del went[key], came[copies.pop()]


def _match_keyless(went: Mapping[str, Row], came: dict[str, Row]) -> None:
    """Take one row that replaces another in a table without a key for an update."""
    if len(went) == len(came) == 1:
        came[next(iter(went))] = came.popitem()[1]


def _row_facts(
    table: str, name: str, before: Row, after: Row | None
) -> Iterator[tuple[Place, Hashable]]:
    if after is None:
        yield Place(Aspect.REMOVED, table, name), True
        return
    for column in {**before, **after}:
        old, new = before.get(column), after.get(column)
        if old != new:
            are_numbers = isinstance(old, Decimal) and isinstance(new, Decimal)
            fact = after[column] - before[column] if are_numbers else repr(new)
            yield Place(Aspect.CELL, table, name, column), fact
