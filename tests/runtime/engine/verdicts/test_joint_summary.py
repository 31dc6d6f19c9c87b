"""The joint summary of a stress run and a declared run."""

from collections import Counter
from itertools import product

import pytest

from planc_runtime.engine.record.recovery import UNRECOVERED
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.engine.summary.joint_summary import join
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_runtime.results.verdict_rule import Ending, set_verdict
from planc_vocabulary.result_kinds import Excused, ResultKind
from planc_vocabulary.scenario_runs import Run

OUTAGE = Excused("never worked", 1, "it also fails without a fault")


def finished(run: Run, result: Result, kind: ResultKind, workload: str = "load") -> FinishedRun:
    summary = ScenarioSummary(plan="a", source="a.plan", title="a", test="test_a", run=run, wall=1)
    summary.killed_nodes, summary.remarks = [run.value], ["a remark"]
    summary.expectations = [ExpectationSummary(line="a.plan:1", text="a", result=result, kind=kind)]
    if kind is ResultKind.NOT_SERVING:
        summary.expectations[0].data[UNRECOVERED] = [workload, "read"]
    set_verdict(summary, Ending.COMPLETED, "")
    errors = Counter(["500"] if run is Run.STRESS else [])
    outages = {("load", None): OUTAGE} if run is Run.DECLARED else {}
    return FinishedRun(summary, RunNotes(errors=errors, outages=outages))


@pytest.mark.parametrize("kind", [ResultKind.CHECK, ResultKind.VACUOUS, ResultKind.NOT_SERVING])
def test_joining_changes_neither_run(kind: ResultKind) -> None:
    for first, second in product(Result, repeat=2):
        runs = finished(Run.STRESS, first, kind), finished(Run.DECLARED, second, kind)
        before = [each.summary.model_copy(deep=True) for each in runs]

        joint = join(*runs)

        assert (joint.wall, joint.killed_nodes) == (2, ["declared", "stress"])
        assert [each.summary for each in runs] == before


@pytest.mark.parametrize(("workload", "verdict"), [("load", "passed"), ("other", "failed")])
def test_an_outage_without_a_fault_excuses_only_its_workload(workload: str, verdict: str) -> None:
    stress = finished(Run.STRESS, Result.FAILED, ResultKind.NOT_SERVING, workload)

    joint = join(stress, finished(Run.DECLARED, Result.PASSED, ResultKind.CHECK))

    assert joint.verdict == verdict
    assert (OUTAGE in joint.excuses) == (verdict == "passed")
