"""Which pairs a run tries, and that chance does not decide whether a write is tested."""

from dataclasses import replace
from itertools import product
from unittest.mock import Mock

import pytest

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.attempts import Attempt, Miss
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.points import Tier
from planc_runtime.races.record.trials import Ending, Method
from planc_runtime.races.search.holds import Distance, distance, holds
from planc_runtime.races.search.interruptions import Interruptions
from planc_runtime.races.search.series import SearchContext
from planc_runtime.races.stack.journal import Journal
from support.scripted_trials import run_of, studied

TABLES = ("jars", "shelves", "labels")


def statements(*texts):
    return [
        SqlStatement("web", "1", text, text, at, text.startswith("UPDATE"), text == "COMMIT")
        for at, text in enumerate(texts)
    ]


def write(reads, changes, aspect=Aspect.ADDED):
    trace = statements(f"SELECT {reads}", f"UPDATE {changes}")
    return studied("shop.write", places=[Place(aspect, changes)], trace=trace)


def test_a_run_tries_each_pair_whose_conflicts_can_form_a_cycle():
    """Without a conflict in each direction, one call can count as the first."""
    for a, b in product(product(TABLES, repeat=2), repeat=2):
        # Each reads, and then changes. A is held between the two, or B is.
        has_cycle = any(
            read == other[1] and changed in other for (read, changed), other in ((a, b), (b, a))
        )
        gap = distance(write(*a), write(*b))

        is_tried = gap is not None and gap <= Distance.READS_TABLE
        assert is_tried == (has_cycle or a[1] == b[1]), (a, b)


@pytest.mark.parametrize("earlier_changes", range(5))
def test_a_row_that_is_saved_unchanged_gets_the_first_hold(earlier_changes):
    own_work = ["SELECT labels", "UPDATE labels"] * earlier_changes
    trace = statements("SELECT jars", *own_work, "UPDATE jars", "UPDATE labels")
    saver = studied("shop.label", places=[Place(Aspect.ADDED, "labels")], trace=trace)
    other = write("shelves", "jars")

    (tier, point), *_ = holds(trace, saver, other)

    assert distance(saver, other) is Distance.SAME_TABLE
    assert (tier, point.statement) == (Tier.BEFORE_REWRITE, trace[-3])


def test_a_deletion_meets_each_write_that_reads_its_table():
    deletion = write("jars", "jars", Aspect.REMOVED)

    assert distance(write("jars", "labels"), deletion) is Distance.READS_TABLE


@pytest.mark.parametrize("has_worked", [True, False])
def test_a_lost_answer_that_misses_its_statement_gets_two_more_attempts(has_worked):
    entry = write("jars", "jars")
    first, later = (
        replace(run_of(entry), statements=statements(*each), tables=TABLES, answered=9)
        for each in (["UPDATE jars", "UPDATE jars", "COMMIT"], ["UPDATE jars", "COMMIT"])
    )
    runner = Mock(observer=Mock(journal=Journal()), **{"session.ledger.workers": ()})
    runner.session.ledger.kinds_of.return_value = entry.late.commits
    runner.known.has_worked.return_value = has_worked
    series = Interruptions(SearchContext(runner, Mock()), first)
    trial, attempts = series.pending[0], []

    while trial:
        attempts.append(trial.point.statement)
        series.pending, series._latest = [], (trial, Attempt(later, Miss.VOID))
        series.note_ending(Ending.VOID)
        trial = next((each for each in series.pending if each.method is Method.LOST_ANSWER), None)

    again = (later if has_worked else first).statements[-1]
    assert attempts == [first.statements[-1], again, again]
