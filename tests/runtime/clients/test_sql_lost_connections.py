"""A lost connection is noticed, even if the driver's rollback sends nothing."""

import sys
from types import SimpleNamespace

import pytest

from planc_runtime.clients.sql.driver import Driver

pytestmark = pytest.mark.unit


class InterfaceError(Exception): ...


class OperationalError(Exception): ...


class ProgrammingError(Exception): ...


@pytest.mark.parametrize(
    ("first", "later", "is_lost"),
    [
        (InterfaceError("network error"), InterfaceError("network error"), True),
        (BrokenPipeError(32, "Broken pipe"), BrokenPipeError(32, "Broken pipe"), True),
        (OperationalError("08S01", "Communication link failure"), InterfaceError("closed"), True),
        (OperationalError("08006", "the foreign server is down"), None, False),
        (OperationalError("conflict on update"), None, False),
        (InterfaceError("cannot bind"), ProgrammingError("42000", "FROM is missing"), False),
    ],
)
def test_an_error_says_whether_the_connection_is_lost(monkeypatch, first, later, is_lost):
    errors = iter([first, later])

    def execute(query):
        if error := next(errors):
            raise error

    cursor = SimpleNamespace(execute=execute, fetchall=list, close=list)
    connection = SimpleNamespace(cursor=lambda: cursor, rollback=list, close=list)
    kinds = {each.__name__: each for each in (InterfaceError, OperationalError, ProgrammingError)}
    module = SimpleNamespace(connect=lambda: connection, paramstyle="qmark", **kinds)
    monkeypatch.setitem(sys.modules, "quiet_driver", module)
    driver = Driver(None)
    driver.open("quiet_driver", {}, None)

    assert driver.run(("update t set v = 1",), ()).lost is is_lost
