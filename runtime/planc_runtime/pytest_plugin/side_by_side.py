"""Pytest plug-in with which `planc run` runs real scenarios at once while the host has idle time.

A scenario runs ahead of its test, in a fork. When it has ended, its test goes through pytest's
usual protocol and takes the result, so reports, marks and `-x` work as without forks. All other
tests run in the session's process while no fork exists.
"""

from __future__ import annotations

from collections.abc import Generator
from contextlib import closing
from typing import TYPE_CHECKING

import pytest

from planc_runtime.pytest_plugin.project_setup import has_own_loop
from planc_runtime.pytest_plugin.session import Session
from planc_vocabulary.system_calls.processes import FORKS_ANY_WORK

if TYPE_CHECKING:
    from planc_runtime.pytest_plugin.scheduler import Scheduler

_IN_SEQUENCE = ("collectonly", "setuponly", "usepdb", "trace", "stepwise", "cov_source")
"""The options of pytest and its plug-ins that need each test to run in this process."""


class SideBySide:
    def __init__(self, session: Session) -> None:
        self._session = session
        self._scheduler: Scheduler | None = None

    def pytest_runtestloop(self, session: pytest.Session) -> bool | None:
        config = session.config
        is_chosen = config.getoption("numprocesses", None) is not None
        is_chosen |= config.getoption("dist", "no") != "no" or hasattr(config, "workerinput")
        if is_chosen or session.testsfailed or len(session.items) < 2 or not FORKS_ANY_WORK:
            return None
        if any(config.getoption(name, None) for name in _IN_SEQUENCE) or has_own_loop(config):
            return None
        from planc_runtime.pytest_plugin.scheduler import Scheduler, starts_cluster

        if sum(map(starts_cluster, session.items)) < 2:
            return None
        with closing(Scheduler(self._session, session.items)) as scheduler:
            self._scheduler = scheduler
            for item, following in scheduler.turns():
                config.hook.pytest_runtest_protocol(item=item, nextitem=following)
                if session.shouldfail:
                    scheduler.discard_unreported()
                    raise session.Failed(session.shouldfail)
                if session.shouldstop:
                    raise session.Interrupted(session.shouldstop)
        return True

    @pytest.hookimpl(wrapper=True)
    def pytest_pyfunc_call(self, pyfuncitem: pytest.Function) -> Generator[None, object, object]:
        if self._scheduler is None:
            return (yield)
        with self._scheduler.calling(pyfuncitem):
            return (yield)
