"""What the SQL databases have in common: the reading of recent rows, and the text of queries.

The recent rows of a large table are found by its sequence, its `xmin` or its order of insertion. If
it has none of these, it is searched for the numbers of the replays.
"""

from __future__ import annotations

import re
from abc import abstractmethod
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import closing, suppress
from typing import Any

from planc.commands.init.learning.stores.footprints import Query, Reader
from planc.commands.init.learning.stores.selections import Condition, Selection
from planc.commands.init.learning.stores.snapshots import MAX_HOPS
from planc.commands.init.learning.stores.store import Store
from planc.commands.init.learning.stores.tables import (
    LARGE,
    SMALL,
    Hex,
    Kind,
    Opaque,
    Place,
    Row,
    Table,
    name_of,
    words_of,
)
from planc.commands.init.printing.template_nodes import numbered_text
from planc.commands.init.recording.survey.request_templates import NUMBER
from planc.syntax.printer import literal, printed
from planc.syntax.printer.generated_nodes import call, member
from planc.syntax.printer.generated_nodes import name as name_node
from planc.syntax.printer.generated_nodes import text as text_node
from planc_libraries.record_queries import decoded
from planc_runtime.databases.servers import LOGIN_FIX, Login, Server, Unreadable

_PLAIN = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
_PRINTABLE_KEY = re.compile(r"[\w @$.-]+")
_BINARY_ID = 16


