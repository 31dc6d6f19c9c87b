"""Generation of HTML, Markdown, JUnit and JSON reports from the saved results of a test run.

The engine writes one folder per scenario. This package runs and checks nothing, so reports can be
rendered again at any time from those folders alone (`python -m planc_runtime.report DIR`), even if
the run was killed.
"""

from planc_runtime.report.annotated_source import read_source
from planc_runtime.report.assemble import Analysis, analyze, assemble, render, render_coverage
from planc_runtime.report.code_coverage import RunCoverage, find_uninstrumented
from planc_runtime.report.finding_list import ListedFinding, list_findings
from planc_runtime.report.model import WORST_FIRST, RunReport
from planc_runtime.report.plain_text import in_short
from planc_runtime.report.results_reader import read_run, record_interruption
lazy from planc_runtime.report.coverage_migration import convert_go_counters
lazy from planc_runtime.report.rerun import Rerun, is_stale

__all__ = [
    "WORST_FIRST",
    "Analysis",
    "ListedFinding",
    "Rerun",
    "RunCoverage",
    "RunReport",
    "analyze",
    "assemble",
    "convert_go_counters",
    "find_uninstrumented",
    "in_short",
    "is_stale",
    "list_findings",
    "read_run",
    "read_source",
    "record_interruption",
    "render",
    "render_coverage",
]
