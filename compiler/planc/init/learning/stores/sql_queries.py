"""Printer of a selection as the SQL of a plan, in the dialect of each product."""

import re
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from planc.init.binding.template_nodes import numbered_text
from planc.init.learning.stores.footprints import Query, Reader
from planc.init.learning.stores.selections import Condition, Selection
from planc.init.learning.stores.tables import Kind, Table, name_of, words_of
from planc.init.recording.survey.request_templates import NUMBER, Place
from planc.syntax.printer import literal, printed
from planc.syntax.printer.generated_nodes import call, member
from planc.syntax.printer.generated_nodes import name as name_node
from planc.syntax.printer.generated_nodes import text as text_node
from planc_runtime.databases.servers import Login, Server

_PLAIN = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
_PRINTABLE_KEY = re.compile(r"[\w @$.-]+")


@dataclass(frozen=True)
class SqlQueries(ABC):
    reader: Reader
    spelled: Callable[[str], str]
    """Returns a name with quotes, if it needs them."""

    quote = '"'
    text_type = "text"

    def queries(self, selection: Selection, *, is_large: bool) -> tuple[Query, Query] | None:
        """Return the read of all writes and that of one, unless a plan cannot express them."""
        if not _is_printable(selection):
            return None
        anchor, is_joined = selection.anchor, bool(selection.links)
        cell = self._as_text(anchor.table, anchor.place, is_joined=is_joined, like=anchor.template)
        source, conditions = self._source(selection), self._conditions(selection)
        group = ""
        if selection.times > 1:
            group = f" group by {cell} having count(*) = {selection.times}"
        pattern = f"%{anchor.template}%" if anchor.is_part else anchor.template

        # A plan sends a value in braces as a bound parameter.
        where = _where([*conditions, f"{cell} {'like' if anchor.is_part else '='} "])
        select_one = text_node(f"select 1 from {source}{where}", numbered_text(pattern), group)
        lookup = f"query {printed(select_one)} returns count(rows) > 0"

        if is_large and pattern != NUMBER and "\\" not in pattern:
            conditions.append(f"{cell} like {_constant(re.sub(f'%*{NUMBER}%*', '%', pattern))}")
        shown, result = cell, "rows"
        if anchor.is_part:
            column = cell if re.fullmatch("[a-z_]+", cell) else "found"
            shown = cell if column == cell else f"{cell} as {column}"
            result = printed(call("captures", member(name_node("rows"), [column]), anchor.pattern))
        select_all = literal(f"select {shown} from {source}{_where(conditions)}{group}")
        rows = f"query {select_all} returns {result}"

        key = anchor.table.name if is_joined else name_of(anchor.place)
        qualifiers = ("_".join(["by", *words_of(key)]),)
        return (
            Query(self.reader, selection.name, rows, qualifiers=qualifiers),
            Query(self.reader, selection.lookup_name, lookup, qualifiers=qualifiers),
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
            found += f" join {self._table_name(link.source)} on {' and '.join(equalities)}"
        return found

    def _conditions(self, selection: Selection) -> list[str]:
        if (condition := selection.condition) is None:
            return []
        cell = self._cell(selection.table, condition.place, is_joined=bool(selection.links))
        return [cell + self._comparison(condition)]

    def _comparison(self, condition: Condition) -> str:
        value, is_json = condition.value, len(condition.place) > 1
        verb = "is not" if condition.is_negated else "is"
        if value is None:
            return f" {verb} null"
        if isinstance(value, bool) and not is_json:
            return "" if value and not condition.is_negated else f" {verb} {str(value).lower()}"
        constant = self._json_constant(value) if is_json else _constant(value)
        return self._differs(constant) if condition.is_negated else f" = {constant}"

    def _cell(self, table: Table, place: Place, *, is_joined: bool) -> str:
        column = self.spelled(str(place[0]))
        if is_joined:
            column = f"{self.spelled(table.name)}.{column}"
        return column if len(place) == 1 else self._json(table, column, place)

    def _as_text(self, table: Table, place: Place, *, is_joined: bool, like: str = "") -> str:
        cell, column = self._cell(table, place, is_joined=is_joined), table.columns[str(place[0])]
        if len(place) > 1:
            return self._json_as_text(cell, is_number=like == NUMBER)
        if column.kind is Kind.BINARY:
            is_id = not like or bool(re.fullmatch(rf"[0-9a-f]{{25}}{NUMBER}", like))
            return self._binary_text(cell, is_id=is_id)
        return cell if column.kind is Kind.TEXT else f"cast({cell} as {self.text_type})"

    def _table_name(self, table: Table) -> str:
        return ".".join(map(self.spelled, filter(None, (table.schema, table.name))))

    @abstractmethod
    def _json(self, table: Table, column: str, place: Place) -> str:
        """Return the expression for the text of a part of a JSON value."""

    def _json_as_text(self, cell: str, *, is_number: bool) -> str:
        return cell

    def _json_constant(self, value: str | int | bool) -> str:
        """Return the constant that `_json` returns for a value."""
        return _constant(str(value).lower() if isinstance(value, bool) else str(value))

    def _binary_text(self, column: str, *, is_id: bool) -> str:
        return f"lower(hex({column}))" if is_id else f"cast({column} as {self.text_type})"

    def _differs(self, constant: str) -> str:
        """Return a comparison that also holds for null."""
        return f" is not {constant}"


class PostgresQueries(SqlQueries):
    def _json(self, table: Table, column: str, place: Place) -> str:
        *steps, last = (f"'{e}'" if isinstance(e, str) else str(e) for e in place[1:])
        return f"{'->'.join((column, *steps))}->>{last}"

    def _binary_text(self, column: str, *, is_id: bool) -> str:
        return f"encode({column}, '{'hex' if is_id else 'escape'}')"

    def _differs(self, constant: str) -> str:
        return f" is distinct from {constant}"


class MysqlQueries(SqlQueries):
    quote = "`"
    text_type = "char"

    def _json(self, table: Table, column: str, place: Place) -> str:
        if table.columns[str(place[0])].kind is not Kind.JSON:
            # In MySQL, one row that is not JSON would make the query fail.
            column = f"if(json_valid({column}), {column}, null)"
        return f"nullif(json_unquote(json_extract({column}, {_json_path(place)})), 'null')"

    def _binary_text(self, column: str, *, is_id: bool) -> str:
        return f"lower(hex({column}))" if is_id else f"convert({column} using latin1)"

    def _differs(self, constant: str) -> str:
        return f" <=> {constant} is false"


class SqliteQueries(SqlQueries):
    def _json(self, table: Table, column: str, place: Place) -> str:
        # One row that is not JSON would make the query fail.
        return f"json_extract(iif(json_valid({column}), {column}, null), {_json_path(place)})"

    def _json_as_text(self, cell: str, *, is_number: bool) -> str:
        return f"cast({cell} as text)" if is_number else cell

    def _json_constant(self, value: str | int | bool) -> str:
        return super()._json_constant(value) if isinstance(value, str) else str(int(value))


def server_reader(server: Server, login: Login, database: str, keyword: str) -> Reader:
    """Return the client of a plan, which logs in without spelling out a password."""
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
    setting = f"connect host node.ip, port node.port, {account}, {keyword} {name}"
    protocol = f'sql "{server.product.driver}" on port {server.port}'
    return Reader(server.service, "tables", protocol, (setting,))


def _json_path(place: Place) -> str:
    """Return the path of a part of a column, as MySQL and SQLite write it."""
    steps = (
        f"[{e}]" if isinstance(e, int) else f".{e}" if _PLAIN.fullmatch(e) else f'."{e}"'
        for e in place[1:]
    )
    return _constant("$" + "".join(steps))


def _constant(value: str | int) -> str:
    return "'" + value.replace("'", "''") + "'" if isinstance(value, str) else str(value)


def _is_comparable(sides: Iterable[tuple[Table, Place]]) -> bool:
    first, second = (table.columns[str(place[0])] for table, place in sides)
    return first.kind is second.kind and (first.kind is not Kind.OTHER or first.type == second.type)


def _where(conditions: Sequence[str]) -> str:
    return f" where {' and '.join(conditions)}" if conditions else ""


def _is_printable(selection: Selection) -> bool:
    tables = selection.tables
    names = [str(key) for place in selection.places for key in place]
    names += (table.schema + table.name for table in tables)
    is_ambiguous = len({table.name for table in tables}) < len(tables)
    return not is_ambiguous and all(map(_PRINTABLE_KEY.fullmatch, names))
