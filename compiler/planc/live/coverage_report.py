"""Report of the code coverage of clusters that stayed up, which have no verdicts to report."""

from contextlib import chdir
from pathlib import Path

from planc.execution.runner.report_dir import as_usage_error, display_path
from planc_runtime.report import render_coverage


def report_coverage(reports: Path, root: Path) -> str:
    """Write the report, and return the line that announces it. Raises UsageError."""
    with as_usage_error(), chdir(root):
        index = render_coverage(reports)
    return f"coverage: {display_path(index) if index else 'nothing was measured'}"
