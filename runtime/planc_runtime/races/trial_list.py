"""The list of a block's trials in the report: what each one did, and how it ended."""

from collections.abc import Sequence

from planc_runtime.races.trials import ListedTrial
from planc_vocabulary.overlaps import Incident
lazy from planc_runtime.races.trials import Alarm, Subject, Trial

NO_DIFFERENCE, ALLOWED, VOID, LEFT_OUT = "no difference", "allowed", "tested nothing", "left out"
NOT_NEEDED = "not needed"
"""The trial cannot show a bug, as with an incident of a service that the write does not use."""


EXCUSED = "excused"
REPEATED = "repeated"
"""It has met an unknown timer, so that only its repetition is judged."""
UNCONFIRMED = "went wrong, and could not be repeated"


def listed(subject: Subject, trial: Trial, result: str) -> ListedTrial:
    names = [entry.call.name for entry in subject.entries]
    return ListedTrial(" with ".join(names), _schedule(trial, names), result)


def result_of(alarms: Sequence[Alarm]) -> str:
    return ", ".join(dict.fromkeys(each.symptom for each in alarms))


def _schedule(trial: Trial, names: Sequence[str]) -> str:
    if trial.incident is not None:
        if trial.is_between_statements:
            return f"{trial.incident.describe()}, between the statements of the job"
        is_outage = trial.incident.kind == Incident.RESTART
        more = "while the service starts" if is_outage else "even if the write seems safe"
        return trial.incident.describe() + (f", {more}" if trial.is_thorough else "")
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
