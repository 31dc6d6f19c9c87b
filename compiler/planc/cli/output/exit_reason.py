"""The last lines of `planc run`, which say why its exit status is not 0.

A CI log is read from its end, where the paths of the reports would otherwise hide the cause.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path

from planc.execution.runner.flake_rates import by_scenario
from planc.execution.runner.report_dir import LOG, display_path, log_tail
from planc.execution.runner.result import RunResult
from planc.exit_status import CLEAN, FINDINGS, SKIPPED
from planc_runtime.results.quality_gate_results import GateResults, GateVerdict
from planc_vocabulary.phrases import plural

_LOG_LINES = 8
_MAX_FAULTY_TESTS = 5
_PREDICATES = {
    "failed": ("failed", "failed"),
    "error": ("ended with an error", "ended with an error"),
    "interrupted": ("was interrupted", "were interrupted"),
    "inconclusive": ("was inconclusive", "were inconclusive"),
}
"""What is said about one scenario and about several, by verdict."""


def show_exit_reason(
    status: int,
    reports: Path,
    gates: GateResults,
    result: RunResult | None = None,
    further: Sequence[str] = (),
) -> int:
    """Print why the status is not 0, and return the status."""
    if status == CLEAN:
        return status
    reasons = [*(_verdicts(result) if result else ()), *_gates(gates), *further]
    if status == SKIPPED:
        reasons.append("every scenario was skipped")
    if result is not None and status == FINDINGS:
        reasons += _show_session_failure(result, reports / LOG)
    print(f"exit status {status}: {'; '.join(reasons)}")
    return status


def _verdicts(result: RunResult) -> Iterator[str]:
    counts = Counter(
        v for runs in by_scenario(result.outcomes).values() for v in {each.verdict for each in runs}
    )
    for verdict, (one, several) in _PREDICATES.items():
        if count := counts[verdict]:
            yield f"1 scenario {one}" if count == 1 else f"{count} scenarios {several}"


def _gates(gates: GateResults) -> Iterator[str]:
    for gate in gates.gates:
        if gate.verdict is not GateVerdict.PASSED:
            outcome = "failed" if gate.verdict is GateVerdict.FAILED else "is inconclusive"
            yield f"the gate `{gate.name}` {outcome}"


def _show_session_failure(result: RunResult, log: Path) -> list[str]:
    """Print the failures that pytest found outside the scenarios, and return their summary."""
    where = f"(see {display_path(log)})"
    if errors := result.progress.test_errors:
        print()
        for each in errors[:_MAX_FAULTY_TESTS]:
            print(f"{each.id}: {each.phase} failed: {each.text}")
        count = len({each.id for each in errors})
        return [f"pytest reported an error in {plural(count, 'test')} {where}"]
    if result.status == 0 or not all(each.ok for each in result.outcomes):
        return []
    print(f"\npytest's last lines:\n{log_tail(log, _LOG_LINES)}")
    print("help: with `pytest: isolated` in planc.yaml, runs ignore the project's pytest settings")
    return [f"no scenario failed, but a pytest plug-in or a conftest.py failed the session {where}"]
