"""Inlay hints that show the time of each statement relative to the start of its scenario.

A step that waits for a condition can end early, so later times are upper bounds (`≤`). Steps of
unknown duration are not counted, so times after them are marked `+`.
"""

from collections.abc import Iterator

from planc import model as m
from planc.model.timeline import Constants, Ending, flattened, timed_statements
from planc.tools.lsp.constant_evaluation import Values
from planc.tools.lsp.document import Document, PositionedChunk
from planc.tools.lsp.project_index import Project
from planc.tools.show.text_formatting import seconds
from planc.tools.show.timeline_builder import Bar

Hint = tuple[int, str, str]
"""The offset, label and tooltip of a hint."""
_MARKERS = {Ending.BY_DEADLINE: "≤", Ending.WHEN_DONE: "+"}
_TOOLTIPS = {
    "": "time since the start of the scenario",
    "≤": "latest time since the start of the scenario: an earlier wait can end sooner",
    "+": "time since the start of the scenario, excluding steps of unknown duration",
}


def hints(project: Project, document: Document, start: int, end: int) -> Iterator[Hint]:
    """Yield the hints for the scenarios in a range of a file."""
    values: Values | None = None
    for positioned in document.positioned:
        if positioned.end < start or positioned.start > end:
            continue
        values = values or Values(project, document)
        for offset, text, tooltip in _scenario_hints(values, positioned):
            if start <= positioned.start + offset <= end:
                yield positioned.start + offset, text, tooltip


def _scenario_hints(values: Values, positioned: PositionedChunk) -> Iterator[Hint]:
    found = values.scenario(positioned)
    if found is None:
        return
    scenario, timeline = found
    source = positioned.chunk.source
    markers = _uncertainty_markers(values, scenario)
    lines: dict[int, list[Bar]] = {}
    for bar in timeline.bars:
        if 0 < bar.line <= len(source.line_starts) and _is_timed(bar):
            lines.setdefault(bar.line, []).append(bar)
    for line, bars in sorted(lines.items()):
        first = min(bar.start for bar in bars)
        last = max(bar.end for bar in bars if bar.certain) if any(b.certain for b in bars) else 0.0
        marker = _marker_at(markers, line)
        text = f"{marker}{seconds(first)}" + (f"–{seconds(last)}" if last > first else "")
        code = _code_end(positioned, line)
        yield source.line_starts[line - 1] + code, text, _TOOLTIPS[marker]


def _is_timed(bar: Bar) -> bool:
    """Exclude expectations that are evaluated after the run, whose time is meaningless."""
    return not (bar.kind == "check" and bar.is_moment)


def _code_end(positioned: PositionedChunk, line: int) -> int:
    """Return the column at which the code of a line ends, before any comment."""
    start = positioned.chunk.source.line_starts[line - 1]
    text = positioned.chunk.source.line(line)
    comment = next((c.span.start - start for c in positioned.chunk.comments if c.span.line == line),
                   len(text))  # fmt: skip
    return len(text[:comment].rstrip())


def _uncertainty_markers(values: Values, scenario: m.Scenario) -> list[tuple[int, str]]:
    """Return the lines after which times are upper bounds (`≤`) or incomplete (`+`)."""
    find = values.analyzer.resolver.names.model
    return [
        (line.statement.span.end_line, _MARKERS[each.ending])
        for line in timed_statements(scenario.body, find, Constants())
        for each in flattened([line])
        # A `run` or an `over` ends regardless of the statements inside it.
        if each.block is None and each.ending in _MARKERS
    ]


def _marker_at(markers: list[tuple[int, str]], line: int) -> str:
    before = [marker for end, marker in markers if end < line]
    return "+" if "+" in before else "≤" if before else ""
