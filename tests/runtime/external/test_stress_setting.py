"""A running system gets a stress run only if the plan asks for one."""

from functools import partial

import pytest

from planc_vocabulary.scenario_facts import Facts
from planc_vocabulary.scenario_runs import Run, default_clients_of_running_system

pytestmark = [pytest.mark.process, pytest.mark.realtime]


@pytest.mark.parametrize(("setting", "runs"), [("", 1), ("stress on", 2)])
def test_stress_is_off_by_default(project, setting, runs):
    checks = "expect history is linearizable; expect availability >= 50%"
    project.write(f"{setting}; run registers; {checks}")

    summary = project.run()

    assert summary.verdict == "passed", summary.because
    assert summary.runs_line.count("60 operations") == runs
    assert any("no race was provoked" in each for each in summary.remarks) == (runs == 1)


def test_a_running_system_gets_four_clients_only_for_races():
    checked = Facts(properties=frozenset({"linearizable"}))
    clients = partial(default_clients_of_running_system, is_counted=False)

    assert [clients(checked, run) for run in (Run.DECLARED, Run.STRESS)] == [1, 4]
    assert clients(Facts(), Run.STRESS) == 1
