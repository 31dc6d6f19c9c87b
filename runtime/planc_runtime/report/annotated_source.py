"""Annotation of a plan's source lines as passed, failed, inconclusive or not reached, for the
report.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.manifest import line_number
from planc_runtime.results.part_verdicts import part_results
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict

SOURCE_FILE = "source.plan"
NOT_REACHED, NOT_TESTED = "not reached", "not tested"
WORST_FIRST = ("failed", "inconclusive", "xfailed", NOT_REACHED, NOT_TESTED, "passed")
_WRITES, _TESTED = "writes", "tested"
"""The key under which an `explore together` has "tested", or else a reason, for each write."""
_CALL = re.compile(r"\bcall (\w+\.\w+)\(")
_CLEAN_UP_STATES = {"done": "passed", "failed": "failed", "left out": NOT_REACHED}
_TRIGGERED_STATEMENT = re.compile(r"\s*(at|after|every)\b")
"""A statement that may never be triggered although its block ran to the end."""
_BRANCH = re.compile(r"\s*when\b")
ENDED = frozenset(
    {
        ScenarioVerdict.PASSED,
        ScenarioVerdict.FAILED,
        ScenarioVerdict.XFAILED,
        ScenarioVerdict.INCONCLUSIVE,
    }
)

TOKENS = re.compile(
    r"""(?P<comment>\#.*$)|(?P<string>"(?:[^"\\]|\\.)*"?)|(?P<number>\b\d+(?:\.\d+)?(?:%|[a-zA-Z]+(?:/s)?|/s)?)
    |(?P<word>\b(?:plan|use|service|cluster|workload|client|fault|scenario|mock|covers|catches|timeout|tags|owner|
    severity|nodes|of|on|for|in|run|over|at|when|every|always|never|expect|eventually|stays|within|wait|until|let|
    repeat|steps|is|and|or|not|during|outside|after|before|between|if)\b)""",
    re.VERBOSE,
)


@dataclass(frozen=True, slots=True)
class Piece:
    text: str
    kind: str = ""


@dataclass(slots=True)
class Line:
    number: int
    pieces: Sequence[Piece]
    state: str = ""
    """Empty for a line that is not a statement of a scenario."""
    notes: list[str] = field(default_factory=list)
    """The measurements and fault targets of the line."""


def states(
    summary: ScenarioSummary, reached: Iterable[str], source: Sequence[str]
) -> dict[str, str]:
    """Return the state of each statement of a scenario, keyed by location such as
    "first.plan:27". A statement in a branch has none if no event shows that it was executed.
    """
    found: dict[str, str] = {}
    seen = {
        *reached,
        *summary.came_due,
        *(each.line for each in summary.clean_up if each.outcome != "left out"),
    }
    missed = {each.line for each in summary.not_reached}
    last = max((line_number(line) for line in seen), default=0)
    conditional: set[str] = set()
    for statement in summary.statements:
        line, block = statement.line, _block_of(statement.line, source)
        if _TRIGGERED_STATEMENT.match(statement.text) or _BRANCH.match(statement.text):
            conditional |= block - {line}
        done = not seen.isdisjoint(block)
        if not done and line in conditional:
            continue
        done = done or _passed_by(line, statement.text, last, summary)
        found[line] = "passed" if done and line not in missed else NOT_REACHED
    found |= dict.fromkeys(untested_calls(summary, source), NOT_TESTED)
    for omitted in summary.not_executed:
        found[omitted.line] = "inconclusive"
    for fault in summary.faults:
        if fault.hold is not InjectionStatus.INSTALLED and fault.line:
            found[fault.line] = "inconclusive"
    for expectation in summary.expectations:
        previous = found.get(expectation.line, "passed")
        outcome = expectation.result.value
        found[expectation.line] = (
            min(previous, outcome, key=WORST_FIRST.index) if (previous != NOT_REACHED) else outcome
        )
    found.update({line: NOT_REACHED for line in missed if not _has_failure(summary, line)})
    found |= {block.line: result_of(block, summary, source) for block in _explorations(summary)}
    for part in part_results(summary):
        if part.has_run:
            found[part.summary.line] = (
                part.verdict if part.verdict in WORST_FIRST else "inconclusive"
            )
    return worst([found, *({e.line: _CLEAN_UP_STATES[e.outcome]} for e in summary.clean_up)])


def result_of(result: ExpectationSummary, summary: ScenarioSummary, source: Sequence[str]) -> str:
    """Return the result to show. That of an `explore together` includes those of its lines."""
    lines = _block_of(result.line, source) if _WRITES in result.data else ()
    inner = (each.result.value for each in summary.expectations if each.line in lines)
    return min((result.result.value, *inner), key=WORST_FIRST.index)


def untested_calls(summary: ScenarioSummary, source: Sequence[str]) -> dict[str, str]:
    """Return why a call of an `explore together` was not tested, by its location."""
    reasons = {}
    for block in _explorations(summary):
        lines, writes = _block_of(block.line, source), block.data[_WRITES]
        for statement in (each for each in summary.statements if each.line in lines):
            if (call := _CALL.search(statement.text)) and writes.get(call[1], _TESTED) != _TESTED:
                reasons[statement.line] = writes[call[1]]
    return reasons


def _explorations(summary: ScenarioSummary) -> list[ExpectationSummary]:
    return [each for each in summary.expectations if _WRITES in each.data]


def _block_of(line: str, source: Sequence[str]) -> set[str]:
    """Return the location of a statement, with those of the block that it opens."""
    name, first = line.rpartition(":")[0], line_number(line)
    if not (0 < first <= len(source) and _nesting(source[first - 1]) > 0):
        return {line}
    return {f"{name}:{number}" for number in range(first, extent(source, first)[1] + 1)}


def _passed_by(line: str, text: str, last: int, summary: ScenarioSummary) -> bool:
    """Return whether a statement without events was executed, because a later one was reached."""
    if _TRIGGERED_STATEMENT.match(text):
        return False
    return line_number(line) < last or (summary.verdict in ENDED and not summary.not_reached)


def _has_failure(summary: ScenarioSummary, line: str) -> bool:
    return any(e.line == line and e.result is not Result.PASSED for e in summary.expectations)


def worst(parts: Iterable[Mapping[str, str]]) -> dict[str, str]:
    """Return the worst state of each line over several scenarios."""
    found: dict[str, str] = {}
    for part in parts:
        for line, state in part.items():
            found[line] = min(found.get(line, state), state, key=WORST_FIRST.index)
    return found


def read_source(folder: Path) -> list[str]:
    """Return the plan's lines as they were when the scenario ran, or none if the copy is
    missing.
    """
    try:
        text = (folder / SOURCE_FILE).read_text(encoding="utf-8", errors="replace")
    except OSError:
        return []
    return text.splitlines()


def marked(
    lines: Sequence[str],
    name: str,
    found: Mapping[str, str],
    notes: Mapping[str, Sequence[str]],
) -> list[Line]:
    """Annotate all lines of a plan. `name` is the file name that locations use."""
    return [
        Line(
            number,
            pieces(text),
            found.get(f"{name}:{number}", ""),
            list(notes.get(f"{name}:{number}", ())),
        )
        for number, text in enumerate(lines, start=1)
    ]


def pieces(text: str) -> list[Piece]:
    """Split a line into comments, strings, numbers and keywords for syntax highlighting."""
    found, end = [], 0
    for match in TOKENS.finditer(text):
        if match.start() > end:
            found.append(Piece(text[end : match.start()]))
        found.append(Piece(match.group(), match.lastgroup or ""))
        end = match.end()
    return [*found, Piece(text[end:])] if end < len(text) else found


def extent(lines: Sequence[str], first: int) -> tuple[int, int]:
    """Return the first and last line of the block that starts at line `first`, by matching
    braces.
    """
    depth = 0
    for number in range(first, len(lines) + 1):
        depth += _nesting(lines[number - 1])
        if depth <= 0 and number > first:
            return first, number
    return first, len(lines)


def _nesting(line: str) -> int:
    """Return the number of blocks that a line opens, less those that it closes."""
    plain = "".join(piece.text for piece in pieces(line) if piece.kind in ("", "word"))
    return plain.count("{") - plain.count("}")
