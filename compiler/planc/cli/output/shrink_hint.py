"""The command that `planc run` prints for a failure that followed several faults."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from planc.cli.run_option_conflicts import SHRINKING_BACKENDS
from planc.execution.runner.flake_rates import by_scenario
from planc.execution.runner.violation_classification import violations_of
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.failure_rates import rate_in
lazy from planc_runtime.results.account_rows import needs_no_fault
lazy from planc_runtime.results.reported_stories import stories_of

_MAX_COMMANDS = 3
_REAL_ATTEMPTS = 5
"""The command must first see the failure again, which may take real servers several runs."""


def shrink_hints(outcomes: Sequence[ScenarioResult], reports: Path) -> Iterator[str]:
    """Yield the lines that tell how to find the faults that the first failures need."""
    failed = by_scenario(each for each in outcomes if each.verdict == "failed").values()
    summaries = (ScenarioSummary.find(reports / runs[0].folder) for runs in failed)
    shrinkable = [e for e in summaries if e and _can_shrink(e) and _follows_fault(e)]
    if shrinkable:
        yield "to find the faults that a failure needs, and how often it recurs:"
    for each in shrinkable[:_MAX_COMMANDS]:
        attempts = "" if each.backend == "sim" else f" --repeat {_REAL_ATTEMPTS} -x"
        yield sanitize(f"shrink: {each.replay}{attempts} --shrink")


def _follows_fault(summary: ScenarioSummary) -> bool:
    return not any(needs_no_fault(first.story) for first in stories_of(summary)[:1])


def _can_shrink(summary: ScenarioSummary) -> bool:
    is_supported = summary.backend in SHRINKING_BACKENDS and summary.source.endswith(".plan")
    has_check = any(each.concern != "step" for each in violations_of(summary))
    is_measured = rate_in(summary.tags) is not None
    has_several_faults = sum(each.hold != "skipped" for each in summary.faults) > 1
    return (
        is_supported and has_check and has_several_faults and not (is_measured or summary.control)
    )
