"""Wrapper around any database driver of the Python Database API 2.0 (PEP 249).

It runs in the same place as user code and may block. Errors are returned as data that gives the
error code and says whether the transaction may have been committed.
"""

import contextlib
import importlib
import math
import re
from collections.abc import Callable, Sequence
from decimal import Decimal
from typing import Any, NamedTuple

from planc_runtime.clients.errors import MAX_REPLY, ReplyTooLarge
from planc_runtime.clients.spec import Endpoint
from planc_runtime.clients.sql.driver_addresses import pinned
from planc_runtime.clients.sql.rollback_analysis import (
    Atomicity,
    analyze_query,
    is_atomic_in_postgres,
    read_atomicity,
)
from planc_runtime.interfaces.sql_row import HexBytes
from planc_vocabulary.decimals import LongNumber, parse_decimal, plain_number
from planc_vocabulary.sql_errors import (
    MYSQL_REJECTED,
    ROLLED_BACK,
    Dialect,
    code_family,
    dialect_of,
)

_LOGIN = re.compile(
    r"password|authenticat|access denied|does not exist|unknown database|pg_hba|not permitted", re.I
)
"""Messages of permanent login failures. No driver has an error code for them."""
_SQLSTATE = re.compile(r"[0-9A-Z]{5}")
_CONNECTION_EXCEPTION = re.compile(r"08[0-9A-Z]{3}")
"""The class of SQLSTATEs. A server also uses it for its own connections to other servers."""
_LEVEL = re.compile(r"[A-Za-z]+( [A-Za-z]+)*")
_LEVELS = (
    "set session characteristics as transaction isolation level {}",
    "set session transaction isolation level {}",
)
"""The standard syntax, followed by that of MySQL and MariaDB."""
_SYNTAX_ERROR_OF_MYSQL = "1064"
_INCOMPLETE_ROLLBACK = 1196
"""The warning of MySQL and MariaDB that a rollback left changes in a table without transactions."""
_SQLITE_INVALID_QUERY = "SQLITE_ERROR"
"""The code of an invalid query, for which `sqlite3` does not raise ProgrammingError."""
_LEGACY_AUTOCOMMIT = -1
"""The default `autocommit` of `sqlite3`. Set to True, it makes `rollback()` do nothing."""
_MAX_MESSAGE = 200
_SIZE_OF_NUMBER = 16
TOO_LARGE = "too large"
"""The code of the error for rows that exceed the limit of a reply."""
ISOLATION = "isolation"
"""The prefix of error messages about the isolation level."""


class Rows(NamedTuple):
    """The result of a query."""

    columns: tuple[str, ...] = ()
    rows: tuple[tuple[Any, ...], ...] = ()
    changed: int = 0


class SqlError(NamedTuple):
    """The failure of a query or of a connection attempt."""

    code: str
    """The SQLSTATE or the driver's equivalent. It is empty if there is none."""
    message: str
    lost: bool = False
    """True if the connection was lost."""
    certain: bool = True
    """True if nothing can have been committed."""
    lasting: bool = False
    """True if a retry would fail in the same way, as with a wrong password or an invalid query."""
    names: frozenset[str] = frozenset()
    """All the names by which `fail on` and `unknown on` can refer to the error."""


def _rows_of(cursor: Any) -> list[Any]:
    """Fetch the rows of a query. Raises ReplyTooLarge."""
    rows, size = [], 0
    while (row := cursor.fetchone()) is not None:
        rows.append(row)
        size += sum(len(e) if isinstance(e, str | bytes) else _SIZE_OF_NUMBER for e in row)
        if size > MAX_REPLY:
            raise ReplyTooLarge
    return rows


