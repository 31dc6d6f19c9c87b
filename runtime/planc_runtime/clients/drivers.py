"""A connection to a database, by any driver of the Python Database API 2.0 (PEP 249).

It stands where Python of the plan's author does, and may block. What goes wrong is returned as
data: which error it was, and whether the transaction can have been committed all the same.
"""

from __future__ import annotations

import contextlib
import importlib
import re
from collections.abc import Callable, Sequence
from decimal import Decimal
from typing import Any, NamedTuple

from planc_runtime.clients.spec import Endpoint

_LOGIN = re.compile(
    r"password|authenticat|access denied|does not exist|unknown database|pg_hba|not permitted", re.I
)
"""What databases say of a connection that they will never take: no driver has a code for it."""
_LEVEL = re.compile(r"[A-Za-z]+( [A-Za-z]+)*")
_LEVELS = (
    "set session characteristics as transaction isolation level {}",
    "set session transaction isolation level {}",
)
"""As the standard has it, and as MySQL and MariaDB do."""
_DOUBTFUL = ("08", "40003", "57P", "58", "XX")
"""States by which a server does not say that it did nothing: it shuts down, or is in trouble."""
_MISTAKE_OF_SQLITE = "SQLITE_ERROR"
"""A query that cannot be understood, which `sqlite3` does not call a mistake of the program."""
_BY_LEVEL = -1
"""`autocommit` of `sqlite3` since Python 3.12. Set to True, it makes `rollback()` do nothing."""
_FIRST = 200
ISOLATION = "isolation"
"""What a trouble with the level begins with."""


class Rows(NamedTuple):
    """What a query returned."""

    columns: tuple[str, ...] = ()
    rows: tuple[tuple[Any, ...], ...] = ()
    changed: int = 0


class Trouble(NamedTuple):
    """Why a query, or a connection, came to nothing."""

    code: str
    """The SQLSTATE, or what the driver has instead; "" where there is none."""
    said: str
    lost: bool = False
    """Whether the connection is gone."""
    certain: bool = True
    """Whether nothing can have been committed."""
    lasting: bool = False
    """Whether it would be the same next time: a wrong password, a query that makes no sense."""


class Driver:
    def __init__(self, endpoint: Endpoint) -> None:
        self._module: Any = None
        self._connection: Any = None
        self._within = False
        """Whether a transaction has begun that needs its COMMIT."""

    def open(self, module: str, given: dict[str, Any], isolation: str | None) -> Trouble | None:
        """Connect; each query is a transaction of its own until `begin`."""
        self.close()
        self._module = importlib.import_module(module)
        try:
            self._connection = self._module.connect(**given)
            _commit_each(self._connection)
            return self._isolate(isolation) if isolation else None
        except (TypeError, self._module.ProgrammingError) as mistake:
            return self._trouble(mistake)._replace(lasting=True)
        except Exception as trouble:
            found = self._trouble(trouble)
            self.close()
            return found._replace(lasting=_LOGIN.search(found.said) is not None)

    def begin(self) -> Trouble | None:
        return self._command("begin")

    def commit(self) -> Trouble | None:
        self._within = False
        return self._command("commit")

    def rollback(self) -> None:
        with contextlib.suppress(Exception):
            self._connection.rollback()
        self._within = False

    def run(self, pieces: Sequence[str], values: Sequence[Any]) -> Rows | Trouble:
        """Run one query."""
        if self._connection is None:
            return Trouble("", "not connected", lost=True)
        try:
            text, bound = written(pieces, values, self._module.paramstyle)
            cursor = self._connection.cursor()
            cursor.execute(text, *bound)
            columns = tuple(column[0] for column in cursor.description or ())
            rows = cursor.fetchall() if columns else ()
            changed = max(0, cursor.rowcount)
            cursor.close()
        except Exception as trouble:
            found = self._trouble(trouble)
            mistaken = isinstance(trouble, self._module.ProgrammingError)
            return found._replace(lasting=mistaken or found.code == _MISTAKE_OF_SQLITE)
        return Rows(columns, tuple(tuple(map(plain, row)) for row in rows), changed)

    def close(self) -> None:
        if self._connection is not None:
            connection, self._connection = self._connection, None
            with contextlib.suppress(Exception):
                connection.close()

    def _command(self, word: str) -> Trouble | None:
        done = self.run((word,), ())
        if isinstance(done, Trouble):
            return done
        self._within = word == "begin"
        return None

    def _isolate(self, level: str) -> Trouble | None:
        said = f"{level!r} is no isolation level"
        for form in _LEVELS if _LEVEL.fullmatch(level) else ():
            done = self.run((form.format(level),), ())
            if not isinstance(done, Trouble):
                return None
            if done.lost:
                return done
            said = done.said
        return Trouble("", f"{ISOLATION}: {said}", lasting=True)

    def _trouble(self, error: Exception) -> Trouble:
        """Say what an error means, and leave no transaction behind it.

        A server that still talks to us after an error has undone what it refused.
        """
        within, self._within = self._within, False
        code = code_of(error)
        lost = self._connection is None
        if not lost:
            try:
                self._connection.rollback()
                lost = bool(getattr(self._connection, "closed", False))
            except Exception:
                lost = True
        doubtful = code.startswith(_DOUBTFUL) if code else lost
        said = " ".join(str(error).split("\n")[0].split()) or type(error).__name__
        return Trouble(code, said[:_FIRST], lost, certain=within or not (doubtful or lost))


def _commit_each(connection: Any) -> None:
    """Let each query be a transaction of its own: PEP 249 has no word for it, drivers have."""
    if callable(getattr(connection, "autocommit", None)):
        connection.autocommit(True)
    elif getattr(connection, "autocommit", _BY_LEVEL) != _BY_LEVEL:
        connection.autocommit = True
    else:
        connection.isolation_level = None


def written(
    pieces: Sequence[str], values: Sequence[Any], style: str
) -> tuple[str, tuple[Any, ...]]:
    """Return a query as a driver takes it, and its values apart from it."""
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


def code_of(error: Exception) -> str:
    """Return the SQLSTATE of an error, or the number or name that its driver knows it by."""
    for name in ("sqlstate", "pgcode", "sqlite_errorname"):
        if isinstance(code := getattr(error, name, None), str):
            return code
    first = error.args[0] if error.args else None
    return str(first) if isinstance(first, int) else ""


def plain(value: Any) -> Any:
    """Return a value of a column as a plan knows values."""
    match value:
        case None | bool() | int() | float() | str():
            return value
        case Decimal():
            return int(value) if value == value.to_integral_value() else float(value)
        case list() | tuple():
            return [plain(each) for each in value]
        case dict():
            return {str(key): plain(each) for key, each in value.items()}
        case bytes() | bytearray() | memoryview():
            return bytes(value).hex()
    return str(value)
