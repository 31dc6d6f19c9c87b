"""Tests for the warnings about `fail on` and `unknown on` codes that can never match."""

import pytest
from tests.compiler.analysis.conftest import Codes

BODIES = {
    "sql": "connect port 1",
    "redis": 'read(k) command ["GET", k]',
    "tcp": 'read(k) line "GET {k}"',
    "exec": 'read(k) run "get {k}"',
}


def library(over: str, *lines: str) -> str:
    body = "\n".join((*lines, BODIES[over.split()[0]]))
    return f'library "x"\nclient c over {over} {{\n{body}\n}}\n'


@pytest.mark.parametrize(
    ("over", "matching", "never"),
    [
        ('sql "psycopg"', "40P01, 40, 08006, 0A000, P0001, timeout", "1213 SQLITE_BUSY 5xx 503"),
        ('sql "pymysql"', "1213, 40001, 23, HY000, connection lost", "SQLITE_BUSY 409 DEAD_LOCK"),
        ('sql "sqlite3"', "SQLITE_BUSY, SQLITE_IOERR_FSYNC", "40001 SQLITE_BUZY SQLITE_BUSY_NOW"),
        ('sql "json"', "40001, 1205, 60, SQLITE_BUSY", "4xx"),
        ("redis", "WRONGTYPE, ERR, connection refused", "5xx 503"),
        ("tcp", "timeout, connection lost", "4xx 404"),
        ("exec", "timeout", "124"),
    ],
)
def test_names_that_match_and_names_that_never_do(
    codes: Codes, over: str, matching: str, never: str
) -> None:
    assert codes(library(over, f"unknown on {matching}")) == []
    names = never.split()
    assert codes(library(over, f"fail on {', '.join(names)}")) == [("PLC0490", 3)] * len(names)


def test_a_code_whose_class_is_unknown_cannot_be_fail(codes: Codes) -> None:
    assert codes(library('sql "psycopg"', "fail on 23505", "unknown on 23")) == [("PLC0490", 3)]
    assert codes(library('sql "psycopg"', "fail on 23", "unknown on 23505")) == []
