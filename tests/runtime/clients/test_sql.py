"""SQL clients against SQLite, and against fake drivers with scripted failures."""

import asyncio
import random
import sqlite3
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec, Endpoint, OperationSpec, connect
from planc_runtime.clients.errors import ReplyTooLarge
from planc_runtime.clients.spec import Queries, Scope, Statement, TransactionSteps
from planc_runtime.clients.sql.driver import bind_parameters
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.expressions.compiled_expr import compile_expr
from planc_vocabulary.operation_semantics import parse_meaning


def query(*pieces: str, of: tuple[str, ...] = ()) -> Callable[[Scope], Statement]:
    return lambda names: Statement(pieces, tuple(names[name] for name in of))


def operation(
    means: str, parameters: tuple[str, ...], *queries: Callable[[Scope], Statement], **more: Any
) -> OperationSpec:
    name = means.partition("(")[0]
    meaning = parse_meaning(means)
    return OperationSpec(name, parameters, lambda _: Queries(queries), means=meaning, **more)


READ = operation(
    "read(key)", ("k",), query("select v from lists where k = ", "", of=("k",)),
    returns=lambda names: names["rows"][0][0] if names["rows"] else None,
)  # fmt: skip
APPEND = operation(
    "append(key, value)",
    ("k", "v"),
    query("insert into lists values (", ", ", ")", of=("k", "v")),
)
TWICE = operation(
    "increment(key, amount)",
    ("k", "n"),
    query("select v from lists where k = ", "", of=("k",)),
    lambda names: Statement(
        ("update lists set v = ", " where k = ", ""),
        (names["rows"][0]["v"] + names["n"], names["k"]),
    ),
)
MOVE = operation(
    "write(key, value)",
    ("k", "v"),
    query("insert into lists values ('moved', 1)"),
    query("update lists set v = ", " where k = ", "", of=("v", "k")),
    fails_when=lambda names: names["changed"] == 0,
)
TXN = OperationSpec(
    "txn",
    ("steps",),
    lambda _: TransactionSteps(("read", "append")),
    means=parse_meaning("txn(value)"),
)
OPERATIONS = {each.name: each for each in (READ, APPEND, TWICE, MOVE, TXN)}


def ask(
    calls: list[tuple[str, tuple[Any, ...]]], driver: str = "sqlite3", **given: Any
) -> list[Reply]:
    spec = ClientSpec("db", "sql", OPERATIONS, driver=driver, connect=lambda names: given)

    async def all_of_them() -> list[Reply]:
        where = [Endpoint("n1", "127.0.0.1", 1)]
        connection = connect(spec, where, clock=time.monotonic, rng=random.Random(1))
        await connection.prepare()
        try:
            return [await connection.invoke(*call) for call in calls]
        finally:
            await connection.close()

    return asyncio.run(all_of_them())


@pytest.fixture
def file(tmp_path: Path) -> str:
    path = str(tmp_path / "lists.db")
    with sqlite3.connect(path) as connection:
        connection.execute("create table lists (k text primary key, v int)")
    return path


def test_values_are_always_bound_as_parameters(file: str) -> None:
    strange = "x'; drop table lists; --"
    replies = ask([("append", (strange, 5)), ("read", (strange,)), ("read", ("y",))], database=file)
    assert [reply.value for reply in replies] == [None, 5, None]


def test_a_constraint_violation_is_a_definite_failure(file: str) -> None:
    twice = ask([("append", ("x", 1)), ("append", ("x", 2)), ("read", ("x",))], database=file)
    assert [reply.outcome for reply in twice] == [Outcome.OK, Outcome.FAIL, Outcome.OK]
    assert "UNIQUE" in str(twice[1].error)
    assert twice[2].value == 1


