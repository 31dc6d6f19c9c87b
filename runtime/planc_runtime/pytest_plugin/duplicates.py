"""Removal of the second copy of a scenario that pytest found both in its plan and in its module."""

import os
from functools import cache
from pathlib import Path

import pytest

from planc_runtime.pytest_plugin.report_folders import plan_of


def remove_duplicates(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Keep the tests of the module, which have the same ids and fixtures as in `planc run`."""
    place_of = cache(lambda plan: os.path.realpath(os.path.join(plan.root, plan.source)))
    first: dict[tuple[str, str], Path] = {}
    copies = set()
    for item in sorted(items, key=lambda each: each.path.suffix == ".plan"):
        plan = plan_of(item)
        if plan is not None and plan.source.endswith(".plan"):
            scenario = (place_of(plan), item.name)
            if first.setdefault(scenario, item.path) != item.path:
                copies.add(item)
    if copies:
        items[:] = [item for item in items if item not in copies]
        # They are not deselected tests, and pytest has no hook that takes back a collected one.
        reporter = config.pluginmanager.get_plugin("terminalreporter")
        if isinstance(count := getattr(reporter, "_numcollected", None), int):
            vars(reporter)["_numcollected"] = count - len(copies)
