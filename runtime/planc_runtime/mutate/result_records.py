"""Builders of the result records of `planc mutate --controls`: the deliberate defects that apply to
each expectation, and the effects of an injected defect.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.history.verdict import Result
from planc_runtime.mutate.defects.base import Defect
from planc_runtime.mutate.detection_requirement_types import Requirement, Requirements
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.controls.argument_parser import ControlSettings
from planc_vocabulary.controls.conditions import CONDITIONS, RETRY, SOMETIMES, label_of

_ENOUGH_EFFECTS = 5
"""A rare defect that acted less often can be missed at random, which says nothing of the plan."""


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
    chosen = _chosen_conditional(checks)
    entries = {}
    for line, own in _by_line(checks, expectations).items():
        passed = all(each.result is Result.PASSED for each in expectations if each.line == line)
        by_control: dict[str, list[Requirement]] = {}
        for item in (item for check in own for item in check.requirements.items if item.relevant):
            if item.settings.when and item.control not in chosen:
                continue
            by_control.setdefault(item.control, []).append(item)
            if passed and not item.obstacle and item.provoked:
                runs[item.control] = runs.get(item.control, item.settings).merged(item.settings)
        controls = {
            name: {
                "shared": all(item.shared for item in items),
                "obstacle": min(item.obstacle for item in items),
                "unprovoked": ""
                if any(item.provoked for item in items)
                else CONDITIONS[items[0].settings.when].absent,
            }
            for name, items in by_control.items()
        }
        exempt = own[-1].requirements.exempt if own else Requirements().exempt
        entries[line] = {"controls": controls, "exempt": "" if controls else exempt}
    return {"expectations": entries, "runs": {name: str(each) for name, each in runs.items()}}


def _chosen_conditional(checks: Sequence[Check]) -> set[str]:
    """Choose one control of data and one of errors for each condition, to bound the runs."""
    wanted = {item.control for check in checks for item in check.requirements.items}
    chosen: dict[tuple[str, bool], str] = {}
    for when, condition in CONDITIONS.items():
        for name in condition.controls:
            if (label := label_of(name, when)) in wanted:
                chosen.setdefault((when, name == "error-responses"), label)
    return set(chosen.values())


def control_record(
    checks: Sequence[Check], expectations: Sequence[ExpectationSummary], defect: Defect
) -> dict[str, Any]:
    """Report what a control has changed, and which expectations that could affect."""
    by_line = _by_line(checks, expectations)
    return {
        "effects": len(defect.effects),
        "idle": "" if defect.effects else _why_idle(defect),
        "neutralized": defect.neutralized() or _too_rare(defect),
        "reached": [line for line, own in by_line.items() if any(each.reached for each in own)],
    }


def _why_idle(defect: Defect) -> str:
    if defect.gate.has_held:
        return defect.idle
    return f"{defect.idle}, or {CONDITIONS[defect.settings.when].absent}"


def _too_rare(defect: Defect) -> str:
    count = len(defect.effects)
    if defect.settings.when in (RETRY, SOMETIMES) and 0 < count < _ENOUGH_EFFECTS:
        return (
            f"the defect acted on only {count} of the requests, which is too few to judge the plan"
        )
    return ""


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
