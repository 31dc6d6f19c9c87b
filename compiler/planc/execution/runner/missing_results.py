"""The explanation for a job that has ended without the result of its scenario."""

from pathlib import Path

from planc.execution.runner.report_dir import LOG, log_tail
from planc.execution.runner.result import RunResult, signal_name

_LINES = 15


def why_no_result(result: RunResult, reports: Path) -> str:
    """Return the cause in one line, followed by the end of the output, whose file may not last."""
    if result.progress.error:
        return result.progress.error
    if result.status < 0:
        cause = f"pytest was killed by {signal_name(-result.status)}"
    else:
        what = "ended abruptly" if result.ended_abruptly else "could not run"
        cause = f"pytest {what} (exit status {result.status})"
    if not (output := log_tail(reports / LOG, _LINES).strip()):
        return cause
    return f"{cause}: {output.splitlines()[-1].strip()}\n{output}"
