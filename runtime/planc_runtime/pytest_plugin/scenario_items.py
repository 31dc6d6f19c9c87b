"""Helpers that identify the pytest items of scenarios and derive their names."""

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

lazy import pytest

lazy from planc_runtime.engine.nodes.template_rendering import render_template
lazy from planc_runtime.errors import PlancError
lazy from planc_runtime.plan.scenario import ScenarioDeclaration, with_cluster_names
lazy from planc_runtime.plan.sourcemap import locate
lazy from planc_runtime.plan.values.scope import Scope

DECLARATION = "planc_scenario"
"""The attribute of the function that holds the scenario, and the mark that holds that of a row."""
REPEAT = "planc_repeat"
"""The parameter that numbers the repetitions of a scenario."""
NOTE = "planc"
"""The attribute of a test report that has the fields of a `ReportNote`."""


@dataclass(frozen=True)
class PlanInProject:
    root: Path
    source: str
    """The plan's path from the root."""
    key: str
    """The plan's folder in a report directory."""


class CollectedTest(NamedTuple):
    """One run of a scenario, as far as the controller of pytest-xdist needs to know it."""

    node_id: str
    plan: PlanInProject
    name: str
    repeat: int
    fields: dict[str, str]
    """See `fields_of`."""
    uncollected: tuple[bool, str] | None = None
    """If pytest made no test for it: whether that was a skip or an error, and its text."""

    @property
    def case(self) -> tuple[PlanInProject, str]:
        """What all repetitions of a test share."""
        return self.plan, self.name


WHOLE_SCENARIO = ""
"""The key of the mark on a scenario among those of its checks."""


class ReportNote(NamedTuple):
    """What the process that ran a scenario adds to a report for the controller."""

    folder: str = ""
    """The scenario's folder. Node ids outside the rootdir may not be unique."""
    is_verdict: bool = False
    """True if the phase failed only because the scenario did not pass."""
    exception: str = ""
    """The message of any other exception, without secrets."""
    known_bug: str = ""
    shown_bugs: dict[str, bool] | None = None
    """Whether each strict mark has shown its bug, or None if the test failed or was skipped."""
    unexcused: str = ""
    """Why `xfail` on the scenario does not excuse its failure."""
    is_row_marked: bool = False
    """True if its row has marks, which cannot move to a check."""


def note_of(report: pytest.TestReport) -> ReportNote:
    return ReportNote(**getattr(report, NOTE, {}))


def fields_of(declaration: ScenarioDeclaration, title: str) -> dict[str, str]:
    """Return the fields that identify a scenario in `OmittedScenario` and `ScenarioSummary`."""
    plan, location = declaration.plan, declaration.location
    return {
        "plan": plan.key,
        "plan_title": plan.title,
        "source": plan.source,
        "title": title,
        "line": str(locate(location, plan.source)) if location else "",
        "severity": declaration.severity or plan.severity,
    }


def parameters_of(item: pytest.Item) -> dict[str, Any]:
    return dict(getattr(getattr(item, "callspec", None), "params", {}))


def repetition_of(item: pytest.Item) -> int:
    return int(parameters_of(item).get(REPEAT, 0))


def declaration_of(item: object) -> ScenarioDeclaration | None:
    """Return the scenario of a test, or None for any other test."""
    return row_declaration(item) or getattr(getattr(item, "function", None), DECLARATION, None)


def row_declaration(item: object) -> ScenarioDeclaration | None:
    """Return the scenario with the tags and the `xfail` of a test's row, if that has any."""
    marks = getattr(item, "own_markers", ())
    return next((mark.args[0] for mark in marks if mark.name == DECLARATION), None)


def may_be_skipped(item: pytest.Item) -> bool:
    """Return whether a mark may keep a test from running."""
    marks = item.iter_markers()
    return any(e.name in ("skip", "skipif") or not e.kwargs.get("run", True) for e in marks)


def title_of(item: pytest.Item, declaration: ScenarioDeclaration) -> str:
    """Return a scenario's title, with the values of this test's table row filled in."""
    title = declaration.title
    if isinstance(title, str):
        return title
    try:
        return render_template(title, Scope(with_cluster_names(parameters_of(item))))
    except PlancError:
        # The error is reported when the scenario runs.
        return str(title.describe()).strip('"')


def test_name(item: pytest.Item) -> str:
    """Return a test's name with its case but without its repetition number."""
    return strip_repetition(item.name)


def strip_repetition(name: str) -> str:
    """Return the name, or the node id, that all repetitions of a test share."""
    return re.sub(rf"-?{REPEAT}\d+(?=\])", "", name).replace("[]", "")
