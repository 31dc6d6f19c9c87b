"""What the values in the answers to two overlapping calls show."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from planc_runtime.databases.contents import TableRows
from planc_runtime.races.judge import answer_values
from planc_runtime.races.judge.answer_values import Orders
from planc_runtime.races.stack.table_comparison import change_between


def reply(value):
    return Mock(fields={"status": 200, "json": {"code": value}}, succeeded=True, last_step=None)


def run(answers, stored=""):
    """Each word is the answer to one call, or the code of one new row."""
    rows = [{"id": 100 + at, "code": code} for at, code in enumerate(stored.split())]
    write = SimpleNamespace(entry=SimpleNamespace(reply=reply("1")))
    return SimpleNamespace(
        writes=[write, write],
        replies=[reply(each) for each in answers.split()],
        change=change_between({}, {"links": TableRows(("id",), rows)}),
    )


@pytest.mark.parametrize(
    ("ab", "ba", "trial", "loser"),
    [
        (run("p p", "p"), run("q q", "q"), run("x y", "x"), 1),
        (run("p p", "p"), run("q q", "q"), run("x x", "x"), None),
        pytest.param(run("p q", "q"), run("r s", "r"), run("x y", "x"), None, id="also in series"),
        pytest.param(run("p q"), run("r s"), run("x y"), None, id="the id of a request"),
    ],
)
def test_a_code_must_be_stored_if_each_order_stores_it(ab, ba, trial, loser):
    dead = answer_values.dead_value(trial, Orders(ab, ba))

    assert (dead and dead.call) == loser


@pytest.mark.parametrize(
    ("answers", "is_mixed", "is_wrong"),
    [("1 2", False, False), ("2 1", False, False), ("1 1", True, False), ("1 3", True, True)],
)
def test_each_value_must_be_that_of_some_order(answers, is_mixed, is_wrong):
    references = [Orders(run("1 2"), run("2 1"))] * 2

    assert bool(answer_values.unlike_answer(run(answers), references)) == is_mixed
    assert bool(answer_values.answer_of_no_order(run(answers), references)) == is_wrong


def test_a_value_that_differs_between_equal_runs_is_not_compared():
    references = [Orders(run("1 2"), run("2 1")), Orders(run("3 4"), run("4 3"))]

    assert answer_values.unlike_answer(run("5 6"), references) is None


@pytest.mark.parametrize(
    ("in_series", "trial", "is_one"),
    [
        (run("p q", "p q"), run("p p", "p"), True),
        (run("p q", "p q"), run("p q", "p"), False),
        pytest.param(run("1 2", "2"), run("1 1", "1"), False, id="a counter in one row"),
        pytest.param(run("p q", "p q"), run("p p", "p p"), False, id="a log names an old record"),
    ],
)
def test_two_calls_are_one_if_both_answers_name_its_row(in_series, trial, is_one):
    assert answer_values.name_one_new_row(trial, in_series) == is_one
