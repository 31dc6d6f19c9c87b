"""An expression has the value that CPython gives it, or it has none."""

import json
import warnings
from random import Random

import pytest

from .compiled import HEADER, Observed, Project
from .python_expressions import FORMS, NAMES, expression

pytestmark = pytest.mark.process
VALUES = {name: value for names in NAMES.values() for name, value in names.items()}
RAISES = object()


def python_value(text: str) -> object:
    try:
        with warnings.catch_warnings(action="ignore"):
            return eval(text, {**VALUES, "true": True, "false": False})
    except ArithmeticError, AttributeError, LookupError, TypeError, ValueError:
        return RAISES


def literal(value: object) -> str:
    return json.dumps(value).replace("null", "none")


def has_literal(value: object) -> bool:
    """A record with other names than strings cannot be written down."""
    if isinstance(value, dict):
        return all(isinstance(name, str) and has_literal(each) for name, each in value.items())
    return not isinstance(value, list | tuple) or all(map(has_literal, value))


def results(project: Project, conditions: list[str], *, hides_types: bool) -> dict[str, str]:
    """Return `refused`, or the result of an `expect`, for each condition."""
    names = [f"let {name} = {literal(value)}" for name, value in VALUES.items()]
    # The compiler knows neither the type nor the value of a name that `set` changes.
    names += [f"set {name} = {name}" for name in VALUES if hides_types]
    head = [*HEADER.splitlines(), 'scenario "values" {', *names]

    def run(lines: list[str]) -> tuple[Observed, dict[int, str]]:
        (observed,) = project.run(["\n".join([*head, *(f"expect {e}" for e in lines), "}"])])
        return observed, dict(enumerate(lines, start=len(head) + 1))

    found, left = {}, conditions
    observed, by_line = run(left)
    while observed.errors:
        found |= {by_line[line]: "refused" for line in observed.errors}
        observed, by_line = run(left := [each for each in left if each not in found])
    found |= {by_line[line]: result for line, result in observed.results}
    assert found.keys() == set(conditions), observed.messages[:2]
    return found


def drawn(seed: int, wrong: float) -> dict[str, object]:
    random = Random(seed)
    texts = (
        expression(random, random.choice(list(FORMS)), random.randint(1, 3), wrong=wrong)
        for _ in range(250)
    )
    values = {text: python_value(text) for text in texts}
    return {text: value for text, value in values.items() if value is RAISES or has_literal(value)}


def has_value(text: str, value: object) -> str:
    if value is RAISES:
        return f"len([{text}]) == 1"
    # As the condition of a check, `all` of an empty list would be inconclusive.
    return (
        f"[{text}] == {literal([value])}"
        if type(value) is bool
        else f"({text}) == {literal(value)}"
    )


SEEDS = [0, 1, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(2, 12))]


@pytest.mark.parametrize("seed", SEEDS)
def test_a_well_typed_expression_has_pythons_value_or_fails_as_in_python(project, seed):
    wanted = {has_value(text, value): value for text, value in drawn(seed, wrong=0).items()}

    found = results(project, list(wanted), hides_types=seed % 2 == 1)

    refused = {each for each, result in found.items() if result == "refused"}
    assert len(refused) < len(found) / 20, refused
    assert {
        each: result
        for each, result in found.items()
        if each not in refused and (result == "passed") is (wanted[each] is RAISES)
    } == {}


@pytest.mark.parametrize("seed", SEEDS)
def test_operands_of_any_type_never_give_another_value_than_in_python(project, seed):
    values = {e: value for e, value in drawn(seed, wrong=0.3).items() if value is not RAISES}
    differences = [f"({text}) != {literal(value)}" for text, value in values.items()]

    found = results(project, differences, hides_types=seed % 2 == 1)

    assert [each for each, result in found.items() if result == "passed"] == []
