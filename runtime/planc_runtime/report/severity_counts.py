"""Counting of scenario verdicts by severity level, for the report's summary."""

from collections import Counter

from planc_runtime.report.model import WORST_FIRST, RunReport
from planc_runtime.results.manifest import DID_NOT_RUN
from planc_vocabulary.severities import SEVERITIES

DEFAULT_SEVERITY = "medium"
"""The default severity, which reports do not display."""


def by_severity(run: RunReport) -> list[tuple[str, list[tuple[str, int]]]]:
    """Return the verdict counts of each severity, highest first, or nothing if all have the
    default.
    """
    seen = Counter((each.summary.severity, str(each.summary.verdict)) for each in run.scenarios)
    seen.update((row.severity, DID_NOT_RUN) for row in run.did_not_run if row.severity)
    present = {severity for severity, _ in seen}
    verdicts = [*map(str, WORST_FIRST), DID_NOT_RUN]
    return [
        (severity, [(each, seen[severity, each]) for each in verdicts if seen[severity, each]])
        for severity in reversed(SEVERITIES)
        if severity in present and present != {DEFAULT_SEVERITY}
    ]
