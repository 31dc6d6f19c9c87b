"""Every SQLSTATE of a broken server counts against its recovery, and no conflict does.

The simulator cannot run an SQL driver, so this law is tested on the classes of the replies.
"""

import pytest

from planc_runtime.clients.status_classes import class_of_sql_error
from planc_runtime.engine.clients.answers import Answer, answer_of
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.declarations.entities import Client, Operation

CLIENT = Client(
    "db",
    "sql",
    operations={
        "read": Operation("read", ("k",)),
        "write": Operation("write", ("k", "v")),
        "place": Operation("place", ("order",)),
    },
)
OF_BROKEN_SERVERS = {
    "08006": "connection failure",
    "25006": "read-only transaction",
    "25P02": "failed transaction",
    "28P01": "invalid password",
    "3D000": "unknown database",
    "40001": "serialization failure",
    "42501": "insufficient privilege",
    "42P01": "undefined table",
    "53100": "disk full",
    "53300": "too many connections",
    "55P03": "lock not available",
    "57P03": "cannot connect now",
    "58030": "I/O error",
    "HY000": "general error",
    "XX000": "internal error",
    "XX001": "data corrupted",
    "SQLITE_CORRUPT": "malformed database",
    "SQLITE_IOERR": "I/O error",
}


def answer(code, operation, outcome):
    """A driver names an error by its code and by the class of that code."""
    return answer_of(CLIENT, operation, class_of_sql_error({code, code[:2]}, outcome))


@pytest.mark.parametrize("code", OF_BROKEN_SERVERS)
def test_an_error_is_an_error_whatever_its_sqlstate(code):
    outcomes = (Outcome.FAIL, Outcome.UNKNOWN)

    answers = {answer(code, name, each) for name in CLIENT.operations for each in outcomes}

    assert answers == {Answer.ERROR}, OF_BROKEN_SERVERS[code]


@pytest.mark.parametrize("code", ["23503", "23505", "23514", "SQLITE_CONSTRAINT_UNIQUE"])
def test_a_violated_constraint_shows_a_server_that_works(code):
    assert answer(code, "place", Outcome.FAIL) is Answer.SERVED
