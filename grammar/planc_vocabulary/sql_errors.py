"""Tables of SQL error codes: those that prove a rollback, and those that each driver reports.

The runtime classifies errors by these tables. The compiler uses them to warn about a `fail on` or
`unknown on` that can never match.
"""

from enum import StrEnum


class Dialect(StrEnum):
    POSTGRES = "PostgreSQL"
    MYSQL = "MySQL and MariaDB"
    SQLITE = "SQLite"
    OTHER = "other databases"


_DRIVERS = {
    **dict.fromkeys(("psycopg", "psycopg2", "psycopg2cffi", "pg8000", "pgdb"), Dialect.POSTGRES),
    **dict.fromkeys(("pymysql", "MySQLdb", "mysql", "mariadb", "cymysql"), Dialect.MYSQL),
    **dict.fromkeys(("sqlite3", "pysqlite3", "sqlcipher3"), Dialect.SQLITE),
}

_STANDARD = "0A 21 22 23 25 40001 40002 42 44"
ROLLED_BACK: dict[Dialect, frozenset[str]] = {
    dialect: frozenset(codes.split())
    for dialect, codes in {
        Dialect.POSTGRES: f"{_STANDARD} 2D 3F 40P01 53 54 55 57014 P0",
        Dialect.MYSQL: f"{_STANDARD} 45000 1020 1048 1062 1205 1213 1265 1364 1366 1451 1452 3572 "
        "3819 4025",
        Dialect.SQLITE: "SQLITE_AUTH SQLITE_BUSY SQLITE_CONSTRAINT SQLITE_ERROR SQLITE_LOCKED "
        "SQLITE_MISMATCH SQLITE_READONLY SQLITE_TOOBIG",
        Dialect.OTHER: f"{_STANDARD} 40P01",
    }.items()
}
"""Errors after which the server has rolled back an atomic statement or a COMMIT."""

MYSQL_REJECTED = frozenset({"1044", "1047", "1050", "1064", "1290", "1792", "1836"})
"""Errors by which MySQL and MariaDB reject a statement before they execute any part of it."""

SQLITE_CODES = frozenset(
    f"SQLITE_{name}"
    for name in (
        "ABORT", "AUTH", "BUSY", "CANTOPEN", "CONSTRAINT", "CORRUPT", "ERROR", "FULL", "INTERNAL",
        "INTERRUPT", "IOERR", "LOCKED", "MISMATCH", "MISUSE", "NOLFS", "NOMEM", "NOTADB",
        "NOTFOUND", "PERM", "PROTOCOL", "RANGE", "READONLY", "SCHEMA", "TOOBIG",
    )
)  # fmt: skip
"""The primary result codes of SQLite that are errors."""


def dialect_of(module: str) -> Dialect:
    """Return the dialect of a driver from the name of its module."""
    return _DRIVERS.get(module.partition(":")[0].partition(".")[0], Dialect.OTHER)


def code_family(code: str) -> str | None:
    """Return the class of an SQLSTATE, or the primary code of an extended SQLite code."""
    if code.startswith("SQLITE_"):
        primary = "_".join(code.split("_")[:2])
        return None if primary == code else primary
    return code[:2] if len(code) == 5 else None
