"""Builders of the result records of `planc mutate --controls`: the deliberate defects that apply to
each expectation, and the effects of an injected defect.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.controls.defects.base import Defect
from planc_runtime.controls.detection_requirement_types import Requirement, Requirements
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.controls.argument_parser import ControlSettings


@dataclass(frozen=True, slots=True)
class Check:
    """One evaluation of an expectation."""

    line: int
    requirements: Requirements
    reached: bool
    """True if the control had changed something that the expectation checks."""


def survey_record(
    checks: Sequence[Check], expectations: Sequence[ExpectationSummary]
) -> dict[str, Any]:
    """List the controls of each expectation, and the settings for one run of each control."""
    runs: dict[str, ControlSettings] = {}
    entries = {}
    for line, own in _by_line(checks, expectations).items():
        passed = all(each.result is Result.PASSED for each in expectations if each.line == line)
        by_control: dict[str, list[Requirement]] = {}
        for item in (item for check in own for item in check.requirements.items if item.relevant):
            by_control.setdefault(item.control, []).append(item)
            if passed and not item.obstacle:
                runs[item.control] = runs.get(item.control, item.settings).merged(item.settings)
        controls = {
            name: {
                "shared": all(item.shared for item in items),
                "obstacle": min(item.obstacle for item in items),
            }
            for name, items in by_control.items()
        }
        exempt = own[-1].requirements.exempt if own else Requirements().exempt
        entries[line] = {"controls": controls, "exempt": "" if controls else exempt}
    return {"expectations": entries, "runs": {name: str(each) for name, each in runs.items()}}


def control_record(
    checks: Sequence[Check], expectations: Sequence[ExpectationSummary], defect: Defect
) -> dict[str, Any]:
    """Report what a control has changed, and which expectations that could affect."""
    by_line = _by_line(checks, expectations)
    return {
        "effects": len(defect.effects),
        "idle": "" if defect.effects else defect.idle,
        "neutralized": defect.neutralized(),
        "reached": [line for line, own in by_line.items() if any(each.reached for each in own)],
    }


def _by_line(
    checks: Sequence[Check], expectations: Sequence[ExpectationSummary]
) -> dict[str, list[Check]]:
    """Assign the checks to the lines of the summary.

    `find largest` and `for ... in values` report one result in place of the expectations in their
    block. Those belong to the nearest line before them that has no check of its own.
    """
    lines = {int(each.line.rpartition(":")[2] or 0): each.line for each in expectations}
    loops = lines.keys() - {check.line for check in checks}
    found: dict[str, list[Check]] = {line: [] for line in lines.values()}
    for check in checks:
        before = [number for number in loops if number < check.line]
        if check.line in lines or before:
            found[lines[check.line if check.line in lines else max(before)]].append(check)
    return found