class SqlStore(Store):
    error: type[Exception]
    """The base class of the driver's errors."""
    fix = LOGIN_FIX
    """What probably helps if it cannot be read."""
    quote = '"'
    text_type = "text"

    def __init__(self, reader: Reader) -> None:
        super().__init__(reader.service)
        self._reader = reader
        self._connection: Any = None
        self._version: object = None
        self._tables: list[Table] = []
        self._recent: dict[Table, str | None] = {}
        """The condition for the recent rows of each table, or None if it must be searched."""
        self._large: set[Table] = set()
        self._names: dict[str, str] = {}

    @abstractmethod
    def _connect(self) -> Any: ...

    @abstractmethod
    def _begin(self) -> object:
        """Begin to read one state, and return a value that changes with the catalog."""

    @abstractmethod
    def _catalog(self) -> list[Table]: ...

    @abstractmethod
    def _watermark(self, table: Table) -> str | None:
        """Return a condition for the rows that will be added from now on, if there is one."""

    @abstractmethod
    def _json(self, table: Table, column: str, place: Place) -> str:
        """Return the expression for the text of a part of a JSON value."""

    def _contains(self, table: Table, numbers: Collection[int]) -> str:
        """Return a condition for the rows with a number, in a table without a watermark."""
        text = " || ' ' || ".join(f"coalesce({self._quoted(e)}, '')" for e in table.columns)
        return " or ".join(f"{text} like '%{each}%'" for each in numbers)

    def _binary_text(self, column: str, *, is_id: bool) -> str:
        return f"lower(hex({column}))" if is_id else f"cast({column} as {self.text_type})"

    def _json_constant(self, value: str | int | bool) -> str:
        """Return the constant that `_json` returns for a value."""
        return _constant(str(value).lower() if isinstance(value, bool) else str(value))

    def read(self, numbers: Collection[int]) -> list[Row]:
        with suppress(self.error):
            return self._read(numbers)
        # The server may have been restarted.
        self.close()
        try:
            return self._read(numbers)
        except self.error as error:
            self.close()
            raise Unreadable(str(error), self.fix) from None

    def close(self) -> None:
        connection, self._connection = self._connection, None
        if connection is not None:
            with suppress(self.error):
                connection.close()

    def _read(self, numbers: Collection[int]) -> list[Row]:
        if (version := self._begin()) != self._version:
            self._tables = self._catalog()
            for table in (each for each in self._tables if each not in self._recent):
                self._measure(table)
            self._version = version
        conditions = {e: where for e in self._tables if (where := self._recent[e]) is not None}
        rows = self._select(conditions)
        if numbers and (searched := [each for each in self._tables if each not in conditions]):
            rows += self._search(searched, numbers, rows)
        self._connection.rollback()
        return rows

    def _measure(self, table: Table) -> None:
        some = f"select 1 from {self._full_name(table)} limit {LARGE}"
        count = self._fetch(f"select count(*) from ({some}) some_rows")[0][0]
        self._large |= {table} if count == LARGE else set()
        # A table that has just been created may hold the first replays already.
        is_whole = count <= SMALL or (self._version is not None and count < LARGE)
        self._recent[table] = "1 = 1" if is_whole else self._watermark(table)

    def _select(self, conditions: Mapping[Table, str]) -> list[Row]:
        found: list[Row] = []
        for table, condition in conditions.items():
            columns = ", ".join(map(self._quoted, table.columns))
            rows = self._fetch(f"select {columns} from {self._full_name(table)} where {condition}")
            found += (
                Row(table, dict(zip(table.columns, map(_value, e), strict=True))) for e in rows
            )
        return found

    def _search(self, tables: list[Table], numbers: Collection[int], known: list[Row]) -> list[Row]:
        """Return the rows with the numbers, and those with ids that were found on the way."""
        added = self._select({each: self._contains(each, numbers) for each in tables})
        found = {each.identity: each for each in added}
        added += (row for row in known if any(str(each) in row.text for each in numbers))
        for _ in range(MAX_HOPS):
            conditions = {each: self._refers_to(each, added) for each in tables}
            rows = self._select({table: each for table, each in conditions.items() if each})
            added = [each for each in rows if each.identity not in found]
            found |= {each.identity: each for each in added}
            if not added:
                break
        return list(found.values())

    def _refers_to(self, table: Table, rows: Sequence[Row]) -> str:
        keys = {
            row.values[each] for row in rows if row.table != table for each in row.table.key[:1]
        }
        declared = {column for key in table.foreign_keys for column in key.columns}
        conditions = []
        for name, column in table.columns.items():
            if name in declared or (words_of(name)[-1:] == ["id"] and (name,) != table.key):
                conditions.append((name, [e for e in keys if _fits(e, column.kind)]))
        for row in rows:
            for key in (each for each in row.table.foreign_keys if each.table == table.name):
                value, kind = row.values[key.columns[0]], table.columns[key.targets[0]].kind
                conditions.append((key.targets[0], [value] * _fits(value, kind)))
        return " or ".join(
            f"{self._quoted(name)} in ({', '.join(map(_constant, values))})"
            for name, values in conditions
            if values
        )

    def _fetch(self, query: str) -> list[Any]:
        self._connection = self._connection or self._connect()
        with closing(self._connection.cursor()) as cursor:
            cursor.execute(query)
            return list(cursor.fetchall()) if cursor.description else []

    def _quoted(self, name: str) -> str:
        return self.quote + name.replace(self.quote, self.quote * 2) + self.quote

    def _full_name(self, table: Table) -> str:
        return ".".join(map(self._quoted, filter(None, (table.schema, table.name))))

    # The following methods print the queries of a plan.

    def queries(self, selection: Selection) -> tuple[Query, Query] | None:
        anchor, links, tables = selection.anchor, selection.links, selection.tables
        places = selection.places
        names = [*(e for place in places for e in place), *(e.schema + e.name for e in tables)]
        is_ambiguous = len({each.name for each in tables}) < len(tables)
        if is_ambiguous or not all(_PRINTABLE_KEY.fullmatch(str(each)) for each in names):
            return None
        cell = self._as_text(
            anchor.table, anchor.place, is_joined=bool(links), like=anchor.template
        )
        source, conditions = self._source(selection), self._conditions(selection)
        group = f" group by {cell} having count(*) = {selection.times}" * (selection.times > 1)
        pattern = f"%{anchor.template}%" if anchor.is_part else anchor.template
        is_filtered = anchor.table in self._large and pattern != NUMBER and "\\" not in pattern
        like = _constant(re.sub(f"%*{NUMBER}%*", "%", pattern))
        where = _where([*conditions, f"{cell} like {like}"] if is_filtered else conditions)
        column = cell if re.fullmatch("[a-z_]+", cell) else "found"
        shown = f"{cell} as {column}" if anchor.is_part and column != cell else cell
        result = printed(call("captures", member(name_node("rows"), [column]), anchor.pattern))
        rows = literal(f"select {shown} from {source}{where}{group}")
        rows = f"query {rows} returns {result if anchor.is_part else 'rows'}"
        # A plan sends a value in braces as a bound parameter.
        where = _where([*conditions, f"{cell} {'like' if anchor.is_part else '='} "])
        select = text_node(f"select 1 from {source}{where}", numbered_text(pattern), group)
        lookup = f"query {printed(select)} returns count(rows) > 0"
        by = ("_".join(["by", *words_of(anchor.table.name if links else name_of(anchor.place))]),)
        return (
            Query(self._reader, selection.name, rows, qualifiers=by),
            Query(self._reader, selection.lookup_name, lookup, qualifiers=by),
        )

    def _source(self, selection: Selection) -> str:
        found = self._table_name(selection.table)
        for link in reversed(selection.links):
            equalities = []
            for first, second in link.pairs:
                sides = (link.source, first), (link.target, second)
                is_alike = len(first) == len(second) == 1 and _is_comparable(sides)
                text = self._cell if is_alike else self._as_text
                equalities.append(" = ".join(text(*each, is_joined=True) for each in sides))
            if link.tag:
                table, column, kind = link.tag
                # The databases differ in how they spell the backslashes of `App\Models\Post`.
                pattern = _constant(kind.replace("\\", "_"))
                equalities.append(
                    f"{self._as_text(table, (column,), is_joined=True)} like {pattern}"
                )
            found += f" join {self._table_name(link.source)} on {' and '.join(equalities)}"
        return found

    def _conditions(self, selection: Selection) -> list[str]:
        if (condition := selection.condition) is None:
            return []
        cell = self._cell(selection.table, condition.place, is_joined=bool(selection.links))
        return [cell + self._comparison(condition)]

    def _comparison(self, condition: Condition) -> str:
        value, is_json, negation = condition.value, len(condition.place) > 1, condition.is_negated
        if value is None:
            return f" is {'not ' * negation}null"
        if isinstance(value, bool) and not is_json:
            return "" if value and not negation else f" is {'not ' * negation}{str(value).lower()}"
        constant = self._json_constant(value) if is_json else _constant(value)
        return self._differs(constant) if negation else f" = {constant}"

    def _differs(self, constant: str) -> str:
        """Return a comparison that also holds for null."""
        return f" is not {constant}"

    def _cell(self, table: Table, place: Place, *, is_joined: bool) -> str:
        column = f"{self._name(table.name)}." * is_joined + self._name(str(place[0]))
        return column if len(place) == 1 else self._json(table, column, place)

    def _as_text(self, table: Table, place: Place, *, is_joined: bool, like: str = "") -> str:
        cell, column = self._cell(table, place, is_joined=is_joined), table.columns[str(place[0])]
        if len(place) > 1:
            return self._json_as_text(cell, is_number=like == NUMBER)
        if column.kind is Kind.BINARY:
            is_id = not like or bool(re.fullmatch(rf"[0-9a-f]{{25}}{NUMBER}", like))
            return self._binary_text(cell, is_id=is_id)
        return cell if column.kind is Kind.TEXT else f"cast({cell} as {self.text_type})"

    def _json_as_text(self, cell: str, *, is_number: bool) -> str:
        return cell

    def _table_name(self, table: Table) -> str:
        return ".".join(map(self._name, filter(None, (table.schema, table.name))))

    def _name(self, name: str) -> str:
        """Return a name without quotes, if the server shows that it reads it in the same way."""
        if name not in self._names:
            quoted = self._names[name] = self._quoted(name)
            source = f"(select 4711 as {quoted}) {quoted}"
            query = (
                f"select {name}, {name}.{name} from {source} where {name} = 4711 group by {name}"
            )
            with suppress(self.error):
                if _PLAIN.fullmatch(name) and list(map(tuple, self._fetch(query))) == [
                    (4711, 4711)
                ]:
                    self._names[name] = name
        return self._names[name]


