"""The laws of the decision to repeat a scenario alone."""

import pytest

from planc_runtime.results.repetition_rule import Disturbance, is_repeated_alone
from planc_runtime.results.summary import ScenarioVerdict

PASSED, FAILED = ScenarioVerdict.PASSED, ScenarioVerdict.FAILED


@pytest.mark.parametrize("disturbance", Disturbance)
def test_neighbours_excuse_no_certain_violation_and_spare_no_pass(disturbance):
    assert not is_repeated_alone(FAILED, disturbance, is_certain=True)
    assert is_repeated_alone(FAILED, disturbance, is_certain=False)
    assert is_repeated_alone(PASSED, disturbance, is_certain=False)


def test_an_evicted_known_bug_is_repeated_for_its_data():
    assert is_repeated_alone(FAILED, Disturbance.EVICTED, is_certain=True, is_known_bug=True)
