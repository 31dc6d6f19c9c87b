"""The list of a block's trials in the report: what each one did, and how it ended."""

from collections.abc import Sequence

from planc_runtime.races.judge.stack_results import ListedTrial
from planc_runtime.races.record.trials import Ending, Trial
from planc_vocabulary.overlaps import Incident


def row_of(listed: ListedTrial) -> dict[str, str]:
    names = [entry.call.name for entry in listed.subject.entries]
    result = listed.ending.value
    if listed.ending is Ending.ALARMING:
        result = ", ".join(dict.fromkeys(each.symptom for each in listed.alarms))
    schedule = _schedule(listed.trial, names)
    return {"calls": " with ".join(names), "schedule": schedule, "result": result}


def _schedule(trial: Trial, names: Sequence[str]) -> str:
    if trial.incident is not None:
        if trial.is_crowded:
            return f"{trial.incident.text}, with many calls at once"
        if trial.has_whole_session:
            return f"{trial.incident.text}, with all calls of the block"
        if trial.is_between_statements:
            return f"{trial.incident.text}, between the statements of the job"
        is_outage = trial.incident.kind == Incident.RESTART
        more = "while the service starts" if is_outage else "even if the write seems safe"
        return trial.incident.text + (f", {more}" if trial.is_thorough else "")
    if trial.request is not None:
        return f"{trial.method.value}, at {trial.request.column} of {trial.request.table}"
    if trial.locked_table:
        return f"{trial.method.value} of {trial.locked_table}, {names[trial.first]} first"
    if trial.point is None:
        return f"{trial.method.value}, {names[trial.first]} first"
    statement, occurrence = trial.point.statement, trial.point.occurrence
    number = f" (no. {occurrence})" if occurrence > 1 else ""
    if trial.point.after is not None:
        number += f" after {trial.point.after.statement.label}"
    sender = f"the job of {names[trial.first]}" if trial.is_late else names[trial.first]
    return f"{trial.method.value}, at {statement.label}{number} of {sender}"
