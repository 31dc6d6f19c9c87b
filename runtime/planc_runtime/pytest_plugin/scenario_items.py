"""Helpers that identify the pytest items of scenarios and derive their names."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import pytest

    from planc_runtime.plan.scenario import ScenarioDeclaration

DECLARATION = "planc_scenario"
"""The attribute of the function that holds the scenario."""
REPEAT = "planc_repeat"
"""The parameter that numbers the repetitions of a scenario."""


def declaration_of(item: object) -> ScenarioDeclaration | None:
    """Return the scenario of a test, or None for any other test."""
    return getattr(getattr(item, "function", None), DECLARATION, None)


def title_of(item: pytest.Item, declaration: ScenarioDeclaration) -> str:
    """Return a scenario's title, with the values of this test's table row filled in."""
    title = declaration.title
    if isinstance(title, str):
        return title
    from planc_runtime.engine.nodes.template_rendering import render_template
    from planc_runtime.errors import PlancError
    from planc_runtime.plan.scope import Scope

    try:
        return render_template(
            title, Scope(dict(getattr(getattr(item, "callspec", None), "params", {})))
        )
    except PlancError:
        # The error is reported when the scenario runs.
        return str(title.describe()).strip('"')


def test_name(item: pytest.Item) -> str:
    """Return a test's name with its case but without its repetition number."""
    return strip_repetition(item.name)


def strip_repetition(name: str) -> str:
    """Return the name, or the node id, that all repetitions of a test share."""
    return re.sub(rf"-?{REPEAT}\d+(?=\])", "", name).replace("[]", "")
