"""Formatting helpers for line numbers, affected scenarios and change counts, shared by the
renderers of `planc diff`.
"""

from collections import Counter

from planc.config import CONFIG
from planc.tools.diff.change import LABELS, UNPROVEN, Change
from planc.tools.diff.compare import Comparison
from planc.tools.diff.render import RenderContext
from planc_host.bundled_libraries import is_bundled

_MAX_NAMED_SCENARIOS = 6
"""The maximum number of scenarios that a line lists by name."""


def format_lines(change: Change) -> str:
    """Return the line numbers in both revisions, as in `61 -> 63`. A dash marks a missing line."""
    old, new = change.old_span, change.new_span
    before = str(old.line) if old else "-"
    after = str(new.line) if new else "-"
    if old and new and old.path != new.path:
        return f"{old.path}:{before} -> {new.path}:{after}"
    return f"{before} -> {after}"


def format_affected(change: Change, *, all: bool = False) -> str:
    """Describe what a change to a shared declaration affects. For a library, list every plan."""
    others = [each for each in change.plans if each != change.plan]
    if not change.reaches:
        return ""
    if others:
        listed = ", ".join(change.plans)
        return f"affects {listed}"
    titles = [each.scenario for each in change.reaches]
    if len(titles) > _MAX_NAMED_SCENARIOS and not all:
        return f"affects {len(titles)} scenarios"
    return "affects " + ", ".join(f'"{each}"' for each in titles)


def summary(comparison: Comparison) -> str:
    """Count the changes by label."""
    counts = Counter(change.label for change in comparison.changes)
    parts = [f"{counts[label]} {label}" for label in LABELS if counts[label]]
    return ", ".join(parts) or "no semantic changes"


def by_plan(comparison: Comparison) -> dict[str, list[Change]]:
    found: dict[str, list[Change]] = {}
    for each in comparison.changes:
        found.setdefault(each.plan, []).append(each)
    return found


def needs_reason(change: Change, context: RenderContext) -> bool:
    return change.is_unproven if UNPROVEN in context.failing else change.is_unaccepted


def accepting_file(change: Change, context: RenderContext) -> str:
    """Return the plan or the library of a change, or planc.yaml if the project has no such file."""
    is_plan = change.plan.endswith(".plan") and change.plan in context.sources
    return change.plan if is_plan and not is_bundled(change.plan) else CONFIG


def accepting_line(change: Change, context: RenderContext) -> str:
    if accepting_file(change, context) == CONFIG:
        return f"`weaker: {{{change.name}: REASON}}` in {CONFIG}"
    return f'`allow {change.name} "REASON"`'


def accepting_command(context: RenderContext) -> str:
    return f'{context.command} --accept "REASON"'
