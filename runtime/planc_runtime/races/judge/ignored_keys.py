"""The rule for a write with an idempotency key: its repetition in series must add nothing."""

from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.case import Case
from planc_runtime.races.judge.oracle import exceeds
from planc_runtime.races.record.changes import Aspect, is_amount
from planc_runtime.races.record.flow_requests import requests_of
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.trials import Trial
from planc_vocabulary.overlaps import Harm


def repeats_key(twice: Run) -> bool:
    """Return whether a run has sent one request with an idempotency key twice."""
    (a, b), (first, second) = twice.writes, map(requests_of, twice.replies)
    return a == b and a.entry.call.has_idempotency_key and list(first) == list(second)


def ignored_key(case: Case, trial: Trial) -> list[Alarm]:
    """Judge the serial runs of a pair. A counter or a history may note the repetition."""
    alone, _, twice, _ = case.references.runs
    once, now = map(case.known.outcome, (alone, twice))
    if not (repeats_key(twice) and all(now.acknowledged)):
        return []
    notes = case.known.relevance.bookkeeping.notes_in(alone.change)
    rows = (each for each in once.facts if each.aspect is Aspect.ADDED and each.table not in notes)
    amounts = (each for each in once.facts if is_amount(each, once.facts))
    doubled = [each for each in sorted({*rows, *amounts}) if exceeds(each, now.facts, once.facts)]
    if not (places := doubled + sorted(now.sent - once.sent)):
        return []
    write, references = alone.writes[0].entry, {"once": alone}
    return [Alarm(Harm.DOUBLE_WRITE, write, trial, twice, places, references, has_one_key=True)]
