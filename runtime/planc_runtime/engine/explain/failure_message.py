"""Formatter of a failed scenario's message: the plan line, measured and expected values, and
evidence.
"""

import re
from collections.abc import Iterator

from planc_host.text_sanitizer import sanitize
from planc_runtime.results.part_verdicts import part_results
from planc_runtime.results.reported_stories import stories_of
from planc_runtime.results.summary import ScenarioSummary
lazy from planc_runtime.results.failure_text import failure_text

_LOCATION_PREFIX = re.compile(r"\S+\.plan:\d+: ")


class ScenarioFailed(Exception):
    """A scenario did not pass. The message is the complete failure report."""

    def __init__(self, summary: ScenarioSummary) -> None:
        super().__init__(render(summary))
        self.summary = summary


def headline(summary: ScenarioSummary) -> str:
    """Return a one-line summary with the location and text of the worst failure."""
    for reported in stories_of(summary):
        expectation = reported.rounds[0]
        return sanitize(f"{expectation.line}: {expectation.text} ({expectation.measured})")
    return sanitize(_located(summary.because, summary))


def render(summary: ScenarioSummary) -> str:
    """Return the full message of a scenario that did not pass."""
    return sanitize("\n".join(_lines(summary)))


def _lines(summary: ScenarioSummary) -> Iterator[str]:
    lines = failure_text(summary, ": ").split("\n")
    # Editors and build servers take the location from the start of the message.
    yield _located(lines[0].removeprefix(f"{summary.verdict}: "), summary)
    yield from lines[1:]
    yield ""
    yield f"scenario: {summary.title} ({summary.line})"
    for part in part_results(summary):
        yield f"    {part.verdict}: {part.summary.title}"
        yield from (f"        {line}" for line in part.doubt.splitlines()[:1])
    planted = f", with {summary.planted} planted" if summary.planted else ""
    control = f", under the control {summary.control}" if summary.control else ""
    run = f", in the {summary.run} run" if summary.run else ""
    yield f"seed {summary.seed} on {summary.backend}{planted}{control}{run}; replay with:"
    yield f"    {summary.replay}"


def _located(text: str, summary: ScenarioSummary) -> str:
    """Prefix a text with a location in the plan, unless it has one."""
    return text if not summary.line or _LOCATION_PREFIX.match(text) else f"{summary.line}: {text}"
