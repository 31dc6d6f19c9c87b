"""The index of tests with which a session applies `-k` before it imports their modules."""

import posixpath
from pathlib import Path

from planc.project.project import Compiled, CompiledPlan
from planc_host.system_calls.paths import relative_path
from planc_runtime.session.request import IndexedTest


def index_of(compiled: Compiled, root: Path) -> dict[str, list[IndexedTest]]:
    return {relative_path(plan.module, root): _tests(plan) for plan in compiled.plans}


def _tests(plan: CompiledPlan) -> list[IndexedTest]:
    if not all(each.has_fixed_names for each in plan.scenarios):
        return []
    return [
        {
            "name": each.test,
            "tags": list(each.tags),
            "parts": list(each.parts),
            "fields": {
                "plan": plan.key,
                "plan_title": plan.title,
                "source": plan.source,
                "title": each.title,
                "line": f"{posixpath.basename(plan.source)}:{each.line}",
                "severity": each.severity,
            },
        }
        for each in plan.scenarios
    ]
