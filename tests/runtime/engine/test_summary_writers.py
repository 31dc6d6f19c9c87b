"""Only the folder `summary` of the engine writes to the summary of a run."""

import ast
from collections.abc import Iterator
from dataclasses import fields
from pathlib import Path

import pytest

import planc_runtime
from planc_runtime.engine.state.run_notes import Description
from planc_runtime.results.summary import ScenarioSummary

ROOT = Path(planc_runtime.__file__).parent
AFTER_THE_RUN = ("pytest_plugin", "report", "results")
"""These get a summary when the engine has written it."""
CHANGES = {"append", "extend", "insert", "remove", "clear", "update", "add_context", "add_excuse"}
OF_SINGLE_RUN = {"summary.wall", "summary.time_use", "summary.run"}
"""The function that starts a run names it, and times it together with its backend."""


def writes(source: str) -> Iterator[str]:
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Attribute(ctx=ast.Store()) | ast.Subscript(ctx=ast.Store()):
                target = ast.unparse(node)
            case ast.Call(func=ast.Attribute(attr=name) as method) if name in CHANGES:
                target = ast.unparse(method)
            case _:
                continue
        if {"summary", "_summary"} & {*target.partition("[")[0].split(".")[:-1]}:
            yield target


@pytest.mark.parametrize(
    "line",
    [
        "self.recorder.summary.remarks.append(text)",
        "summary.remarks[:0] = texts",
        "self._summary.reach += counts",
        "summary.add_context(text)",
    ],
)
def test_a_write_is_recognized(line):
    assert len([*writes(line)]) == 1


def test_no_component_writes_to_the_summary():
    found = {
        (path.name, target)
        for path in ROOT.rglob("*.py")
        if path.relative_to(ROOT).parts[0] not in AFTER_THE_RUN
        if path.parent != ROOT / "engine" / "summary"
        if "summary" in (source := path.read_text("utf-8"))
        for target in writes(source)
    }
    assert found == {("single_run.py", each) for each in OF_SINGLE_RUN}


def test_the_summary_has_each_field_of_a_description():
    assert {each.name for each in fields(Description)} <= ScenarioSummary.model_fields.keys()
