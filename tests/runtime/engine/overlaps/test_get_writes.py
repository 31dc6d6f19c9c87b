"""A GET that updates the statistics of its route remains a read."""

from decimal import Decimal
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.optional.overlaps.changes import Aspect, Change, Place
from planc_runtime.optional.overlaps.get_writes import GetWrites

UPDATE = "update metrics set total_time = total_time + 7"


def call(name, tables, *texts, is_get=False):
    change = Change({Place(Aspect.CELL, table, name, name): Decimal(7) for table in tables})
    return Mock(
        call=SimpleNamespace(name=name, is_declared_read=is_get),
        change=change,
        at_response=change,
        opens_session=False,
        statements=[
            SqlStatement("web", "1", "", text, 0.0, changes=not text.startswith("select"))
            for text in texts
        ],
    )


def looks_like_write(read, *others):
    observer = Mock()
    observer.relevance.bookkeeping.keyed_by_credential = set()
    observer.relevance.with_bookkeeping = lambda change: change.facts
    return GetWrites(observer, Mock(), [read, *others]).looks_like_write(read)


SHOW = call("show", ["metrics"], "select * from alerts", UPDATE, is_get=True)
CREATE = call("create", ["alerts", "metrics"], UPDATE)
DELETE = call("delete", ["alerts", "metrics"], UPDATE)


def test_a_get_that_only_updates_the_statistics_is_a_read():
    assert not looks_like_write(SHOW, CREATE, DELETE)


@pytest.mark.parametrize(
    "calls",
    [
        pytest.param([SHOW, CREATE, CREATE], id="only one operation shares the table"),
        pytest.param([SHOW, CREATE, call("reset", ["metrics"])], id="it is a write's record"),
        pytest.param(
            [SHOW, CREATE, DELETE, call("report", [], "select * from metrics", is_get=True)],
            id="a call queries the table",
        ),
        pytest.param(
            [call("show", ["metrics"], "", is_get=True), CREATE, DELETE],
            id="the statements have no text",
        ),
        pytest.param(
            [call("ping", ["alerts", "metrics"], UPDATE, is_get=True), CREATE, DELETE],
            id="it also changes a record",
        ),
    ],
)
def test_any_other_change_makes_it_a_write(calls):
    assert looks_like_write(*calls)
