"""The steps that open a failure name the operations that really conflict."""

from typing import Any

import pytest
from tests.runtime.report.conflicts import CASES, LATER, Case, early, failure, fault, late
from tests.runtime.report.conftest import summary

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

    assert [step.role for step in found[1:]] == [Role.FAULT, Role.VIOLATION]
    assert case.first in found[0].lines[0]
    assert found[1].lines == [CRASH.name]
    assert case.last in found[2].lines[0]


@pytest.mark.parametrize("kind", CASES)
def test_a_counterexample_of_an_early_release_is_drawn(kind: str) -> None:
    _, faults, wrong = steps(failure(CASES[kind], CRASH, has_account=False))

    assert (faults.lines, wrong.role) == ([CRASH.name], Role.VIOLATION)


def test_the_diagram_begins_with_the_last_right_answer() -> None:
    operations = [early("write", "x", 7), early("read", "x", value=7, at=20), late("read", "x")]
    later = fault("pause n1", 30.0)

    right, faults, _ = steps(failure(Case("linearizable", operations, "", ""), CRASH, later))

    assert (right.heading, right.time) == ("The last right answer", "at 20.000 s")
    assert faults.lines == [later.name]


def test_further_faults_are_counted() -> None:
    crashes = [fault(f"crash n{number}", 10.0 + 2 * number) for number in range(40)]

    _, faults, _ = steps(failure(CASES["stale read"], *crashes))

    assert (faults.heading, faults.note) == (
        "planc injected 40 faults",
        "and 39 more, in the table of faults",
    )


def test_a_fault_that_had_ended_is_not_blamed() -> None:
    _, faults, _ = steps(failure(CASES["stale read"], fault("crash n1", -1.0)))

    assert faults.heading == "No fault was active"
    assert faults.note.endswith("the last one before was: crash n1 at -1.000 s")


def test_a_fault_that_began_before_the_write_is_drawn_before_it() -> None:
    partition = fault("partition n1 | n2", 0.5)

    found = steps(
        failure(
            Case("linearizable", [early("write", "x", 7), late("read", "x")], "", ""),
            partition,
            CRASH,
        )
    )

    assert [step.role for step in found] == [
        Role.FAULT,
        Role.ACKNOWLEDGED,
        Role.FAULT,
        Role.VIOLATION,
    ]
    assert (found[0].lines, found[2].lines) == ([partition.name], [CRASH.name])
