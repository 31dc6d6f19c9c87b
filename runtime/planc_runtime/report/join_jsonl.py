"""Concatenation of the scenarios' event logs into one file per plan."""

import json
from pathlib import Path

from planc_host.atomic_files import replacing
from planc_runtime.report.model import PlanReport

NAMES = ("events.jsonl",)
"""A history can have gigabytes, so it is written only once, for its scenario."""


def join_lines(plan: PlanReport) -> list[Path]:
    """Write the plan's event log, adding the scenario's name to each line."""
    return [path for name in NAMES if (path := _join(plan, name)) is not None]


def _join(plan: PlanReport, name: str) -> Path | None:
    parts = [(each.name, each.folder / name) for each in plan.scenarios]
    parts = [(scenario, path) for scenario, path in parts if path.is_file()]
    if not parts:
        return None
    target = plan.folder / name
    with replacing(target) as out:
        for scenario, path in parts:
            # Lines are spliced without parsing, because a soak has many of them.
            head = '{"scenario":' + json.dumps(scenario) + ","
            with path.open(encoding="utf-8", errors="replace") as lines:
                out.writelines(
                    head + line[1:] for line in lines if line.startswith("{") and line[-1] == "\n"
                )
    return target
