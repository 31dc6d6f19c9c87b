"""The laws of the decision on another run."""

import pytest

from planc_runtime.results.repetition_rule import Doubt, Finished, NextRun, next_run
from planc_runtime.results.summary import ScenarioVerdict

PASSED, FAILED = ScenarioVerdict.PASSED, ScenarioVerdict.FAILED


@pytest.mark.parametrize("verdict", ScenarioVerdict)
def test_no_verdict_alone_gets_another_run(verdict):
    assert next_run(Finished(verdict, ())) is None


@pytest.mark.parametrize("doubt", [Doubt.NEEDS_HOST, Doubt.SHARED_HOST, Doubt.STARVED])
def test_neighbours_excuse_no_certain_violation_and_spare_no_pass(doubt):
    assert next_run(Finished(FAILED, {doubt}, is_certain=True)) is None
    assert next_run(Finished(FAILED, {doubt})) is next_run(Finished(PASSED, {doubt})) is not None


def test_an_evicted_known_bug_is_repeated_for_its_data():
    finished = Finished(FAILED, {Doubt.NEEDS_HOST}, is_certain=True, is_known_bug=True)
    assert next_run(finished) is NextRun.ALONE_AND_GUARDED
