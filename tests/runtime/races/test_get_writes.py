"""A GET that changes a record is a write, unless a line of the plan allows its bookkeeping."""

import time
from unittest.mock import Mock

import pytest

from planc_runtime.databases.contents import TableRows
from planc_runtime.plan.statements.overlaps import CallRule
from planc_runtime.races.judge.bookkeeping import tables_like_bookkeeping
from planc_runtime.races.judge.relevance import Relevance
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.get_writes import GetWrites
from planc_vocabulary.overlaps import BOOKKEEPING, UNTESTED

POST = {"id": 1, "views": 7, "seen": None}


def change_to(*rows):
    return change_between(*({"posts": TableRows(("id",), list(e))} for e in ([POST], rows)))


@pytest.mark.parametrize(
    ("rule", "is_write"),
    [
        (CallRule(BOOKKEEPING, "api.show", None), False),
        (CallRule(BOOKKEEPING, "api.show", "posts"), False),
        (CallRule(BOOKKEEPING, "api.show", "visits"), True),
        (CallRule(BOOKKEEPING, "api.list", None), True),
        (CallRule(UNTESTED, "api.show", None), True),
    ],
)
def test_only_its_own_line_keeps_a_counting_get_a_read(rule, is_write):
    finder, read = GetWrites(Mock(relevance=Relevance()), [rule]), Mock(**{"call.name": "api.show"})

    assert bool(finder.records_in(read, change_to(POST | {"views": 8}))) == is_write


@pytest.mark.parametrize(
    ("rows", "shown", "is_proposed"),
    [
        pytest.param([POST | {"views": 8, "seen": int(time.time())}], [], True, id="a count"),
        pytest.param([POST, {"id": 2, "seen": "by a robot"}], [], True, id="a log"),
        pytest.param([POST | {"views": 8}], ["8"], False, id="the next number"),
        pytest.param([POST | {"views": 6}], [], False, id="a credit"),
        pytest.param([POST, {"id": 2, "seen": "x7f"}], ["x7f"], False, id="a new code"),
        pytest.param([POST, {"id": 2, "views": 1}], [], False, id="a row of numbers"),
        pytest.param([], [], False, id="a deletion"),
    ],
)
def test_init_proposes_the_line_only_for_bookkeeping(rows, shown, is_proposed):
    assert bool(tables_like_bookkeeping(change_to(*rows), shown)) == is_proposed
