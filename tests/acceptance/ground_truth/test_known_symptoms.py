"""A failure is announced when it occurs, and is not waited out again. All times are virtual."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from planc_runtime.engine import single_run
from planc_runtime.engine.statements import known_symptoms

from .recovery_cases import Case
from .runner import run_plan
from .test_decided_waits import JOBS, REFUSAL

pytestmark = pytest.mark.process

READ = 'eventually within 30s call api.read("a")'
DOWN = "eventually within 30s not store.n1.running"
FAILED, PASSED, CUT = "failed", "passed", "inconclusive"


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return tmp_path_factory.mktemp("symptoms")


@pytest.fixture
def as_on_real_servers(monkeypatch):
    monkeypatch.setattr(known_symptoms, "traits_of", lambda _: SimpleNamespace(simulated=False))


def broken(*lines, traits="breaks=all", **fields):
    return Case(traits, length="3s", after="\n".join(lines), **fields)


def results(summary):
    return [each.result for each in summary.expectations if "within" in each.text]


@pytest.mark.usefixtures("as_on_real_servers")
class TestOnRealServers:
    def test_the_scenario_ends_at_a_known_symptom_and_blames_nothing_else(self, project):
        case = broken(f"repeat 4 times {{ {READ} }}", 'expect call api.read("b")')
        summary = case.run(project).summary

        assert summary.verdict == FAILED
        assert [each.result for each in summary.expectations] == [FAILED, CUT]
        assert "instead of waiting 30 s again" in summary.expectations[1].measured
        assert summary.not_reached[-1].text == 'expect call api.read("b")'
        assert summary.duration < 40

    CASES = (
        (broken(READ, READ, READ, stress="on"), [FAILED, CUT]),
        (broken(READ, 'wait until call api.read("a") within 30s'), [FAILED, CUT]),
        (broken(DOWN, f"run traffic for 40s {{\n at 1s {DOWN}\n}}"), [FAILED, CUT]),
        (broken(READ, READ, traits="breaks=all until=33"), [FAILED, PASSED]),
        (broken(READ, READ.replace("30", "60"), traits="breaks=all until=50"), [FAILED, PASSED]),
        (broken(READ, READ.replace('"a"', '"b"')), [FAILED, FAILED]),
        (broken(f"{READ} on store.n1", f"{READ} on store.n2", nodes=2,
                timeline="at 2s crash store for 500ms"), [FAILED, FAILED]),
        (broken(DOWN, "stop store.n1", "wait 1s", "start store.n1", DOWN), [FAILED, FAILED]),
        (broken(f'{READ} xfail "known"', READ), ["xfailed", FAILED]),
        (broken(READ, READ, before='xfail "known"'), [FAILED, FAILED]),
    )  # fmt: skip

    @pytest.mark.parametrize(("case", "expected"), CASES)
    def test_only_the_same_lasting_failure_is_cut_short(self, project, case, expected):
        assert results(case.run(project).summary) == expected

    def test_missing_rows_are_awaited_once(self, project):
        plan = REFUSAL.replace("KEY", '"none"').replace(
            "  expect every", "repeat 3 times {\nexpect every"
        )
        summary = run_plan(project, plan + "}\n", files={"jobs.py": JOBS}).summary

        assert results(summary) == [FAILED, CUT]
        assert summary.duration < 100


def test_a_simulation_keeps_its_history(project):
    assert results(broken(READ, READ).run(project).summary) == [FAILED, FAILED]


ANNOUNCED = {
    "once": (broken(f"repeat 2 times {{\n{READ}\n}}", 'mark "later"'), [READ]),
    "an invariant": (
        broken('mark "later"', before="always store.n1.running"),
        ["always store.n1.running"],
    ),
    "a marked check": (broken(f'{READ} xfail "known"', 'mark "later"'), []),
    "a marked scenario": (broken(READ, 'mark "later"', before='xfail "known"'), []),
}


@pytest.mark.parametrize(("case", "expected"), ANNOUNCED.values(), ids=ANNOUNCED)
def test_a_failure_is_announced_before_the_scenario_goes_on(project, monkeypatch, case, expected):
    events = []

    def listening(config):
        return replace(config, options=replace(config.options, progress=events.append))

    monkeypatch.setattr(single_run, "with_masked_progress", listening)
    case.run(project)

    earlier = events[: [each["kind"] for each in events].index("mark")]
    assert [each["text"] for each in earlier if each["kind"] == "failing"] == expected
