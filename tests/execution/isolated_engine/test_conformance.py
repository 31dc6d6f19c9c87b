"""The conformance suite of the backend `docker` passes in a runner container."""

import re

import pytest

from planc_runtime.testing.conformance import plan_suite
from support.isolated_engine import Laptop

pytestmark = [pytest.mark.system, pytest.mark.nightly]

WORLD_TESTS = """
import pytest
from planc_runtime.engine.startup.backend_registry import find_backend
from planc_runtime.testing.conformance import *

@pytest.fixture
def backend():
    return find_backend("docker")
"""


@pytest.mark.parametrize("plan", plan_suite.PLANS)
def test_every_scenario_passes(laptop: Laptop, plan: str) -> None:
    laptop.project = plan_suite.copy_project(laptop.project.with_name("conformance"))
    laptop.planc(*plan_suite.run_command("docker", plan, as_root=True)[3:])


def test_every_fault_has_its_effect(laptop: Laptop) -> None:
    """These tests use the backend directly, so they join the session of a scenario."""
    (laptop.project / "test_world.py").write_text(WORLD_TESTS)
    (laptop.project / "plans/web.plan").write_text(
        'plan "Idle"\nscenario "it waits" { wait 1ms }\n'
    )
    laptop.planc("run", "--", "test_world.py", "--basetemp=/planc-run/tests", "-rs")
    log = (laptop.project / "reports/pytest.log").read_text()
    totals = re.search(r"= (\d+) passed(?:, (\d+) skipped)?.* in ", log)
    assert totals, log
    assert int(totals[1]) > 10 * int(totals[2] or 0) + 40, log
