"""Terminal renderer for `planc diff`, with one line per change, grouped by plan and scenario.

plans/store.plan  The store survives the loss of its leader
  "an acknowledged write is never lost"
    weaker     31 -> 31  the limit of `p99 latency`: < 100ms -> < 1s
"""

from planc.tools.diff.change import Change, Verdict
from planc.tools.diff.compare import Comparison
from planc.tools.diff.render import RenderContext
from planc.tools.diff.render.shared_text import (
    accepting_command,
    accepting_line,
    by_plan,
    format_affected,
    format_lines,
    needs_reason,
    summary,
)
lazy from planc.diagnostics import Diagnostics
lazy from planc.diagnostics.render import render as show

_COLORS = {
    Verdict.WEAKER: "\x1b[1;31m",
    Verdict.DIFFERENT: "\x1b[1;33m",
    Verdict.STRONGER: "\x1b[1;32m",
    Verdict.NEUTRAL: "\x1b[2m",
}
_BOLD, _RESET = "\x1b[1m", "\x1b[0m"


def render(comparison: Comparison, context: RenderContext) -> str:
    lines: list[str] = []
    titles = dict(comparison.titles)
    for plan, changes in by_plan(comparison).items():
        head = f"{plan}  {titles[plan]}" if plan in titles else plan
        lines += [_paint(head, _BOLD, context), *_plan(changes, context), ""]
    if broken := _broken(comparison, context):
        lines += [broken]
    lines.append(f"{summary(comparison)} against {context.against}")
    lines += [f"note: {note}" for note in context.notes]
    if any(_is_stopped(each, context) for each in comparison.changes):
        lines.append(f"help: if this is intended, run: {accepting_command(context)}")
    return "\n".join(lines) + "\n"


def _is_stopped(change: Change, context: RenderContext) -> bool:
    return change.fails(context.failing) and needs_reason(change, context)


def _plan(changes: list[Change], context: RenderContext) -> list[str]:
    """Format the changes of a plan: those outside scenarios first, then each scenario."""
    width = max(len(format_lines(each)) for each in changes)
    lines = []
    for scenario in dict.fromkeys([None, *(each.scenario for each in changes)]):
        rows = [each for each in changes if each.scenario == scenario]
        indent = "  "
        if scenario is not None:
            lines.append(f'  "{scenario}"')
            indent = "    "
        for each in rows:
            lines += _change(each, indent, width, context)
    return lines


def _change(change: Change, indent: str, width: int, context: RenderContext) -> list[str]:
    verdict = _paint(f"{change.label:<9}", _COLORS[change.verdict], context)
    lines = [f"{indent}{verdict}  {format_lines(change):<{width}}  {change.text}"]
    continuation_indent = " " * (len(indent) + 9 + 2 + width + 2)
    if affected := format_affected(change):
        lines.append(f"{continuation_indent}{affected}")
    if change.allowed is not None:
        lines.append(f'{continuation_indent}allowed: "{change.allowed.reason}"')
    elif _is_stopped(change, context):
        lines.append(f"{continuation_indent}stopped, because {change.explanation}")
        lines.append(f"{continuation_indent}needs {accepting_line(change, context)}")
    return lines


def _broken(comparison: Comparison, context: RenderContext) -> str:
    """Describe the plans that could not be compared, and why."""
    parts = []
    for side, sources in (("previous", context.former), ("current", context.sources)):
        plans = [each for each in comparison.broken if each.side == side]
        if plans:
            names = ", ".join(each.path for each in plans)
            found = Diagnostics(item for each in plans for item in each.diagnostics)
            parts.append(f"not compared, because the {side} plan has errors: {names}")
            parts.append(show(found, sources, color=context.color))
    return "\n".join(parts)


def _paint(text: str, color: str, context: RenderContext) -> str:
    return f"{color}{text}{_RESET}" if context.color else text
