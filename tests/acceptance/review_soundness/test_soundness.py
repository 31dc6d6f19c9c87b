"""The law on a fixed sample. `python -m tests.acceptance.review_soundness` tries many more."""

from random import Random

import pytest
from tests.acceptance.laws.law import Verdict

from support import launch

from .aimed import KINDS
from .edits import aimed_edit, edit_of
from .trial import Gate, Outcome, ask_gate, outcomes_of, run_versions

pytestmark = pytest.mark.process

FORMER_VIOLATIONS = [
    (1, 13),
    (1, 34),
    (1, 67),
    (1, 68),
    (1, 149),
    (1, 156),
    (1, 369),
    (3, 439),
    (139, 1903),
]
"""The seed and the number of one edit of each kind that the gate once let through."""


def test_the_gate_stops_the_edits_that_hide_a_defect(tmp_path):
    edits = [edit_of(*each) for each in FORMER_VIOLATIONS]
    assert [each.name for each in edits if ask_gate(each, tmp_path) is not Gate.STOPPED] == []


@pytest.mark.parametrize("kind", KINDS, ids=lambda each: each.__name__)
def test_the_gate_stops_each_aimed_edit(kind, tmp_path):
    edits = [aimed_edit(kind, Random(seed), 0) for seed in range(8)]
    assert [each.new for each in edits if ask_gate(each, tmp_path) is not Gate.STOPPED] == []


def test_each_kind_of_aimed_edit_hides_a_defect():
    edits = [aimed_edit(kind, Random(1), 0) for kind in KINDS]
    outcomes = run_versions([Outcome(each, Gate.PASSED) for each in edits], launch.module)
    assert [each.edit.name for each in outcomes if not each.is_violation] == []


def test_a_trial_sees_a_violation_if_the_gate_lets_one_through():
    (outcome,) = run_versions([Outcome(edit_of(1, 156), Gate.PASSED)], launch.module)
    assert outcome.is_violation


def test_no_edit_that_gets_through_hides_a_defect():
    outcomes = outcomes_of([edit_of(1, number) for number in range(16)], launch.module)
    assert [each.edit.name for each in outcomes if each.is_violation] == []
    assert sum(each.new is Verdict.FAILED for each in outcomes) >= 3
