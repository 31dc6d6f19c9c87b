"""The verdict of a stored scenario, which the judge derives again from the records of its runs."""

from collections.abc import Iterator, Sequence
from itertools import chain, count
from pathlib import Path

from planc_runtime.engine.judge.needs import Survivors
from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.record.completeness import require_whole
from planc_runtime.engine.record.entries import (
    Closed,
    Comparable,
    Derived,
    Entry,
    Examined,
    Gathered,
    Stated,
)
from planc_runtime.engine.record.facts import NodeFacts
from planc_runtime.engine.record.run_record import history_at
from planc_runtime.engine.record.stored_record import HISTORY, read_entries
from planc_runtime.engine.state.run_notes import Accounts, RunNotes
from planc_runtime.engine.summary.builder import summarize
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.engine.summary.joint_summary import join
from planc_runtime.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.results.redaction import TRIALS
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import AS_EXPECTED, Ending, set_verdict
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_runs import Run
lazy from planc_runtime.races.recheck import stored_results

_AROUND_THE_RUN = {
    ResultKind.UNEXPECTED_PASS: Ending.UNEXPECTED_PASS,
    ResultKind.NOT_REPRODUCED: Ending.INCOMPLETE,
    ResultKind.CLEAN_UP_FAILED: Ending.ERROR,
    ResultKind.PYTEST_ERROR: Ending.ERROR,
}
"""The events after the last run, which only the summary has, and how each ends a scenario."""
_AFTER_ALL_CLAIMS = 1 << 40


def replay_scenario(folder: Path) -> ScenarioSummary:
    """Return the folder's summary with results and a verdict that do not depend on the stored ones.

    Raises OSError, or ValueError if a file is cut, missing, malformed or from a later release.
    """
    stored = ScenarioSummary.read(folder)
    require_whole(folder)
    run = _replay_run(folder, stored)
    summary = run.summary
    if stored.other_run is not None:
        subfolder = folder / stored.other_run.run
        require_whole(subfolder)
        other = _replay_run(subfolder, ScenarioSummary.read(subfolder))
        summary = join(run, other) if stored.run is Run.STRESS else join(other, run)
    # pytest decides whether a mark on the whole scenario is in effect.
    is_marked = stored.verdict is ScenarioVerdict.XFAILED and stored.failure_count > 0
    if is_marked and summary.verdict is ScenarioVerdict.FAILED:
        set_verdict(summary, Ending.EXPECTED_FAILURE, summary.because)
    for reason in (each for each in stored.reasons if each.kind in _AROUND_THE_RUN):
        summary.reasons.append(reason)
        if summary.verdict not in (ScenarioVerdict.FAILED, ScenarioVerdict.ERROR):
            set_verdict(summary, _AROUND_THE_RUN[reason.kind], reason.text)
    # The scenario may have needed a further run.
    if stored.verdict is ScenarioVerdict.INTERRUPTED and summary.verdict in AS_EXPECTED:
        set_verdict(summary, Ending.INTERRUPTED, stored.because)
    return summary


def _replay_run(folder: Path, stored: ScenarioSummary) -> FinishedRun:
    path, run_results = folder / HISTORY, RunResults()
    # A run that has not started has no history.
    operations = History.read_jsonl(path).operations if path.exists() else []
    entries = list(_with_derived_claims(list(read_entries(folder)), folder))
    _name_first_cluster(entries, operations)
    for entry in entries:
        if isinstance(entry, Examined | Closed):
            run_results.record.history = history_at(operations, run_results.record.progress)
        if not isinstance(entry, Examined):
            run_results.append(entry)
        else:
            _examine(run_results, entry.number)
    summary = stored.model_copy(update={"other_run": None})
    summarize(summary, run_results, Accounts(context=stored.context))
    comparable = run_results.record.all(Comparable)
    return FinishedRun(summary, RunNotes.of(comparable[-1]) if comparable else RunNotes())


def _with_derived_claims(entries: Sequence[Entry], folder: Path) -> Iterator[Entry]:
    if not any(isinstance(each, Derived) for each in entries):
        yield from entries
        return
    # Other rules may give more results than the run had, which then come last.
    blocks, spare_numbers = iter(stored_results(folder)), count(_AFTER_ALL_CLAIMS)
    for entry in entries:
        yield entry
        if isinstance(entry, Derived):
            if (claims := next(blocks, None)) is None:
                raise ValueError(f"{TRIALS} lacks a block")
            numbers = chain(range(entry.first, entry.end), spare_numbers)
            for (heading, claim), number in zip(claims, numbers, strict=False):
                yield Stated(number, heading, claim, entry.at)


def _examine(run_results: RunResults, number: int) -> None:
    while need := run_results.examine(number):
        if not isinstance(need, Survivors):
            raise ValueError(f"the record lacks the evidence `{need.kind}` for its history")
        # This need only adds reads, and the stored history has all that it will ever get.
        run_results.append(Gathered(*need.key, None))


def _name_first_cluster(entries: Sequence[Entry], operations: Sequence[Operation]) -> None:
    """A stored operation names its cluster only if the run had several."""
    first = next((each.cluster for each in entries if isinstance(each, NodeFacts)), None)
    for each in operations:
        each.cluster = each.cluster or first
