"""The one function that builds the summary of a run. No other part of the engine writes to it."""

from dataclasses import fields

from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.state.run_notes import Accounts
from planc_runtime.engine.summary.verdict_text import explain_results
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary
from planc_runtime.results.verdict_rule import set_verdict
lazy from planc_runtime.engine.explain.accounts import reported_results


def summarize(summary: ScenarioSummary, run_results: RunResults, accounts: Accounts) -> None:
    """Complete a scenario's initial summary. A second call replaces what the first has derived."""
    for each in fields(accounts.description):
        if value := getattr(accounts.description, each.name):
            setattr(summary, each.name, value)
    summary.statements = [e for e in summary.statements if e.line not in accounts.lines_of_clean_up]
    summary.parts = list(({each.title: each for each in summary.parts} | accounts.parts).values())
    summary.remarks = list(dict.fromkeys(run_results.remarks.values()))
    summary.expectations = _results(run_results, accounts)
    summary.reasons, summary.excuses = list(run_results.reasons), list(run_results.excuses)
    because = explain_results(summary) if run_results.because is None else run_results.because
    set_verdict(summary, run_results.ending, because, has_all_results=run_results.has_all_results)
    summary.add_context(*accounts.context)


def _results(run_results: RunResults, accounts: Accounts) -> list[ExpectationSummary]:
    findings = run_results.findings
    if all(each.result is Result.PASSED for each in findings):
        return [each.shown for each in findings]
    return reported_results(findings, run_results.record, accounts)
