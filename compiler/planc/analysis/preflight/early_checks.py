"""The warning for a check in a `run` or an `over` that can end before a fault above it begins."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from textwrap import dedent, indent

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.diagnostics import Edit, Severity
from planc.model.timeline import Constants, Timed, flattened, timed_statements
from planc.source.file import SourceFile
from planc.source.span import Span
from planc_vocabulary.faults import HEALING_FAULTS

_Line = Timed[Constants]
_CHECKS = (m.Expect, m.Eventually, m.Stays)
_COMMENT = re.compile(r"[ \t]*#[^\n]*")


def check_early_checks(
    problems: DiagnosticSink, plan: m.Plan, source: SourceFile, find: Callable[[str], object]
) -> None:
    """Report such checks in the scenarios of a plan."""
    for scenario in plan.scenarios:
        for block in flattened(timed_statements(scenario.body, find, Constants())):
            if isinstance(block.statement, m.Run | m.Over):
                for line, fault in _early_lines(block):
                    is_own = line.statement.span.path == plan.path
                    _report(
                        problems, line, fault, _fix(source, block, line, fault) if is_own else ()
                    )


def _early_lines(block: _Line) -> Iterator[tuple[_Line, _Line]]:
    """Yield each statement of a block that has such a check, with the nearest fault above it."""
    faults: list[_Line] = []
    for line in block.children:
        is_settled = False
        for each in flattened([line]):
            if _is_fault(each):
                # The checks after it in its own sequence follow a fault.
                is_settled |= _is_untimed(each, block)
                # A fault at the very start of the block begins together with the checks.
                if _begins_after(each, 0.0):
                    faults.append(each)
            elif faults and not is_settled and isinstance(each.statement, _CHECKS):
                ends = _earliest_end(each, line)
                if _is_untimed(each, block) and all(_begins_after(e, ends) for e in faults):
                    is_settled = True
                    yield line, faults[-1]


def _is_fault(line: _Line) -> bool:
    fault = line.statement
    return isinstance(fault, m.FaultInjection) and fault.name not in HEALING_FAULTS


def _is_untimed(line: _Line, block: _Line) -> bool:
    around = line.path[len(block.path) :]
    return not any(isinstance(each.statement, m.At | m.RepeatEvery) for each in around)


def _earliest_end(check: _Line, line: _Line) -> float:
    """Return when the last round of a check can be over, counted from the start of its block."""
    if line.statement.span == check.statement.span:
        return (line.offset + line.length).earliest
    return max((_earliest_end(check, each) for each in line.children), default=0.0)


def _begins_after(fault: _Line, seconds: float) -> bool:
    assert isinstance(fault.statement, m.FaultInjection)
    is_armed = fault.statement.trigger is not None
    return fault.offset.latest > seconds or (is_armed and fault.offset.latest == seconds)


def _report(problems: DiagnosticSink, line: _Line, fault: _Line, fix: tuple[Edit, ...]) -> None:
    problems.report(
        "check-before-fault",
        line.statement.span,
        "this check starts with its block, so it can end before the fault at line "
        f"{_line_in_block(fault).statement.span.line} begins",
        help="move it below the fault in the same `at`, or after the block",
        fix=fix,
        severity=Severity.WARNING,
    )


def _line_in_block(line: _Line) -> _Line:
    """Return the statement of a block that is, or contains, another one."""
    return next(each for each in line.path if each.block is line.block)


def _fix(source: SourceFile, block: _Line, line: _Line, fault: _Line) -> tuple[Edit, ...]:
    """Return the edits that move a check to the end of a fault's `at`, or after the block."""
    text, span, holder = source.text, line.statement.span, _line_in_block(fault)
    has_timeline = any(isinstance(e.statement, m.At | m.RepeatEvery) for e in flattened([line]))
    first = span.start - (span.column - 1)
    if has_timeline or text[first : span.start].strip() or '"""' in text[span.start : span.end]:
        return ()
    end = _end_of_comment(text, span.end)
    removal = Edit(source.span(first - 1, end), "")
    moved = dedent(text[first:end])
    assert isinstance(fault.statement, m.FaultInjection)
    if isinstance(holder.statement, m.At) and fault.statement.trigger is None:
        return _into_at(source, holder.statement, moved), removal
    outer = block.statement.span
    after = _end_of_comment(text, outer.end)
    moved = indent(moved, _margin(text, outer))
    return removal, Edit(source.span(after, after), f"\n{moved}")


def _into_at(source: SourceFile, at: m.At, moved: str) -> Edit:
    text = source.text
    margin, body = _margin(text, at.span), _span_of(at.body)
    head, end = text[at.span.start : body.start], _end_of_comment(text, body.end)
    added = indent(moved, f"{margin}  ")
    if "\n" in head and text[end:].lstrip(" \t").startswith(("\n", "\r")):
        return Edit(source.span(end, end), f"\n{added}")
    last = _end_of_comment(text, at.span.end)
    lines = text[body.start : body.end] + text[at.span.end : last]
    opening = head.rstrip() if "{" in head else f"{head.rstrip()} {{"
    block = f"{opening}\n{margin}  {lines}\n{added}\n{margin}}}"
    return Edit(source.span(at.span.start, last), block)


def _span_of(statements: Sequence[m.Statement]) -> Span:
    return statements[0].span.to(statements[-1].span)


def _margin(text: str, span: Span) -> str:
    line = text[span.start - (span.column - 1) : span.start]
    return line[: len(line) - len(line.lstrip())]


def _end_of_comment(text: str, position: int) -> int:
    comment = _COMMENT.match(text, position)
    return comment.end() if comment else position
