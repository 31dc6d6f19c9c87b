"""Tests that a fault without an effect is recorded as applied, and is inconclusive."""

import re
from typing import Any

import pytest

from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict

N2, N3 = 'planc.node(store, "n2")', 'planc.node(store, "n3")'
BETWEEN = f"planc.links_to({N2}, {N3})"
NO_EFFECT = {
    f"planc.partition({N2}, {N3}, seconds=0.5)": "no traffic crossed n2->n3, n3->n2",
    f"planc.partition_one_way({N2}, {N3}, seconds=0.5)": "no traffic crossed n2->n3",
    f"planc.slow({BETWEEN}, 0.1, seconds=0.5)": "no traffic crossed n2->n3",
    f"planc.drop({BETWEEN}, 0.5, seconds=0.5)": "no traffic crossed n2->n3",
    f"planc.limit({BETWEEN}, 1e6, seconds=0.5)": "no traffic crossed n2->n3",
    f"planc.flap({BETWEEN}, 0.2, seconds=0.5)": "no traffic crossed n2->n3",
    f"planc.refuse({N2}, {N3}, seconds=0.5)": "no connection was opened over n3->n2",
    f"planc.fill_disk({N2}, seconds=0.5)": "n2 wrote nothing that needs space",
    f"planc.slow_disk({N2}, by=0.1, seconds=0.5)": "n2 synced nothing",
    f"planc.fail_fsync({N2}, seconds=0.5)": "n2 synced nothing",
    f"planc.exhaust_files({N2}, seconds=0.5)": "n2 opened no file or connection",
    f"planc.fail_names({N2}, seconds=0.5)": "n2 looked up no name",
    f"planc.lose_unsynced({N2}, seconds=0.5)": "n2 had written nothing",
}


@pytest.mark.parametrize("action", NO_EFFECT)
def test_a_fault_without_an_effect_is_inconclusive(project: Any, action: str) -> None:
    summary = project.quiet(f"await s.do({action})")
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE
    (fault,) = summary.faults
    assert (fault.hold.value, fault.met) == ("installed", 0)
    assert fault.effect.startswith(NO_EFFECT[action])
    assert re.search(r"; (add|use|make) ", fault.effect), "the message gives a remedy"
    assert f"`{fault.name}` had no effect: {fault.effect}" in summary.because
    assert ScenarioSummary.read(project.folder).faults == [fault]


def test_one_round_with_an_effect_is_enough_for_its_statement(project: Any) -> None:
    """The first cut affects an idle node, and the second a node that receives requests."""
    path = project.scenario(
        f"""
        async with s.run(load, seconds=2.0) as run:
            run.do(planc.repeat(2, planc.isolate({N2}, seconds=0.2), planc.do_wait(0.5)))
        """
    )
    summary = project.run(path)
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because
    assert sum(fault.met for fault in summary.faults) > 0


def test_a_clock_fault_needs_no_effect(project: Any) -> None:
    path = project.scenario(
        f"""
        await s.do(planc.skew({N2}, by=5.0, seconds=0.01))
        """
    )
    summary = project.run(path)
    assert summary.verdict is ScenarioVerdict.PASSED, summary.because
    assert "cannot affect it" in summary.faults[0].effect


def test_connections_that_are_not_there_cannot_be_cut(project: Any) -> None:
    summary = project.quiet(f"await s.do(planc.cut({N2}))")
    assert summary.verdict is ScenarioVerdict.INCONCLUSIVE
    assert "no connection was open on" in summary.because


def test_older_summaries_have_no_effect_fields() -> None:
    old = FaultSummary.model_validate({"name": "crash n1", "start": 1.0, "hold": "installed"})
    assert old.met is None
