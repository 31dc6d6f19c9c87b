"""The one function that gives a summary the results, the reasons and the verdict of its run."""

from __future__ import annotations

from planc_runtime.engine.judge.docket import Docket
from planc_runtime.engine.state.run_notes import Accounts
from planc_runtime.engine.summary.verdict_text import explain_results
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_runtime.results.verdict_rule import set_verdict


def summarize(summary: ScenarioSummary, docket: Docket, accounts: Accounts) -> None:
    """Derive them all from the record. A second call replaces what the first has derived."""
    summary.expectations = _results(docket, accounts)
    summary.reasons, summary.excuses = list(docket.reasons), list(docket.excuses)
    because = explain_results(summary) if docket.because is None else docket.because
    context = summary.context
    set_verdict(summary, docket.ending, because, has_all_results=docket.has_all_results)
    summary.add_context(*context)


def _results(docket: Docket, accounts: Accounts) -> list[ExpectationSummary]:
    findings = docket.findings
    if all(each.result is Result.PASSED for each in findings):
        return [each.shown for each in findings]
    # Imported late, because a pass has no account.
    from planc_runtime.engine.explain.accounts import reported_results

    return reported_results(findings, docket.record, accounts)