def test_rows_above_the_reply_limit_have_an_unknown_outcome(
    file: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("planc_runtime.clients.sql.driver.MAX_REPLY", 100)
    writes = [("append", ("large", "v" * 101)), ("append", ("small", "v" * 100))]
    *_, large, small = ask([*writes, ("read", ("large",)), ("read", ("small",))], database=file)
    assert (large.outcome, large.error) == (Outcome.UNKNOWN, ReplyTooLarge.word)
    assert small.value == "v" * 100


def test_a_query_sees_the_rows_of_the_one_before(file: str) -> None:
    calls = [("append", ("x", 1)), ("increment", ("x", 2)), ("read", ("x",))]
    assert ask(calls, database=file)[-1].value == 3


@pytest.mark.parametrize("call", [("write", ("nobody", 1)), ("increment", ("nobody", 1))])
def test_a_transaction_that_fails_half_way_leaves_nothing(
    file: str, call: tuple[str, tuple[Any, ...]]
) -> None:
    failed, moved = ask([call, ("read", ("moved",))], database=file)
    assert (failed.outcome, moved.value) == (Outcome.FAIL, None)


def test_steps_run_in_one_transaction(file: str) -> None:
    steps = [["append", "x", 1], ["r", "x", None], ["r", "y", None]]
    again = [["append", "y", 1], ["append", "x", 2]]
    done, refused, read = ask(
        [("txn", (steps,)), ("txn", (again,)), ("read", ("y",))], database=file
    )
    assert done.value == [["append", "x", 1], ["r", "x", 1], ["r", "y", None]]
    assert (refused.outcome, read.value) == (Outcome.FAIL, None)


def returned(text: str, returns: Any, monkeypatch: pytest.MonkeyPatch) -> Reply:
    read = operation("read(key)", ("k",), query(text), returns=compile_expr(returns, None)[0])
    monkeypatch.setitem(OPERATIONS, "read", read)
    return ask([("read", ("x",))], database=":memory:")[0]


def test_columns_of_one_name_keep_their_places(monkeypatch: pytest.MonkeyPatch) -> None:
    second = planc.var("rows")[0][1]
    assert returned("select 1 as a, 2 as a, 3 as b", second, monkeypatch).value == 2


def test_a_misspelt_column_is_not_an_empty_one(monkeypatch: pytest.MonkeyPatch) -> None:
    misspelt = planc.or_none(planc.var("rows")[0]["val"])
    reply = returned("select 1 as v", misspelt, monkeypatch)
    assert reply.outcome is Outcome.UNKNOWN
    assert "no column 'val'; there is v" in str(reply.error)


# The following tests use a fake driver with scripted failures.


class Refusal(Exception):
    sqlstate: str | None = None


class Broken:
    """A connection that fails the queries containing a given word, and can then be lost."""

    autocommit = False
    description = None
    rowcount = 1

    def __init__(self, at: str, state: str | None, *, lost: bool) -> None:
        self.at, self.state, self.lost = at, state, lost

    def cursor(self) -> Broken:
        return self

    def execute(self, text: str, bound: object = ()) -> None:
        if text.startswith(self.at):
            error = Refusal("it says why")
            error.sqlstate = self.state
            raise error

    def rollback(self) -> None:
        if self.lost:
            raise Refusal("the connection is closed")

    def close(self) -> None:
        pass


@pytest.fixture
def driver(monkeypatch: pytest.MonkeyPatch) -> Iterator[SimpleNamespace]:
    made = SimpleNamespace(paramstyle="qmark", ProgrammingError=KeyError, connect=Broken)
    monkeypatch.setitem(sys.modules, "broken_driver", made)
    return made


@pytest.mark.parametrize(
    ("name", "at", "state", "lost", "outcome"),
    [
        ("append", "insert", "40001", False, Outcome.FAIL),
        ("append", "insert", None, False, Outcome.UNKNOWN),
        ("append", "insert", "HY000", False, Outcome.UNKNOWN),
        ("write", "update", "HY000", False, Outcome.FAIL),
        ("write", "commit", "HY000", False, Outcome.UNKNOWN),
        ("write", "commit", "40003", False, Outcome.UNKNOWN),
        ("append", "insert", None, True, Outcome.UNKNOWN),
        ("append", "insert", "57P01", True, Outcome.UNKNOWN),
        ("write", "update", None, True, Outcome.FAIL),
        ("write", "commit", None, True, Outcome.UNKNOWN),
        ("write", "commit", "40001", False, Outcome.FAIL),
        ("write", "commit", "57P01", True, Outcome.UNKNOWN),
    ],
)
def test_what_may_have_been_committed_is_unknown(
    driver: SimpleNamespace, name: str, at: str, state: str | None, lost: bool, outcome: Outcome
) -> None:
    call = (name, ("x", 1))
    [reply] = ask([call], driver="broken_driver", at=at, state=state, lost=lost)
    assert reply.outcome is outcome


def test_a_refused_connection_did_nothing(driver: SimpleNamespace) -> None:
    def refuse() -> None:
        raise OSError("nobody there")

    driver.connect = refuse
    [reply] = ask([("append", ("x", 1))], driver="broken_driver")
    assert (reply.outcome, reply.error) == (Outcome.FAIL, "connection refused: nobody there")


def test_a_wrong_password_is_reported_before_the_workload(driver: SimpleNamespace) -> None:
    def refuse(user: str) -> None:
        raise OSError(f'password authentication failed for user "{user}"')

    driver.connect = refuse
    with pytest.raises(CannotRun, match=r'cannot connect to n1: password .* user "me"'):
        ask([], driver="broken_driver", user="me")


@pytest.mark.parametrize(
    ("style", "text", "bound"),
    [
        ("qmark", "a % ? b", ([1],)),
        ("numeric", "a % :1 b", ([1],)),
        ("named", "a % :v1 b", ({"v1": 1},)),
        ("format", "a %% %s b", ([1],)),
        ("pyformat", "a %% %(v1)s b", ({"v1": 1},)),
    ],
)
def test_every_style_of_parameters(style: str, text: str, bound: tuple[Any, ...]) -> None:
    found, values = bind_parameters(("a % ", " b"), (1,), style)
    assert found == text
    assert tuple(each if isinstance(each, dict) else list(each) for each in values) == bound


def test_sqlite_of_later_pythons_still_rolls_back(driver: SimpleNamespace) -> None:
    connection = SimpleNamespace(autocommit=-1, isolation_level="")
    driver.connect = lambda: connection
    ask([], driver="broken_driver")
    assert (connection.autocommit, connection.isolation_level) == (-1, None)
