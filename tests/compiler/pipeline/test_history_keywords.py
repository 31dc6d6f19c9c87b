"""Consistency of the language's history properties with the runtime's checkers."""

import pytest
from tests.compiler.pipeline.conftest import PLAN, Files

from planc.pipeline import check, compile, write
from planc.vocabulary.expectations import HISTORY_PROPERTIES, MODELS
from planc_runtime.checkers import HISTORY_CHECKS
from planc_runtime.checkers.linearizable import MODELS as KNOWN_MODELS

LOST = "no-acknowledged-write-lost"


def test_properties_and_checkers_match() -> None:
    assert {*HISTORY_PROPERTIES} == {*HISTORY_CHECKS} - {LOST}
    assert {*MODELS} == {*KNOWN_MODELS}


@pytest.mark.parametrize(
    ("wanted", "emitted"),
    [
        ('linearizable as python "models:stack"', '"linearizable", model="models:stack"'),
        ("linearizable as stack", '"linearizable", model="stack"'),
        ("snapshot-isolated", '"snapshot-isolated"'),
        ("not strict-serializable", 'is_not("strict-serializable")'),
    ],
)
def test_properties_and_models_reach_the_module(project: Files, wanted: str, emitted: str) -> None:
    text = PLAN.replace("history is linearizable", f"history is {wanted}")
    project.write("plans/store/first.plan", text)
    write(compile(root=project.root))
    assert emitted in project.read("generated/store/test_first.py")


def test_a_model_that_names_no_function_is_an_error(project: Files) -> None:
    text = PLAN.replace("is linearizable", 'is linearizable as python "stack"')
    path = project.write("plans/store/first.plan", text)
    found = list(check([path], root=project.root, cache=False).diagnostics)
    assert [each.span.line for each in found] == [20]
    assert "stack:name" in f"{found[0].message} {found[0].help}"
