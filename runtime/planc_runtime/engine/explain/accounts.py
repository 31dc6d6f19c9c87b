"""The result of a claim as a reader gets it, with what was learnt about a failure afterwards."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.record.entries import Aftermath, Holdings
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.engine.state.run_notes import Accounts
from planc_runtime.history.verdict import Result
from planc_runtime.history.witness import Replica
from planc_runtime.results.own_records import RecordRedactor
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.result_kinds import LATE, PERIOD, UNWATCHED
lazy from planc_runtime.checkers.lost_writes import count_text
lazy from planc_runtime.results.account_rows import stale_copy

QUOTING_FIELDS = {"evidence", "data", "witness", "story"}


def reported_results(
    findings: Sequence[Finding], record: RunRecord, accounts: Accounts
) -> list[ExpectationSummary]:
    holdings = {each.number: each.replicas for each in record.all(Holdings)}
    aftermaths = {each.number: each for each in record.all(Aftermath)}
    return [
        each.shown
        if each.result is Result.PASSED
        else _reported(each, accounts, holdings.get(each.number), aftermaths.get(each.number))
        for each in findings
    ]


def _reported(
    finding: Finding,
    accounts: Accounts,
    replicas: Sequence[Replica] | None,
    aftermath: Aftermath | None,
) -> ExpectationSummary:
    shown, number = finding.shown, finding.number
    data, story, witness = dict(shown.data), accounts.stories.get(number), shown.witness
    outcome = aftermath.outcome if aftermath else ""
    is_late = aftermath is not None and aftermath.true_after is not None
    if aftermath and (is_late or not outcome):
        data |= {"true_after": aftermath.true_after} if is_late else {UNWATCHED: True}
    if number in accounts.periods:
        data[PERIOD] = accounts.periods[number]
    if story and outcome:
        story = story.model_copy(update={"found": [*story.found, outcome]})
    if witness and replicas is not None:
        witness = replace(witness, replicas=list(replicas))
    found = _missing_write(data, replicas) if replicas else ""
    reported = shown.model_copy(
        update={
            "measured": "; ".join(filter(None, (found or shown.measured, outcome))),
            "symptom": LATE if is_late else shown.symptom,
            "data": data,
            "witness": witness,
            "story": story,
            "log_lines": accounts.log_lines.get(number, []),
        }
    )
    if not accounts.credentials:
        return reported
    masked = RecordRedactor(accounts.credentials).record(
        reported.model_dump(include=QUOTING_FIELDS)
    )
    return ExpectationSummary.model_validate(dict(reported) | masked)


def _missing_write(counts: Mapping[str, Any], replicas: Sequence[Replica]) -> str:
    """Describe a write that a replica still has, and that is therefore not lost."""
    # Only a check of messages also counts duplicates.
    is_of_writes = "lost" in counts and "duplicated" not in counts
    if not (is_of_writes and (stale := stale_copy(list(replicas)))):
        return ""
    return f"{count_text(counts['lost'], counts['acknowledged'])} missing; the first is {stale}"
