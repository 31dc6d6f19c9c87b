"""Each statement of an overlap is shown as that of the call which has sent it."""

from random import Random

import pytest

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.act.attribution import Course, senders_of


def statements(*steps):
    """Each step has a time and a connection."""
    return [SqlStatement("web", connection, "", "sql", time) for time, connection in steps]


def senders(sent, a, b, needs_no_call=lambda _: False):
    return "".join(
        "AB-"[2 if e is None else e] for e in senders_of(sent, {0: a, 1: b}, needs_no_call)
    )


@pytest.mark.parametrize("seed", range(20))
def test_calls_that_a_lock_lets_go_keep_their_connections_in_any_order(seed):
    later = Random(seed).sample("aaabbb", 6)
    sent = statements((1, "a"), (3, "b"), *enumerate(later, start=6))
    a, b = Course(0, 20, stopped=2, released=5), Course(2.5, 20, stopped=4, released=5)

    assert senders(sent, a, b) == "AB" + "".join(later).upper()


def test_a_statement_that_comes_while_its_call_seems_to_wait_is_its_own():
    sent = statements((1, "a"), (2.6, "a"), (3, "b"), (6, "b"), (7, "a"))
    a, b = Course(0, 20, stopped=2, released=5), Course(2.5, 20, stopped=4, released=5)

    assert senders(sent, a, b) == "AABBA"


def test_the_call_that_has_waited_longest_for_a_lock_gets_it_first():
    sent = statements((6, "x"), (7, "y"), (8, "x"))
    a, b = Course(0, 20, stopped=2, released=5), Course(2.5, 20, stopped=4, released=5)

    assert senders(sent, a, b) == "ABA"


def test_a_connection_that_has_gone_back_to_its_pool_serves_the_other_call():
    sent = statements((1, "x"), (2, "y"), (4, "x"), (7, "y"), (8, "x"))
    a = Course(0, 9, stopped=2, released=6, held=sent[1])

    assert senders(sent, a, Course(3, 5)) == "AABAA"


def test_a_held_job_goes_on_after_both_answers():
    sent = statements((1, "web"), (3, "job"), (5, "web"), (8, "job"))
    a = Course(0, 2, stopped=3, released=7, held=sent[1])

    assert senders(sent, a, Course(4, 6)) == "AABA"


def test_the_statement_of_a_timer_belongs_to_neither_call():
    sent = statements((1, "a"), (3, "timer"), (4, "b"))
    a = Course(0, 9, stopped=1, released=6, held=sent[0])

    assert senders(sent, a, Course(2, 5), lambda each: each.connection == "timer") == "A-B"
