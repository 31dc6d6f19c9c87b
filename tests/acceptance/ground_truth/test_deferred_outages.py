"""A stress run leaves a long outage to the declared run, and takes it up again if that passes."""

import sys
from types import SimpleNamespace

import pytest

from planc_runtime.engine import single_run
from planc_runtime.engine.attempts import decision
from planc_runtime.engine.summary import finished_run
from planc_runtime.pytest_plugin.starved_runs import lack_of_cpu

from .recovery_cases import WORKS_AGAIN, Case, has_not_recovered
from .runner import run_plan

pytestmark = pytest.mark.process

BOUND = "expect recovery after each fault < 10s"
HEALTHY, DEAD, SLOW = {}, {"breaks": "all"}, {"breaks": "all", "until": "30"}
SERVICE = """
import recovering, scripted_runs

async def main(node):
    service = recovering.Recovering(node)
    service.traits = scripted_runs.traits
    await service.run()
"""


@pytest.fixture
def play(tmp_path, monkeypatch):
    """Run a scenario as on real servers, with other traits in each run. All must be used."""
    script, assemble = SimpleNamespace(traits={}), single_run.assemble
    monkeypatch.setitem(sys.modules, "scripted_runs", script)
    for module in (decision, finished_run):
        monkeypatch.setattr(module, "traits_of", lambda _: SimpleNamespace(simulated=False))

    def play(*traits, **lines):
        left, runs = list(traits), []

        def begin(config, summary, *others):
            script.traits = left.pop(0)
            runs.append(summary)
            return assemble(config, summary, *others)

        monkeypatch.setattr(single_run, "assemble", begin)
        plan = Case(stress="on", **{"after": BOUND, **lines}).plan
        plan = plan.replace("recovering:main", "scripted:main")
        summary = run_plan(tmp_path, plan, files={"scripted.py": SERVICE}).summary
        assert not left
        [folder] = tmp_path.glob("reports/*/scenarios/*")
        kept = {each.parent.name for each in folder.glob("*/**/summary.json")}
        assert kept in ({"stress"}, {"declared"})
        return summary, runs

    return play


def test_an_outage_of_both_runs_fails_after_two_short_ones(play):
    summary, (stress, declared) = play(DEAD, DEAD)

    assert has_not_recovered(summary)
    assert max(stress.duration, declared.duration) < 15
    [outage] = (each for each in stress.expectations if each.text == WORKS_AGAIN)
    assert (outage.result, outage.measured[:11]) == ("inconclusive", "not decided")


def test_another_failure_of_the_declared_run_leaves_the_outage_undecided(play):
    summary, _ = play(DEAD, HEALTHY, after=f"{BOUND}\n expect availability == 100%")

    assert summary.verdict == "failed"
    assert [e.result for e in summary.expectations if e.text == WORKS_AGAIN] == ["inconclusive"]


def test_a_lasting_outage_of_the_stress_run_alone_still_fails(play):
    summary, _ = play(DEAD, HEALTHY, DEAD)

    assert has_not_recovered(summary)


@pytest.mark.parametrize("repeats", [[SLOW], [HEALTHY, SLOW]], ids=["always", "at times"])
def test_a_circuit_breaker_that_only_clumps_trip_still_passes(play, repeats):
    summary, _ = play(SLOW, HEALTHY, *repeats)

    assert summary.verdict == "passed", summary.because
    assert "the stress run was repeated to wait" in "".join(summary.remarks)


def test_an_outage_that_does_not_come_again_is_no_pass(play):
    summary, _ = play(DEAD, HEALTHY, HEALTHY, HEALTHY)

    assert summary.verdict == "inconclusive"
    assert "did not show its outage again" in "".join(summary.remarks)
    assert not lack_of_cpu(summary, 0.0)


@pytest.mark.parametrize(
    "lines",
    [{"after": f'{BOUND} xfail "slow"'}, {"before": 'xfail "slow"'}],
    ids=["the limit", "the scenario"],
)
def test_a_known_bug_keeps_the_whole_wait(play, lines):
    _, (stress, _) = play(SLOW, HEALTHY, **lines)

    assert stress.duration > 30
