"""The three steps that open a failure name the operations that really conflict."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from tests.runtime.report.conflicts import CASES, LATER, early, failure, fault, late
from tests.runtime.report.conftest import summary

from planc_runtime.checkers.counterexample import counterexample_data
from planc_runtime.history import Outcome
from planc_runtime.report.conflict_diagram import Role, Step, first_conflict

CRASH = fault("crash n1 for 1s", 10.0)


def steps(fields: dict[str, Any]) -> list[Step]:
    conflict = first_conflict(summary(**fields))
    assert conflict is not None
    return list(conflict.steps)


@pytest.mark.parametrize("kind", CASES)
def test_the_steps_are_the_operation_the_fault_and_the_contradiction(kind: str) -> None:
    case = CASES[kind]
    before, after = fault("pause n1", -5.0), fault("pause n2", 2 * LATER)

    found = steps(failure(case, before, CRASH, after))

    assert [(step.role, step.lines) for step in found] == [
        (Role.ACKNOWLEDGED, [case.first]),
        (Role.FAULT, [CRASH.name]),
        (Role.VIOLATION, [case.last]),
    ]


def test_further_faults_are_counted() -> None:
    _, faults, _ = steps(failure(CASES["stale read"], *[CRASH] * 40))

    assert (faults.heading, faults.note) == ("planc injected 40 faults", "and 37 more")


def test_a_fault_that_had_ended_is_not_blamed() -> None:
    _, faults, _ = steps(failure(CASES["stale read"], fault("crash n1", 0.0)))

    assert faults.heading == "No fault was active"
    assert faults.note == "crash n1 came earlier, at 0.000 s"


def test_no_read_is_guessed_for_a_run_that_did_not_store_it() -> None:
    fields = failure(CASES["many lost writes"], CRASH)
    fields["expectations"][0].data["evidence"]["against"] = None

    assert [step.lines for step in steps(fields)] == [
        ["wrote k0 = 0"],
        [CRASH.name],
        ["300 of 300 acknowledged writes lost"],
    ]


@pytest.mark.parametrize(
    ("outcome", "culprit", "is_named", "headings"),
    [
        (Outcome.OK, 1, False, ["The service acknowledged this", "This result is wrong"]),
        (Outcome.OK, 0, False, ["This result is wrong", "The service acknowledged this"]),
        # A request that fails may never have reached the service.
        (Outcome.FAIL, 1, True, ["The client saw this fail", "This result contradicts it"]),
    ],
)
def test_the_headings_state_only_what_was_observed(
    outcome: Outcome, culprit: int, is_named: bool, headings: list[str]
) -> None:
    both = [replace(early("write", "x", 1), outcome=outcome), late("read", "x", value=1)]
    both = [replace(each, index=index) for index, each in enumerate(both)]
    fields = failure(CASES["stale read"], CRASH)
    fields["expectations"][0].data["evidence"] = counterexample_data(
        both, {both[culprit].index}, against=both[0] if is_named else None, mark="wrong"
    )

    assert [step.heading for step in steps(fields)[::2]] == headings