class Driver:
    def __init__(self, endpoint: Endpoint) -> None:
        self._module: Any = None
        self._connection: Any = None
        self._dialect = Dialect.OTHER
        self._atomicity: Atomicity | None = None
        """Read from the catalog before the first transaction, and again after an error or DDL."""
        self._transaction: list[str] | None = None
        """The queries that succeeded since `begin`; None outside of a transaction."""

    def open(self, module: str, given: dict[str, Any], isolation: str | None) -> SqlError | None:
        """Connect in autocommit mode, which lasts until `begin`."""
        self.close()
        self._module = importlib.import_module(module)
        try:
            self._connection = self._module.connect(**pinned(module, given))
            self._dialect = _dialect(module, self._connection)
            _enable_autocommit(self._connection)
            return self._isolate(isolation) if isolation else None
        except (TypeError, self._module.ProgrammingError) as invalid:
            return _to_sql_error(invalid, lost=self._connection is None)._replace(lasting=True)
        except Exception as error:
            found = _to_sql_error(error, lost=True)
            self.close()
            return found._replace(lasting=_LOGIN.search(found.message) is not None)

    def begin(self) -> Atomicity | SqlError:
        """Begin a transaction, and return what a rollback of it can undo."""
        if self._atomicity is None or self._atomicity.tables is None:
            self._atomicity = read_atomicity(self._dialect, self._fetch)
        atomicity = self._atomicity
        if isinstance(result := self.run(("begin",), ()), SqlError):
            return result._replace(certain=True)
        self._atomicity, self._transaction = atomicity, []
        return atomicity

    def commit(self) -> SqlError | None:
        result = self.run(("commit",), ())
        self._transaction = None
        return result if isinstance(result, SqlError) else None

    def rollback(self) -> bool:
        """Roll back, and return whether that undid every query of the transaction."""
        queries, self._transaction = self._transaction or [], None
        return self._undone(queries, lost=not self._roll_back())

    def run(self, pieces: Sequence[str], values: Sequence[Any]) -> Rows | SqlError:
        """Run one query. After an error no transaction is open."""
        if self._connection is None:
            return SqlError("", "not connected", lost=True)
        query, before = "?".join(pieces), self._total_changes()
        cursor, executed = None, False
        try:
            exact = [to_parameter(each, self._dialect) for each in values]
            text, bound = bind_parameters(pieces, exact, self._module.paramstyle)
            cursor = self._connection.cursor()
            cursor.execute(text, *bound)
            executed = True
            columns = tuple(column[0] for column in cursor.description or ())
            rows = _rows_of(cursor) if columns else ()
            changed = cursor.rowcount
            cursor.close()
            if changed < 0 and self._total_changes() != before:
                # `sqlite3` does not count the rows of a statement that begins with WITH.
                changed = self._fetch("select changes()")[0][0]
        except ReplyTooLarge as error:
            self.close()
            return SqlError(TOO_LARGE, str(error), lost=True, certain=False)
        except Exception as error:
            with contextlib.suppress(Exception):
                if cursor is not None:
                    cursor.close()
            return self._failed(error, query, executed, wrote=self._total_changes() != before)
        shape = analyze_query(query, self._dialect)
        if not shape.transactional:
            self._atomicity = None
        if self._transaction is not None and (self._transaction or not shape.begins):
            self._transaction.append(query)
        return Rows(columns, tuple(tuple(map(to_plan_value, row)) for row in rows), max(0, changed))

    def close(self) -> None:
        self._atomicity = self._transaction = None
        if self._connection is not None:
            connection, self._connection = self._connection, None
            with contextlib.suppress(Exception):
                connection.close()

    def _isolate(self, level: str) -> SqlError | None:
        message = f"{level!r} is not an isolation level"
        if _LEVEL.fullmatch(level):
            for form in _LEVELS:
                result = self.run((form.format(level),), ())
                if not isinstance(result, SqlError):
                    return None
                if result.lost:
                    return result
                message = result.message
        return SqlError("", f"{ISOLATION}: {message}", lasting=True)

    def _fetch(self, query: str) -> Sequence[Sequence[Any]]:
        with contextlib.closing(self._connection.cursor()) as cursor:
            cursor.execute(query)
            return [tuple(row) for row in cursor.fetchall()]

    def _total_changes(self) -> int:
        """Return how many rows this connection has changed; only SQLite counts them."""
        if self._dialect is not Dialect.SQLITE:
            return 0
        return int(self._connection.total_changes)

    def _roll_back(self) -> bool:
        """Roll back, and return whether the connection is still alive."""
        try:
            self._connection.rollback()
        except Exception:
            return False
        return not getattr(self._connection, "closed", False)

    def _is_cut_off(self, error: Exception) -> bool:
        """Return whether an error has ended the connection.

        A rollback does not show that if the driver skips it outside a transaction, as pg8000 does.
        """
        is_named = any(map(_CONNECTION_EXCEPTION.fullmatch, codes_of(error)))
        if not (is_named or self._is_of_transport(error)):
            return False
        try:
            self._fetch("select 1")
        except Exception as repeated:
            return is_named or self._is_of_transport(repeated)
        return False

    def _is_of_transport(self, error: Exception) -> bool:
        """Return whether an error may have come from the connection, and not from the server."""
        names = ("InterfaceError", "OperationalError")
        kinds = tuple(getattr(self._module, name, OSError) for name in names)
        return isinstance(error, OSError) or (isinstance(error, kinds) and not codes_of(error))

    # The following methods decide whether an error proves that nothing was committed.

    def _failed(self, error: Exception, query: str, executed: bool, *, wrote: bool) -> SqlError:
        """Roll back, and classify an error.

        `executed` means that the error arose while the result was read. `wrote` means that SQLite
        counted changed rows, as it does for the rows that OR FAIL keeps.
        """
        earlier, self._transaction = self._transaction, None
        found = _to_sql_error(error, lost=not self._roll_back() or self._is_cut_off(error))
        is_programming_error = isinstance(error, self._module.ProgrammingError)
        shape = analyze_query(query, self._dialect)
        unsent = (
            not (found.code or found.lost or executed)
            and (is_programming_error or isinstance(error, UnicodeEncodeError))
        )  # fmt: skip
        rejected = unsent or (
            self._dialect is Dialect.MYSQL
            and not shape.runs_code
            and bool(found.names & MYSQL_REJECTED)
        )
        rolled_back = not found.lost and bool(found.names & ROLLED_BACK[self._dialect])
        if earlier is not None:
            # Before COMMIT any error is safe, because this client never sends the COMMIT.
            uncommitted = rejected or rolled_back or not shape.ends
            # DDL commits the earlier queries even when it is rejected, unless it cannot be parsed.
            unparsed = unsent or _SYNTAX_ERROR_OF_MYSQL in found.names
            harmless = rejected and (unparsed or shape.transactional or not earlier)
            queries = earlier if harmless else [*earlier, query]
            certain = uncommitted and self._undone(queries, lost=found.lost)
        else:
            certain = rejected or (rolled_back and not wrote and self._is_atomic(query))
        return found._replace(
            certain=certain, lasting=is_programming_error or found.code == _SQLITE_INVALID_QUERY
        )

    def _is_atomic(self, query: str) -> bool:
        """Return whether a query that was sent without BEGIN ran as one transaction."""
        if self._dialect is Dialect.POSTGRES:
            return is_atomic_in_postgres(query, self._fetch)
        return self._undone([query], lost=False)

    def _undone(self, queries: Sequence[str], *, lost: bool) -> bool:
        """Return whether the preceding rollback or connection loss undid all the queries."""
        if self._dialect is not Dialect.MYSQL:
            return all(map(Atomicity(self._dialect).undoes, queries))
        if not lost:
            with contextlib.suppress(Exception):
                if any(row[1] == _INCOMPLETE_ROLLBACK for row in self._fetch("show warnings")):
                    return False
            self._atomicity = read_atomicity(self._dialect, self._fetch)
        return all(map((self._atomicity or Atomicity(self._dialect, None)).undoes, queries))


