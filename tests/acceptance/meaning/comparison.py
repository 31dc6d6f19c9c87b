"""Comparison of what the reference expects of a plan with what planc did."""

import functools
from dataclasses import dataclass

from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse

from .compiled import SYSTEM, Observed, defects_of
from .reference.reports import lines_without_a_node, misplaced_lines, refused_lines, reported_lines
from .reference.statements import Interpreter, StepFailed


@dataclass
class Expected:
    results: set[tuple[int, str]]
    ended_early: bool
    reported: set[int]
    """The lines that need a warning or an error."""
    refused: set[int]
    """The lines that need an error."""
    misplaced: set[int]
    """The lines that need an error, unless another error keeps the compiler from reaching them."""
    invalid: set[int]
    """The lines that the compiler may refuse. Otherwise they have their result."""
    parts: list[str]
    clean_up: list[str]

    @property
    def verdict(self) -> str:
        verdict = worst({result for _, result in self.results})
        return "error" if verdict == "passed" and "failed" in self.clean_up else verdict


def worst(results: set[str]) -> str:
    return next((each for each in ("failed", "inconclusive") if each in results), "passed")


def parsed(plan: str) -> n.File:
    file, problems = parse(from_text(plan))
    assert not problems, (plan, problems)
    return file


@functools.cache
def libraries() -> list[n.Node]:
    texts = (file.read_text("utf-8") for file in sorted(SYSTEM.glob("*.plan")))
    return [declaration for text in texts for declaration in parsed(text).declarations]


def expected_of(plan: str) -> Expected:
    """Run the reference. Raises Unspecified."""
    file = parsed(plan)
    interpreter, ended_early = Interpreter(file, libraries(), defects_of(plan)), False
    try:
        interpreter.run()
    except StepFailed:
        ended_early = True
    parts = ["did not run" if e is None else worst(e) for e in interpreter.parts.values()]
    return Expected(
        interpreter.results,
        ended_early,
        reported_lines(file),
        refused_lines(file),
        misplaced_lines(file),
        interpreter.invalid_lines | lines_without_a_node(file),
        parts,
        interpreter.clean_up,
    )


def disagreement(expected: Expected, observed: Observed) -> str:
    """Return the kind and the details of a difference, with a colon between them, or ""."""
    if accepted := expected.refused - observed.errors:
        return f"not refused: lines {sorted(accepted)}"
    if expected.misplaced and not observed.errors:
        return f"not refused: lines {sorted(expected.misplaced)}"
    refusable = expected.refused | expected.misplaced | expected.reported | expected.invalid
    if wrongly_refused := observed.errors - refusable:
        return f"refused: lines {sorted(wrongly_refused)}"
    if observed.errors:
        return ""
    if silent := expected.reported - observed.warnings:
        return f"not reported: lines {sorted(silent)}"
    missing, extra = expected.results - observed.results, observed.results - expected.results
    details = f"only the reference has {sorted(missing)}, and only planc has {sorted(extra)}"
    if observed.verdict != expected.verdict:
        return f"{observed.verdict} instead of {expected.verdict}: {details}"
    # How far the concurrent lines have got when a step fails is a race.
    if (missing or extra) and not expected.ended_early:
        return f"other results: {details}"
    has_other_end = observed.parts.count("did not run") != expected.parts.count("did not run")
    if has_other_end or (observed.parts != expected.parts and not (missing or extra)):
        return f"other parts: {observed.parts} instead of {expected.parts}"
    if observed.clean_up != expected.clean_up and not expected.ended_early:
        return f"another clean-up: {observed.clean_up} instead of {expected.clean_up}"
    return ""


def describe(plan: str, observed: Observed, difference: str) -> str:
    lines = (f"{number:3}  {line}" for number, line in enumerate(plan.splitlines(), start=1))
    return "\n".join([difference, *observed.messages, *lines])
