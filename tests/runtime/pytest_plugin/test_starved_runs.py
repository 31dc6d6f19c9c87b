"""Tests of the rule for repeating a run that lacked CPU time."""

import pytest

from planc_runtime.engine.overload.cpu_waits import STARVED_ERRORS
from planc_runtime.history.verdict import Concern, Result
from planc_runtime.pytest_plugin.starved_runs import lack_of_cpu
from planc_runtime.results.summary import (
    ExitSummary,
    ExpectationSummary,
    Reason,
    ScenarioSummary,
    WorkloadSummary,
)
from planc_vocabulary.result_kinds import ResultKind


def checked(result: Result, concern: Concern, kind: ResultKind = ResultKind.CHECK) -> dict:
    each = ExpectationSummary(line="", text="", result=result, concern=concern, kind=kind)
    return {"expectations": [each]}


SHED = ExpectationSummary(line="", text="", result=Result.FAILED, data={STARVED_ERRORS: True})
SHED.concern = Concern.SERVICE
OTHER = SHED.model_copy(update={"data": {}})


@pytest.mark.parametrize(
    ("verdict", "fields", "if_starved", "otherwise"),
    [
        ("passed", {}, True, False),
        ("failed", checked(Result.FAILED, Concern.SERVICE), True, False),
        ("failed", checked(Result.FAILED, Concern.LIVENESS), True, False),
        ("failed", checked(Result.FAILED, Concern.LIVENESS, ResultKind.CRASH_LOOP), False, False),
        ("failed", checked(Result.FAILED, Concern.SAFETY), False, False),
        ("xfailed", checked(Result.XFAILED, Concern.SAFETY), False, False),
        ("error", checked(Result.FAILED, Concern.SAFETY), False, False),
        ("inconclusive", checked(Result.INCONCLUSIVE, Concern.SAFETY), True, False),
        ("inconclusive", {"reasons": [Reason(kind=ResultKind.OVERLOAD, text="")]}, True, True),
        ("failed", {"expectations": [SHED]}, True, True),
        ("failed", {"expectations": [SHED, OTHER]}, True, False),
        ("error", {}, True, False),
        ("error", {"exits": [ExitSummary(node="n1", at=0, status=-6)]}, False, False),
        ("error", {"reasons": [Reason(kind=ResultKind.BUILD_FAILED, text="")]}, False, False),
        ("skipped", {}, False, False),
        ("interrupted", {}, False, False),
    ],
)
def test_which_runs_are_repeated(verdict, fields, if_starved, otherwise):
    run = ScenarioSummary(plan="", source="", title="", test="", verdict=verdict, **fields)
    assert bool(lack_of_cpu(run, 0.6)) is if_starved
    assert bool(lack_of_cpu(run, 0.2)) is otherwise


@pytest.mark.parametrize("verdict", ["passed", "failed"])
@pytest.mark.parametrize(
    ("offered", "reached", "is_thin"), [(10, 10, False), (10, 7, True), (None, 900, False)]
)
def test_a_thin_load_lowers_the_limit_only_for_a_pass(verdict, offered, reached, is_thin):
    loads = [WorkloadSummary(name="", offered=offered, reached=reached)]
    run = ScenarioSummary(plan="", source="", title="", test="", verdict=verdict, workloads=loads)
    assert bool(lack_of_cpu(run, 0.3)) is (is_thin and verdict == "passed")


@pytest.mark.parametrize("verdict", ["passed", "failed"])
def test_brief_waits_on_a_host_with_idle_time_are_no_starvation(verdict):
    run = ScenarioSummary(plan="", source="", title="", test="", verdict=verdict)
    assert lack_of_cpu(run, 0.6)
    assert not lack_of_cpu(run, 0.6, had_idle_time=True)