def connect_setting(server: Server, login: Login, keyword: str, database: str) -> str:
    """Return the line with which a plan's client logs in, without spelling out a password."""
    own, origin = server.own, login.origin
    if origin is not None:
        user = "node.user" if login.user == own.user else literal(login.user)
        password = member(name_node("node"), ["passwords", origin.service, origin.variable])
        account = f"user {user}, password {printed(password)}"
    elif login == Login(own.user, own.password):
        account = "user node.user, password node.password"
    else:
        account = f"user {literal(login.user)}"
    name = "node.database" if database == own.database else literal(database)
    return f"connect host node.ip, port node.port, {account}, {keyword} {name}"


def json_path(place: Place) -> str:
    """Return the path of a part of a column, as MySQL and SQLite write it."""
    steps = (
        f"[{e}]" if isinstance(e, int) else f".{e}" if _PLAIN.fullmatch(e) else f'."{e}"'
        for e in place[1:]
    )
    return _constant("$" + "".join(steps))


def binary_value(data: bytes) -> str:
    return Hex(data.hex()) if len(data) == _BINARY_ID else Opaque(data.decode("latin-1"))


def _value(cell: Any) -> Any:
    if isinstance(cell, bytes):
        return cell[0] if len(cell) == 1 else binary_value(cell)
    if isinstance(cell, str):
        return decoded(cell)
    return cell if cell is None or isinstance(cell, int) else str(cell)


def _constant(value: str | int) -> str:
    if isinstance(value, Hex):
        return f"x'{value}'"
    return "'" + value.replace("'", "''") + "'" if isinstance(value, str) else str(value)


def _fits(value: Any, kind: Kind) -> bool:
    """Return whether a value is an id that a column could hold."""
    if isinstance(value, str):
        is_plain = re.fullmatch(r"[\w-]+", value) is not None
        return (
            is_plain
            and kind is not Kind.INTEGER
            and isinstance(value, Hex) == (kind is Kind.BINARY)
        )
    return isinstance(value, int) and kind is Kind.INTEGER


def _is_comparable(sides: Iterable[tuple[Table, Place]]) -> bool:
    first, second = (table.columns[str(place[0])] for table, place in sides)
    return first.kind is second.kind and (first.kind is not Kind.OTHER or first.type == second.type)


def _where(conditions: Sequence[str]) -> str:
    return f" where {' and '.join(conditions)}" if conditions else ""
