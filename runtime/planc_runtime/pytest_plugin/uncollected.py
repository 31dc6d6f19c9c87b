"""Listing of the scenarios that get no test, because pytest skipped or failed their collector."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.plan.declarations.entities import Plan
from planc_runtime.plan.sourcemap import project_root
from planc_runtime.pytest_plugin.scenario_items import (
    DECLARATION,
    CollectedTest,
    PlanInProject,
    fields_of,
)
from planc_vocabulary.module_header import generated_from
lazy from planc_runtime.pytest_plugin.generated_import import import_generated


def uncollected_tests(
    collector: pytest.Collector, report: pytest.CollectReport
) -> Iterator[CollectedTest]:
    """Yield the scenarios of the generated modules in a file or folder. A table counts as one."""
    if isinstance(report.longrepr, tuple):
        text = report.longrepr[2].removeprefix("Skipped: ")
    else:
        text = f"see its output\n{report.longreprtext.strip()}"
    for module in _modules_in(collector):
        if (source := generated_from(module)) is not None:
            key = Plan(title="", source=source).key
            plan = PlanInProject(project_root(module, source), source, key)
            for name, fields in _scenarios_in(module, plan).items():
                node_id = f"{module.name}::{name}"
                yield CollectedTest(node_id, plan, name, 0, fields, (report.skipped, text))


def _modules_in(collector: pytest.Collector) -> list[Path]:
    if not isinstance(collector, pytest.Directory):
        return [collector.path] if isinstance(collector, pytest.Module) else []
    return [
        module
        for module in sorted(collector.path.rglob("test_*.py"))
        if any(map(collector.session.isinitpath, (module, *module.parents)))
    ]


def _scenarios_in(module: Path, plan: PlanInProject) -> dict[str, dict[str, str]]:
    """Return the fields by test name. A module that cannot be imported counts as one scenario."""
    with suppress(Exception, pytest.skip.Exception):
        return {
            name: fields_of(declaration, _text(declaration.title))
            for name, value in vars(import_generated(module)).items()
            if name.startswith("test_") and (declaration := getattr(value, DECLARATION, None))
        }
    return {module.stem: {"plan": plan.key, "source": plan.source, "title": plan.source}}


def _text(title: Any) -> str:
    return title if isinstance(title, str) else str(title.describe()).strip('"')
