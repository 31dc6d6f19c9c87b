"""Choice of the report directory of each plan in a session, which may span several projects."""

import os
from collections import Counter
from collections.abc import Iterable, Mapping
from functools import lru_cache
from pathlib import Path
from typing import Any

import pytest

from planc_host.output_folders import portable_path
from planc_runtime.pytest_plugin.scenario_items import PlanInProject, declaration_of
lazy from planc_runtime.plan.sourcemap import project_root
lazy from planc_runtime.session.project_settings import read_settings

_DEFAULT = "reports"


def plan_of(item: pytest.Item) -> PlanInProject | None:
    """Return the plan of a scenario, or None for any other test."""
    declaration = declaration_of(item)
    if declaration is None:
        return None
    plan = declaration.plan
    return PlanInProject(project_root(item.path, plan.source), plan.source, plan.key)


def report_folders(
    plans: Iterable[PlanInProject], chosen: Path | None
) -> dict[PlanInProject, Path]:
    """Return the directory of each plan: the chosen one, or else that of its project.

    Plans that would overwrite each other get subdirectories, named after the folders they are in.
    """
    folders = {plan: chosen or _configured_in(plan.root) for plan in plans}
    users = Counter((folder, plan.key) for plan, folder in folders.items())
    homes = {
        plan: plan.root / (plan.source.partition("/")[0] if "/" in plan.source else "")
        for plan, folder in folders.items()
        if users[folder, plan.key] > 1
    }
    for plan, home in homes.items():
        common = os.path.commonpath([each.root for each in homes if folders[each] == folders[plan]])
        homes[plan] = Path(portable_path(Path(os.path.relpath(home, common)).as_posix()))
    return {plan: folder / homes.get(plan, "") for plan, folder in folders.items()}


def _configured_in(root: Path) -> Path:
    return Path(os.path.normpath(root / str(settings_of(root).get("reports", _DEFAULT))))


@lru_cache
def settings_of(root: Path) -> Mapping[str, Any]:
    """Return the settings of a project, which stay the same during a session."""
    return read_settings(root)
