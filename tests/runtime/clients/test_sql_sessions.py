"""Transactions step by step, on SQLite: it locks the whole file, so that who waits is known."""

import asyncio
import sqlite3
from pathlib import Path

import pytest

from planc_runtime.clients import ClientSpec, Endpoint
from planc_runtime.clients.spec import Statement
from planc_runtime.clients.sql.interleaving_executor import Sessions, SessionStep
from planc_runtime.clients.sql.transport import SqlTransport


@pytest.fixture
def file(tmp_path: Path) -> str:
    path = str(tmp_path / "stock.db")
    with sqlite3.connect(path) as connection:
        connection.execute("create table stock (pieces int)")
        connection.execute("insert into stock values (100)")
    return path


def take(
    file: str, *steps: tuple[str, str], seconds: float = 60, patience: float = 0.1, ahead: int = 0
) -> list[SessionStep]:
    """Execute steps. A session waits `seconds` for a lock, and is blocked after `patience`.

    The first `ahead` steps, whose sessions take no later step, end before the others begin.
    """
    given = {"database": file, "timeout": seconds}
    spec = ClientSpec("db", "sql", {}, driver="sqlite3", connect=lambda names: given)
    turns = [SessionStep(session, Statement((text,))) for session, text in steps]

    async def all_of_them() -> None:
        sessions = Sessions(Endpoint("n1", "127.0.0.1", 1), lambda: SqlTransport(spec), 10.0)
        try:
            await sessions.take(turns[:ahead], patience=30.0)
            await sessions.take(turns[ahead:], patience=patience)
        finally:
            await sessions.close()

    asyncio.run(all_of_them())
    return turns


def test_a_step_waits_for_the_session_that_blocks_it(file: str) -> None:
    turns = take(
        file,
        ("early", "begin immediate"),
        ("late", "begin immediate"),
        ("early", "update stock set pieces = pieces - 30"),
        ("early", "commit"),
        ("late", "update stock set pieces = pieces - 20"),
        ("late", "commit"),
        ("after", "select pieces from stock"),
        # A commit on a busy disk must not be mistaken for a blocked step.
        patience=3.0,
    )
    assert [turn.waited for turn in turns] == [False, True, False, False, False, False, False]
    assert turns[-1].value == [[50]]


def test_a_session_that_failed_takes_no_more_steps_and_leaves_nothing(file: str) -> None:
    turns = take(
        file,
        ("early", "begin"),
        ("early", "update stock set pieces = 0"),
        ("early", "select price from stock"),
        ("early", "commit"),
        ("after", "select pieces from stock"),
        patience=30.0,
    )
    assert [turn.value for turn in turns] == [0, 1, None, None, [[100]]]
    assert "no such column: price" in turns[2].describe()
    assert turns[3].describe() == "early: commit -> not taken"


def test_sessions_that_wait_to_the_end_are_ended(file: str) -> None:
    steps = ("early", "begin immediate"), ("late", "begin immediate")
    turns = take(file, *steps, seconds=0.3, patience=0.01, ahead=1)
    assert turns[1].waited
    assert "database is locked" in turns[1].describe()
