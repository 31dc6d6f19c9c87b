"""Pytest hooks that let a session of bare pytest write its reports despite a late signal."""

from collections.abc import Generator
from contextlib import ExitStack

import pytest

from planc_host.deferred_stops import deferring_stops


class LastVerdict:
    """Defers stop signals from the result of the last test to the end of the session."""

    def __init__(self, session: pytest.Session) -> None:
        self._session = session
        self._decided: set[str] = set()
        self._deferral = ExitStack()
        session.config.add_cleanup(self._deferral.close)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when != "setup" and report.nodeid not in self._decided:
            self._decided.add(report.nodeid)
            if len(self._decided) == self._session.testscollected:
                self._deferral.enter_context(deferring_stops())

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_sessionfinish(self) -> Generator[None]:
        """Also cover a session that ends early, as with `-x`."""
        with deferring_stops():
            return (yield)
