"""Formatter of a failed scenario's message: the plan line, measured and expected values, and
evidence.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.text_conversion import head_lines
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_vocabulary.text_sanitizer import sanitize

SHOWN = 30
"""The maximum number of lines of evidence."""
_LOCATION_PREFIX = re.compile(r"\S+\.plan:\d+: ")


class ScenarioFailed(Exception):
    """A scenario did not pass. The message is the complete failure report."""

    def __init__(self, summary: ScenarioSummary) -> None:
        super().__init__(render(summary))
        self.summary = summary


def headline(summary: ScenarioSummary) -> str:
    """Return a one-line summary with the location and text of the first failure."""
    for expectation in _not_passed(summary):
        return sanitize(f"{expectation.line}: {expectation.text} ({expectation.measured})")
    return sanitize(_reason(summary))


def render(summary: ScenarioSummary) -> str:
    """Return the full message of a scenario that did not pass."""
    return sanitize("\n".join(_lines(summary)))


def _lines(summary: ScenarioSummary) -> Iterator[str]:
    expectations = list(_not_passed(summary))
    for expectation in expectations:
        yield from _expectation(expectation)
    first = f"{expectations[0].line}: {expectations[0].text}" if expectations else None
    if first is None or not summary.because.startswith(first):
        yield from ["", *_reason(summary).splitlines()] if expectations else [_reason(summary)]
    elif exits := summary.because.splitlines()[1:]:
        yield from exits
    for statement in summary.not_reached:
        yield f"not reached: {statement.line}: {statement.text}"
    missed = [fault for fault in summary.faults if fault.hold is not InjectionStatus.INSTALLED]
    for fault in missed:
        yield f"fault {fault.hold.value}: {fault.line}: {fault.name}: {fault.proof}"
    yield from summary.describe_rollbacks()
    yield ""
    yield f"scenario: {summary.title} ({summary.line})"
    planted = f", with {summary.planted} planted" if summary.planted else ""
    control = f", under the control {summary.control}" if summary.control else ""
    run = f", in the {summary.run} run" if summary.run else ""
    yield f"seed {summary.seed} on {summary.backend}{planted}{control}{run}; replay with:"
    yield f"    {summary.replay}"


def _reason(summary: ScenarioSummary) -> str:
    """Return why a scenario did not pass, prefixed with a location in the plan."""
    if not summary.line or _LOCATION_PREFIX.match(summary.because):
        return summary.because
    return f"{summary.line}: {summary.because}"


def _not_passed(summary: ScenarioSummary) -> Iterator[ExpectationSummary]:
    """Yield the failed expectations, then the inconclusive ones."""
    for result in (Result.FAILED, Result.INCONCLUSIVE):
        yield from (e for e in summary.expectations if e.result is result)


def _expectation(expectation: ExpectationSummary) -> Iterator[str]:
    result_suffix = "" if expectation.result is Result.FAILED else f" [{expectation.result.value}]"
    run = f" (in the {expectation.run} run)" if expectation.run else ""
    yield f"{expectation.line}: {expectation.text}{result_suffix}{run}"
    yield f"    measured: {expectation.measured}"
    if expectation.wanted:
        yield f"    wanted:   {expectation.wanted}"
    if expectation.evidence:
        yield "    evidence:"
        for piece in head_lines(expectation.evidence, SHOWN, "are in the report"):
            yield from (f"        {line}" for line in piece.splitlines())
    yield from (f"    {line}" for line in expectation.log_lines)
