"""A worker is held at the commit by which it takes a job, and at none of its other polls."""

from unittest.mock import Mock

import pytest

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.act.job_claims import begun_job_matcher, busy_moment, claim_matcher
from planc_runtime.races.record.jobs import ExpectedCommits
from planc_runtime.races.study.ledger import Ledger


def statement(sender, sql, *, commits=True, time=0.0):
    changes = sql.startswith(("insert", "update"))
    return SqlStatement(sender, sender, sql, sql, time, changes, commits)


def claims(*statements):
    is_claim = claim_matcher({"worker"}, ["jobs", "heartbeats"])
    return [at for at, each in enumerate(statements) if is_claim(each)]


def test_a_poll_before_the_commit_of_the_request_takes_no_job():
    poll = statement("worker", "update jobs set taken = true")
    insert = statement("web", "insert into jobs values (1)", commits=False)

    assert claims(poll, insert, poll, statement("web", "COMMIT"), poll) == [4]


def test_a_claim_in_a_transaction_is_held_at_its_commit():
    assert claims(
        statement("web", "insert into jobs values (1)"),
        statement("worker", "update heartbeats set at = now()"),
        statement("worker", "update jobs set taken = true", commits=False),
        statement("worker", "COMMIT"),
    ) == [3]


def held_at(*work):
    """Return the SQL at which a job is interrupted, whose last statement is among its expected
    commits.
    """
    start = ["insert into jobs values (1)", "update jobs set taken = true"]
    statements = [*map(statement, ("web", "worker"), start, strict=False), *work]
    ledger = Ledger(Mock(), lambda machine: machine, {"worker"})
    expected = ExpectedCommits(commits=ledger.kinds_of(work[-1:]))
    whole = Mock(statements=statements, writes=[Mock(entry=Mock(late=expected))])
    whole.tables = ["jobs", "pages"]
    matches = begun_job_matcher(whole, {"worker"}, ledger)
    return matches and next(each.sql for each in statements if matches(each))


def test_a_job_is_interrupted_when_its_work_has_begun_and_stored_nothing():
    setting = statement("worker", "set autocommit = 1", commits=False)
    read = statement("worker", "select * from pages", commits=False)
    effect = statement("worker", "update pages set indexed = true")

    assert held_at(setting, read, effect) == read.sql
    assert held_at(setting, effect) == "update jobs set taken = true"
    assert held_at() is None


CLAIM, READ, EFFECT = (
    "update jobs set taken = true",
    "select * from pages",
    "update pages set n = 1",
)


@pytest.mark.parametrize(
    ("job", "expected"),
    [
        ({3.0: CLAIM, 4.0: READ, 4.01: EFFECT}, (True, 0.5)),
        ({3.0: CLAIM, 3.25: READ, 5.25: EFFECT, 60.0: READ}, (True, 1.25)),
        ({2.0: READ, 2.01: EFFECT}, (False, 1.0)),
        ({3.0: CLAIM, 3.01: READ, 3.02: EFFECT}, None),
    ],
)
def test_a_stop_aims_at_the_longest_time_between_the_statements_of_a_job(job, expected):
    work = [statement("worker", sql, commits=sql != READ, time=at) for at, sql in job.items()]
    ledger = Ledger(Mock(), lambda machine: machine, {"worker"})
    late = ExpectedCommits(commits=ledger.kinds_of([statement("worker", EFFECT)]))
    statements = [statement("web", "insert into jobs values (1)"), *work]
    whole = Mock(statements=statements, writes=[Mock(entry=Mock(late=late))], answered=0.0)
    whole.tables = ["jobs", "pages"]

    moment = busy_moment(whole, {"worker"}, ledger)

    assert (moment and (moment.is_claim is not None, moment.delay)) == expected
