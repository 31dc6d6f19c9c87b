"""A worker is held at the commit by which it takes a job, and at none of its other polls."""

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.optional.overlaps.job_claims import claim_matcher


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
