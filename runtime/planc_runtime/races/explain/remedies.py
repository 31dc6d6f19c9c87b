"""The usual remedy for a harm, if the evidence shows that it fits."""

from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.lost_jobs import abandoned
from planc_runtime.races.record.changes import Aspect
from planc_runtime.races.record.trials import Method
from planc_vocabulary.overlaps import Harm

_REMEDIES = {
    Harm.LOST_UPDATE: "read the row {lock}",
    Harm.DUPLICATE: "add a unique index, or lock the row that the check reads {lock}",
    Harm.BROKEN_READ: "add a unique index or a foreign key, or lock the parent {lock}",
    Harm.BROKEN_REMAINDER: "make the whole write one transaction",
    Harm.LOST_DATA: "make the whole write one transaction",
    Harm.PARTIAL_WRITE: "make the write one transaction, and answer with an error if that fails",
    Harm.DOUBLE_WRITE: "retry only with a unique key, because a lost COMMIT may have succeeded",
    Harm.BOTH_SUCCEED: "read the rows that the check depends on {lock}",
    Harm.NOT_SERIAL: "add a unique index, or read the rows that the write depends on {lock}",
    Harm.DOUBLE_EFFECT: "read the row {lock}, and send an idempotency key",
    Harm.LOST_AMOUNT: "make the whole write one transaction",
    Harm.UNFINISHED_WRITE: "make the whole write one transaction, with an outbox for its requests",
    Harm.REPEATED_EFFECT: "send an idempotency key that is the same in the retry",
    Harm.ALTERED_WRITE: "make each step safe to repeat, and answer with an error if one fails",
    Harm.LOST_JOB: "store the job in the write's transaction, as in an outbox, until it is done",
    Harm.STALE_READ: "put the row's version into the cache's key, or store only newer versions",
    Harm.SERVER_ERROR: "catch the conflict, and then retry or refuse the call",
    Harm.WRONG_ANSWER: "answer with what the statement that makes the change returns",
}
_INCIDENT_REMEDIES = {
    Harm.PARTIAL_WRITE: "answer only after a commit that is durable",
    Harm.LOST_DATA: "keep the data where a restart finds it, and let no start delete it",
    Harm.NO_RECOVERY: "connect again after an error, or exit so that the service is restarted",
    Harm.STALE_READ: "put the row's version into the cache's key, or let its entries expire soon",
}


def remedy_for(alarm: Alarm) -> str | None:
    match alarm.kind:
        case Harm.NO_RECOVERY | Harm.SERVER_ERROR if alarm.trial.is_crowded:
            return "send all statements of a transaction on its own connection, and take no second"
        case Harm.STALE_READ if not _has_cache(alarm):
            return None
        case Harm.SERVER_ERROR if not _may_have_conflict(alarm):
            return None
        case Harm.DOUBLE_EFFECT if alarm.has_several_keys:
            return "derive the idempotency key from the record, so that each attempt has the same"
        case Harm.DOUBLE_WRITE if alarm.has_one_key:
            return "store the key under a unique index, in the transaction of the write"
        case Harm.NO_RECOVERY if alarm.trial.has_whole_session:
            return "release each connection after an error too, and connect again when it is needed"
        case Harm() as harm:
            return _remedy(alarm, harm)
        case _:
            return None


def _may_have_conflict(alarm: Alarm) -> bool:
    """The errors of SQLite cannot be seen."""
    return any(each.has_failed or each.is_embedded for _, each in alarm.order)


def _has_cache(alarm: Alarm) -> bool:
    """Return whether planc has seen a read spare its queries, or use an entry in Redis."""
    discrepancy = alarm.discrepancy
    return discrepancy is not None and (
        discrepancy.read.is_cached or discrepancy.seconds_left is not None
    )


def _remedy(alarm: Alarm, harm: Harm) -> str:
    if alarm.trial.incident is not None:
        is_missing = harm in (Harm.PARTIAL_WRITE, Harm.LOST_JOB)
        if is_missing and alarm.trial.is_of_worker:
            return "keep a job in its queue until it is done, and deliver it again after a timeout"
        if harm is Harm.DOUBLE_WRITE and alarm.trial.is_of_worker:
            return "queue an interrupted job only once, and give its effect a unique key"
        # What has outlasted the incident was durable, so only the hand-over of the rest was not.
        if is_missing and alarm.run.change.facts:
            has_job = bool(alarm.culprit.late.tables)
            return _REMEDIES[Harm.LOST_JOB if has_job else Harm.UNFINISHED_WRITE]
        if harm in _INCIDENT_REMEDIES:
            return _INCIDENT_REMEDIES[harm]
    remedy = _REMEDIES[harm]
    if harm is Harm.LOST_UPDATE and outlives_deletion(alarm):
        remedy = "add a foreign key, or read the record {lock} before the write"
    elif harm is Harm.LOST_JOB and len(alarm.run.writes) > 1:
        remedy = "send a request for each call, unless one batch serves them both"
    elif has_lost_job(alarm):
        remedy = "hand the job to its worker only after the commit"
    elif harm is Harm.LOST_UPDATE and _overwrites_other_columns(alarm):
        remedy += ", or change only its own columns in one UPDATE"
    elif harm is Harm.DUPLICATE and alarm.places[0].aspect is Aspect.CELL:
        remedy = _REMEDIES[Harm.BOTH_SUCCEED]
    elif harm is Harm.NOT_SERIAL and alarm.counterparts:
        # Each table alone is as in series, so no index can refuse it.
        remedy = "read the rows that the write depends on {lock}"
    is_sqlite = any(each.is_embedded for each in alarm.culprit.statements)
    return remedy.format(lock="after BEGIN IMMEDIATE" if is_sqlite else "with FOR UPDATE")


def _overwrites_other_columns(alarm: Alarm) -> bool:
    """Return whether only one of the calls means to change each damaged column."""
    meant = [{(e.table, e.column) for e in write.entry.change.facts} for write in alarm.run.writes]
    return all(
        place.aspect is Aspect.CELL
        and {(place.table, place.column) in each for each in meant} == {True, False}
        for place in alarm.places
    )


def has_lost_job(alarm: Alarm) -> bool:
    if alarm.kind is not Harm.LOST_UPDATE:
        return alarm.trial.method is Method.SLOW_COMMIT and alarm.kind is Harm.PARTIAL_WRITE
    place, writes = alarm.places[0], [write.entry for write in alarm.run.writes]
    serial = [run.change for run in alarm.references.values()]
    return place.aspect is Aspect.SENT or place in abandoned(writes, alarm.run.change, serial)


def outlives_deletion(alarm: Alarm) -> bool:
    place, serial = alarm.places[0], [each.change.facts for each in alarm.references.values()]
    if place.aspect is Aspect.ADDED:
        deletes = any(each.aspect is Aspect.REMOVED for each in serial[0])
        return deletes and all(place not in each for each in serial)
    return place.aspect is Aspect.REMOVED and place not in alarm.run.change.facts