def _to_sql_error(error: Exception, *, lost: bool) -> SqlError:
    codes = codes_of(error)
    families = filter(None, map(code_family, codes))
    message = " ".join(str(error).split("\n")[0].split()) or type(error).__name__
    code = codes[0] if codes else ""
    return SqlError(code, message[:_MAX_MESSAGE], lost, names=frozenset({*codes, *families}))


def _dialect(module: str, connection: Any) -> Dialect:
    """Return the dialect of a connection, even if a user module wraps the driver."""
    modules = (*(each.__module__ for each in type(connection).__mro__), module)
    known = (each for each in map(dialect_of, modules) if each is not Dialect.OTHER)
    if (dialect := next(known, None)) is not None:
        return dialect
    return Dialect.SQLITE if hasattr(connection, "total_changes") else Dialect.OTHER


def _enable_autocommit(connection: Any) -> None:
    """Enable autocommit. PEP 249 does not specify how, so this tries each driver's convention."""
    if callable(getattr(connection, "autocommit", None)):
        connection.autocommit(True)
    elif getattr(connection, "autocommit", _LEGACY_AUTOCOMMIT) != _LEGACY_AUTOCOMMIT:
        connection.autocommit = True
    else:
        connection.isolation_level = None


def bind_parameters(
    pieces: Sequence[str], values: Sequence[Any], style: str
) -> tuple[str, tuple[Any, ...]]:
    """Return the query text in the driver's parameter style, and the parameters to bind."""
    if not values:
        return "".join(pieces), ()
    if style in ("format", "pyformat"):
        pieces = [piece.replace("%", "%%") for piece in pieces]
    names = [f"v{number}" for number in range(1, len(values) + 1)]
    marks: dict[str, Callable[[str], str]] = {
        "qmark": lambda name: "?",
        "format": lambda name: "%s",
        "numeric": lambda name: f":{name[1:]}",
        "named": lambda name: f":{name}",
        "pyformat": lambda name: f"%({name})s",
    }
    mark = marks[style]
    pairs = zip(names, pieces[1:], strict=True)
    text = pieces[0] + "".join(mark(name) + piece for name, piece in pairs)
    by_name = style in ("named", "pyformat")
    return text, (dict(zip(names, values, strict=True)) if by_name else tuple(values),)


