"""A worker is held at the commit by which it takes a job, and at none of its other polls."""

from unittest.mock import Mock

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.optional.overlaps.expected_commits import ExpectedCommits
from planc_runtime.optional.overlaps.job_claims import begun_job_matcher, claim_matcher
from planc_runtime.optional.overlaps.ledger import Ledger


def statement(sender, sql, *, commits=True):
    changes = sql.startswith(("insert", "update"))
    return SqlStatement(sender, sender, sql, sql, 0.0, changes, commits)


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
    statements = [*map(statement, ("web", "worker"), start), *work]
    ledger = Ledger(Mock(), lambda machine: machine, {"worker"})
    expected = ExpectedCommits(commits=ledger.kinds_of(work[-1:]))
    whole = Mock(statements=statements, writes=[Mock(entry=Mock(late=expected))])
    whole.end.contents = ["jobs", "pages"]
    matches = begun_job_matcher(whole, {"worker"}, ledger)
    return matches and next(each.sql for each in statements if matches(each))


def test_a_job_is_interrupted_when_its_work_has_begun_and_stored_nothing():
    setting = statement("worker", "set autocommit = 1", commits=False)
    read = statement("worker", "select * from pages", commits=False)
    effect = statement("worker", "update pages set indexed = true")

    assert held_at(setting, read, effect) == read.sql
    assert held_at(setting, effect) == "update jobs set taken = true"
    assert held_at() is None
