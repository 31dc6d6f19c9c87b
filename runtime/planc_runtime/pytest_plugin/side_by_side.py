"""Pytest plug-in with which `planc run` runs scenarios at once while the host has idle time.

A scenario runs ahead of its test, in a fork. When it has ended, its test goes through pytest's
usual protocol and takes the result, so reports, marks and `-x` work as without forks. All other
tests run in the session's process while no fork exists.
"""

import sys
from collections.abc import Generator
from contextlib import closing

import pytest

from planc_host.system_calls.processes import FORKS_ANY_WORK
from planc_host.system_calls.resources import idle_cpus
from planc_runtime.pytest_plugin.execution import RESULT_AHEAD
from planc_runtime.pytest_plugin.project_setup import has_own_loop
from planc_runtime.pytest_plugin.scenario_items import declaration_of
from planc_runtime.pytest_plugin.session import SessionReporter, request_of
from planc_vocabulary.scenario_facts import Feature
lazy from planc_runtime.pytest_plugin.backend_attempts import backends_for
lazy from planc_runtime.pytest_plugin.scheduler import Scheduler, has_further_runs, starts_cluster
lazy from planc_runtime.pytest_plugin.simulation_lanes import SimulationLanes

_IN_SEQUENCE = ("collectonly", "setuponly", "usepdb", "trace", "stepwise", "cov_source")
"""The options of pytest and its plug-ins that need each test to run in this process."""
_WORTH_A_FORK = 10.0
"""The simulated seconds of load that take longer than the start of a lane."""


class SideBySide:
    def __init__(self, session: SessionReporter) -> None:
        self._session = session
        self._scheduler: Scheduler | None = None
        self._lanes: SimulationLanes | None = None

    def pytest_runtestloop(self, session: pytest.Session) -> bool | None:
        config = session.config
        is_chosen = config.getoption("numprocesses", None) is not None
        is_chosen |= config.getoption("dist", "no") != "no" or hasattr(config, "workerinput")
        if is_chosen or session.testsfailed or not _may_overlap(session) or not FORKS_ANY_WORK:
            return None
        if any(config.getoption(name, None) for name in _IN_SEQUENCE) or has_own_loop(config):
            return None
        if request_of(config).backend == "sim" and all(map(_begins_on_sim, session.items)):
            self._start_lanes(session)
            return None
        items = session.items
        if sum(map(starts_cluster, items)) < 2 and not any(map(has_further_runs, items)):
            return None
        with closing(Scheduler(self._session, session.items)) as scheduler:
            self._scheduler = scheduler
            for item, following in scheduler.turns():
                config.hook.pytest_runtest_protocol(item=item, nextitem=following)
                if scheduler.is_interrupted:
                    continue  # `-x` would remove the interrupted runs, and hide the interrupt.
                if session.shouldfail:
                    scheduler.discard_unreported()
                    raise session.Failed(session.shouldfail)
                if session.shouldstop:
                    raise session.Interrupted(session.shouldstop)
        return True

    def _start_lanes(self, session: pytest.Session) -> None:
        request = request_of(session.config)
        if request.coverage or request.skip_known_bugs or _is_traced():
            return
        lengths = [_seconds_of_load(each) for each in session.items]
        if sum(lengths) - max(lengths) >= _WORTH_A_FORK and (count := idle_cpus()) > 1:
            self._lanes = SimulationLanes(self._session, session.items)
            self._lanes.start(count)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> Generator[None]:
        try:
            return (yield)
        except BaseException:
            # In sequence, the scenario would not have run.
            if self._lanes is not None and RESULT_AHEAD in item.stash:
                self._lanes.close()
            raise

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_sessionfinish(self) -> Generator[None]:
        if self._lanes is not None:
            self._lanes.close()
        return (yield)

    @pytest.hookimpl(wrapper=True)
    def pytest_pyfunc_call(self, pyfuncitem: pytest.Function) -> Generator[None, object, object]:
        if self._lanes is not None:
            self._lanes.await_result(pyfuncitem)
        if self._scheduler is None:
            return (yield)
        with self._scheduler.calling(pyfuncitem):
            return (yield)


def _may_overlap(session: pytest.Session) -> bool:
    """A single scenario may still have two runs, or divide the trials of its `explore together`."""
    facts = (each.stated_facts for each in map(declaration_of, session.items) if each)
    return len(session.items) > 1 or any(
        each and (Feature.OVERLAPS in each.features or each.measures) for each in facts
    )


def _begins_on_sim(item: pytest.Item) -> bool:
    """Return whether a test is no scenario, or one that is tried on the simulator first."""
    declaration, offered = declaration_of(item), request_of(item.config).backends
    return declaration is None or backends_for(declaration, offered)[0] == "sim"


def _is_traced() -> bool:
    """Return whether a debugger or a measurement of coverage is attached to this process."""
    tools = (sys.monitoring.DEBUGGER_ID, sys.monitoring.COVERAGE_ID)
    return any(map(sys.monitoring.get_tool, tools)) or sys.gettrace() is not None


def _seconds_of_load(item: pytest.Item) -> float:
    """Estimate the work of a simulated test. One without a load costs about a second of one."""
    if not isinstance(item, pytest.Function) or (declaration := declaration_of(item)) is None:
        return 0.0
    if declaration.stated_facts is not None and not declaration.stated_facts.workloads:
        return 1.0
    name = f"{declaration.plan.source}::{item.originalname}"
    return max(1.0, request_of(item.config).lengths.get(name, 0.0))