def codes_of(error: Exception) -> list[str]:
    """Return the SQLSTATE of an error, and the server-specific number or name."""
    codes = [getattr(error, name, None) for name in ("sqlstate", "pgcode", "sqlite_errorname")]
    match error.args[0] if error.args else None:
        case int(number):  # PyMySQL, mysqlclient, MySQL Connector
            codes.append(str(number))
        case {"C": state}:  # pg8000
            codes.append(state)
        case str(state) if len(error.args) > 1 and _SQLSTATE.fullmatch(state):  # pyodbc
            codes.append(state)
        case _ if isinstance(errno := getattr(error, "errno", None), int):  # MariaDB Connector
            codes.append(str(errno))
    return [code for code in codes if code and isinstance(code, str)]


def to_parameter(value: Any, dialect: Dialect) -> Any:
    """Send a number as a decimal, because a server calculates inexactly with a float."""
    if isinstance(value, list):
        return [to_parameter(each, dialect) for each in value]
    if not isinstance(value, float) or not math.isfinite(value):
        return value
    is_long = isinstance(value, LongNumber) and not value.is_endless
    if dialect is Dialect.SQLITE:
        # It has no decimals. A column of numbers converts the digits, and one of text keeps them.
        return repr(value) if is_long else float(value)
    return Decimal(repr(value)) if is_long or dialect is not Dialect.OTHER else float(value)


def to_plan_value(value: Any) -> Any:
    """Convert a column value to one of the plan language's types."""
    match value:
        case None | bool() | int() | str():
            return value
        case float():
            return parse_decimal(repr(value))
        case Decimal():
            return plain_number(value)
        case list() | tuple():
            return [to_plan_value(each) for each in value]
        case dict():
            return {str(key): to_plan_value(each) for key, each in value.items()}
        case bytes() | bytearray() | memoryview():
            return HexBytes(bytes(value).hex())
    return str(value)
