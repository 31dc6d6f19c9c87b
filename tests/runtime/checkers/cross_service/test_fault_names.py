"""The evidence of an invariant across services says which nodes a fault affected."""

from planc_runtime.checkers.cross_service.evidence import faults_around
from planc_runtime.history.verdict import FaultWindow


def test_a_fault_on_a_variable_is_shown_with_its_nodes() -> None:
    faults = [FaultWindow(name, 1, 2, ("cache",)) for name in ("stop cache", "stop target")]

    assert faults_around(1, 2, faults) == "during `stop cache`, `stop target` (on cache)"
