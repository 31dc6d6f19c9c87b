"""A sequence diagram of one operation across the services, with the outcome at each point."""

from collections.abc import Iterator
from html import escape

from planc.hunt.points.coverage import FAULT_NAMES, PointCoverage, describe_trial
from planc.markup_escaping import xml_text
from planc_runtime.results.failure_points import Point, PointTrial, TrialOutcome
from planc_vocabulary.io_steps import Verb
from planc_vocabulary.phrases import plural

CLIENT = "(client)"
_LANE, _MARGIN, _ROW, _HEAD, _OUTCOMES = 260, 50, 30, 44, 330
"""Pixels."""
_LONGEST_LABEL = 32
_MARKS = {
    TrialOutcome.PASSED: ("passed", "\N{CHECK MARK}"),
    TrialOutcome.FAILED: ("failed", "\N{BALLOT X}"),
    TrialOutcome.INCONCLUSIVE: ("untried", "?"),
}
_UNTRIED = ("untried", "\N{EN DASH}")
LEGEND = (
    "Each mark is a step at which faults are injected, on the line of the node that makes it. "
    "\N{CHECK MARK} means that all its trials passed, \N{BALLOT X} that one failed, "
    "? that one was inconclusive, and \N{EN DASH} that some were not tried. "
    "Point at a mark to see its trials."
)
STYLE = """
svg text { fill: currentColor; font: 12px ui-monospace, monospace; }
svg .life { stroke: #8888; stroke-dasharray: 3 3; }
svg .arrow { stroke: currentColor; fill: none; }
svg .passed { fill: #1a7f37; } svg .failed { fill: #cf222e; } svg .untried { fill: #6e7781; }
svg text.mark { fill: white; } svg text.name { font-weight: bold; }
"""


def sequence_diagram(coverage: PointCoverage) -> str:
    """Return an SVG element. Time runs downwards, and each point's mark is on its node's line."""
    points = coverage.points
    ends = [end for each in points for end in (each.node, _other_end(each)) if end]
    names = sorted(dict.fromkeys(ends), key=lambda name: name != CLIENT)
    lanes = {name: _MARGIN + _LANE * index for index, name in enumerate(names)}
    # The client's request is no point, but the diagram would begin in the middle without it.
    entry = next((e.node for e in points if e.verb is Verb.ANSWERS and not e.peer), None)
    top = _HEAD + (_ROW if entry else 0)
    right, height = _MARGIN + _LANE * len(names), top + _ROW * len(points)
    parts = [
        f'<line class="life" x1="{x}" y1="22" x2="{x}" y2="{height}"/>'
        f'<text class="name" x="{x}" y="14" text-anchor="middle">{html_text(name)}</text>'
        for name, x in lanes.items()
    ]
    parts += _arrow("sends the request", lanes[CLIENT], lanes[entry], _HEAD + 8) if entry else ()
    # A start can have tens of thousands of points, of which few have trials.
    with_trials = {each.point for each in coverage.trials}
    for index, point in enumerate(points):
        trials = coverage.trials_at(index) if index in with_trials else []
        outcome = coverage.outcome_at(index) if trials else TrialOutcome.SKIPPED
        style, sign = _MARKS.get(outcome, _UNTRIED)
        x, y = lanes[point.node], top + _ROW * index + 8
        details = "".join(f"\n{describe_trial(each, point)}: {each.outcome}" for each in trials)
        parts += [
            f'<g data-outcome="{style}"><title>{html_text(f"{point}{details}")}</title>',
            *_step(point, lanes, y),
            f'<circle class="{style}" cx="{x}" cy="{y}" r="8"/>',
            f'<text class="mark" x="{x}" y="{y + 4}" text-anchor="middle">{sign}</text>',
            f'<text class="{style}" x="{right}" y="{y + 4}">{_summary(outcome, trials)}</text></g>',
        ]
    size = f'width="{right + _OUTCOMES}" height="{height}"'
    label = f'role="img" aria-label="{html_text(coverage.statement())}"'
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" {size} {label}>', *parts, "</svg>"])


def _other_end(point: Point) -> str:
    return (point.peer or CLIENT) if point.verb.is_message else ""


def _step(point: Point, lanes: dict[str, int], y: int) -> Iterator[str]:
    start = lanes[point.node]
    end = lanes.get(_other_end(point), start)
    label = point.action
    if len(label) > _LONGEST_LABEL and not point.verb.is_message:
        label = point.model_copy(update={"label": point.label.rpartition("/")[2]}).action
    if len(label) > _LONGEST_LABEL:
        label = f"{label[:12]}\N{HORIZONTAL ELLIPSIS}{label[13 - _LONGEST_LABEL :]}"
    if end == start:
        yield f'<text x="{start + 14}" y="{y + 4}">{html_text(label)}</text>'
    else:
        yield from _arrow(label, start, end, y)


def _arrow(label: str, start: int, end: int, y: int) -> Iterator[str]:
    barb = 7 if end < start else -7
    yield f'<path class="arrow" d="M{start} {y}H{end}m{barb} -4L{end} {y}l{barb} 4"/>'
    yield f'<text x="{min(start, end) + 14}" y="{y - 6}">{html_text(label)}</text>'


def _summary(outcome: TrialOutcome, trials: list[PointTrial]) -> str:
    deciding = [each for each in trials if each.outcome is outcome]
    passed = sum(each.outcome is TrialOutcome.PASSED for each in trials)
    if outcome in (TrialOutcome.FAILED, TrialOutcome.INCONCLUSIVE):
        return f"{outcome}: {FAULT_NAMES[deciding[0].kind]} {deciding[0].moment} this step"
    if outcome is TrialOutcome.PASSED:
        return f"{plural(passed, 'trial')} passed"
    rest = outcome if deciding else TrialOutcome.NOT_TRIED
    return f"{passed} of {len(trials)} trials passed; the rest: {rest}" if passed else rest


def html_text(text: str) -> str:
    return escape(xml_text(text))
