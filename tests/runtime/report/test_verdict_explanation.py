"""The sentence that explains a lost write."""

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.verdict_explanation import _loss
from planc_runtime.results.summary import FaultSummary, ScenarioSummary


def test_a_lost_write_is_explained_by_the_fault_that_followed_it() -> None:
    crash = FaultSummary(name="crash n1 for 1s", start=3.0, end=4.0, hold=InjectionStatus.INSTALLED)
    write = {"process": 0, "text": "wrote x = 1", "node": "n1", "start": 0.002}

    assert _loss(write, ScenarioSummary.model_construct(faults=[crash])) == (
        "client 0 wrote x = 1 on n1 at 0.002 s; `crash n1 for 1s` followed at 3.000 s"
    )
