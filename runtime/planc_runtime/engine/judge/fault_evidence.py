"""Checks that make a pass inconclusive if the run could not have revealed data loss caused by its
faults.
"""

from bisect import bisect_left
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from math import inf
from operator import attrgetter

from planc_runtime.checkers.durability_coverage_check import Evidence, Fault
from planc_runtime.checkers.verdicts import vacuous
from planc_runtime.engine.record.facts import FaultFacts
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.history import History
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation import READS
from planc_runtime.history.operation_kinds import is_stream_event
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.faults import CRASHES, FREEZING, HEALED_BY_START
from planc_vocabulary.phrases import first_few
from planc_vocabulary.result_kinds import Routine
from planc_vocabulary.windowed_properties import OF_SESSIONS
lazy from planc_runtime.checkers.fencing import is_accepted
lazy from planc_runtime.checkers.held_locks import HeldLocks
lazy from planc_runtime.checkers.sessions.across_restarts import untested_restarts

OF_MESSAGES = frozenset({"at-least-once", "exactly-once", "queue-total"})
_DATA_PROPERTIES = OF_MESSAGES | {"linearizable", "set-total", "counter-total"}
"""Properties that a system breaks if it forgets its data."""
_SEQUENCE_PROPERTIES = {"unique-ids": "id", "fenced": "token"}
"""Properties that a system breaks if it resets a counter."""


def faults_of(
    records: Iterable[FaultFacts | FaultSummary], lone_nodes: Collection[str] = ()
) -> list[Fault]:
    """Return the injected faults of a scenario. See `cluster_links.lone_nodes`."""
    return [
        Fault(
            each.name,
            each.start,
            each.end,
            tuple(each.targets),
            restarts=each.kind in HEALED_BY_START,
            alone=all(target in lone_nodes for target in each.targets),
            line=each.line,
            crashes=each.kind in CRASHES,
        )
        for each in records
        if each.hold is not InjectionStatus.SKIPPED and each.kind != "start"
    ]


def _restarts(faults: Sequence[Fault]) -> list[Fault]:
    return [fault for fault in faults if fault.restarts and fault.end is not None]


def durable_across(
    verdict: Verdict, histories: Sequence[History], faults: Sequence[Fault]
) -> Verdict:
    """Return a verdict on durability if data from before each fault was read after it."""
    if verdict.result is not Result.PASSED or not faults:
        return verdict
    evidence = Evidence(map(normalize_history, histories))
    if unspanned := evidence.unspanned(faults):
        return _inconclusive(verdict, _not_read_back(unspanned[0], evidence))
    if early := evidence.premature(faults):
        return _inconclusive(verdict, _nothing_to_lose(early))
    return verdict


def lacks_survivors(history: History, faults: Sequence[Fault]) -> bool:
    """Return whether some restart is not followed by a read of data from before it."""
    restarts = _restarts(faults)
    return bool(restarts) and bool(Evidence([normalize_history(history)]).unspanned(restarts))


def lacks_sessions(prop: str, history: History, faults: Sequence[Fault]) -> bool:
    """Return whether some restart has not been tested for a property of sessions."""
    if prop not in OF_SESSIONS or not (restarts := _restarts(faults)):
        return False
    return bool(untested_restarts(prop, history, restarts))


def holds_across(prop: str, verdict: Verdict, history: History, faults: Sequence[Fault]) -> Verdict:
    """Return the verdict on a property if the run could have shown data loss in a restart.

    One restart per statement is enough.
    """
    restarts = _restarts(faults)
    # A stream delivers at once, so no message waits in it for a restart.
    if verdict.result is not Result.PASSED or not restarts or "subscribers" in verdict.data:
        return verdict
    if prop in _DATA_PROPERTIES:
        evidence = Evidence([normalize_history(history)])
        threats = [fault for fault in restarts if evidence.threatens(fault)]
        tested = {fault.line for fault in threats if evidence.spans(fault, healed=False)}
        untested = [fault for fault in threats if fault.line not in tested]
        if untested:
            return _inconclusive(verdict, _not_read_back(untested[0], evidence))
        early = evidence.premature(faults)
        if early and early.crashes:
            return _inconclusive(verdict, _nothing_to_lose(early))
        return verdict
    # The accounts of a bank are filled before its history begins.
    if prop != "bank-total" and _are_early_crashes(faults, history):
        return _inconclusive(verdict, _nothing_to_lose(restarts[0]))
    if prop == "mutually-exclusive":
        return _locked_across(verdict, history, restarts)
    if prop in OF_SESSIONS:
        # A restart after the last response is no part of the history.
        last = max((o.invoked for o in normalize_history(history) if o.served), default=0.0)
        if untested := untested_restarts(prop, history, [f for f in restarts if f.start <= last]):
            reason = (
                f"no session spans {untested[0]}, and the data from before it was not seen intact: "
                "restart the node in the middle of one `run`, with few keys"
            )
            return _inconclusive(verdict, reason)
    if noun := _SEQUENCE_PROPERTIES.get(prop):
        issued = [
            o.invoked
            for o in normalize_history(history)
            if is_accepted(o) and o.value is not None and o.f not in READS
            if prop != "fenced" or o.f == "acquire"
        ]
        threats = [fault for fault in restarts if min(issued) < fault.start] if issued else []
        tested = {fault.line for fault in threats if max(issued) >= fault.start}
        if untested := [fault for fault in threats if fault.line not in tested]:
            reason = f"no {noun} was given out after {untested[0]}, so none could be repeated"
            return _inconclusive(verdict, f"{reason}: let the load go on after the restart")
    return verdict


def _are_early_crashes(faults: Sequence[Fault], history: History) -> bool:
    """Return whether each fault is a crash that was over before any request had succeeded."""
    first = min((o.completed for o in history if o.succeeded and o.completed), default=inf)
    return all(each.crashes and each.end is not None and each.end <= first for each in faults)


def _locked_across(verdict: Verdict, history: History, restarts: Sequence[Fault]) -> Verdict:
    locks = HeldLocks(normalize_history(history))
    threats = [fault for fault in restarts if locks.threatens(fault)]
    tested = {fault.line for fault in threats if locks.spans(fault)}
    untested = [fault for fault in threats if fault.line not in tested]
    for fault in untested:
        if not locks.may_expire_in(fault):
            reason = (
                f"no lock was held across {fault} and then refused to another owner, so a loss "
                "could not be seen: let the load go on after the restart, with more keys"
            )
            return _inconclusive(verdict, reason)
    remarks = [f"the leases were too short to show whether they survive {e}" for e in untested[:1]]
    return replace(verdict, remarks=[*verdict.remarks, *remarks])


def with_unserved_faults(verdict: Verdict, history: History, record: RunRecord) -> Verdict:
    """Add to a pass that it rests on no answer from the time of some fault."""
    if verdict.result is not Result.PASSED or not record.faults:
        return verdict
    sent = sorted(with_absences(history.operations), key=attrgetter("invoked"))
    unserved: list[FaultFacts] = []
    for fault in record.faults:
        end = inf if fault.end is None else fault.end
        first, last = (
            bisect_left(sent, at, key=attrgetter("invoked")) for at in (fault.start, end)
        )
        during = [o for o in sent[first:last] if o.workload and not is_stream_event(o)]
        if fault.hold is InjectionStatus.SKIPPED or not during:
            continue
        if not any(o.served and o.completed is not None and o.completed <= end for o in during):
            unserved.append(fault)
    if not unserved:
        return verdict
    surprising = [each for each in unserved if not _halts_cluster(each, record)]
    names = dict.fromkeys(f"`{each.name}`" for each in surprising or unserved)
    text = (
        f"no request succeeded during {first_few(list(names), 2)}, so the history shows nothing "
        "about that time; `expect availability during faults > 0%` requires an answer"
    )
    return replace(verdict, remarks=[*verdict.remarks, text if surprising else Routine(text)])


def _halts_cluster(fault: FaultFacts, record: RunRecord) -> bool:
    """Return whether the plan itself has asked for an outage."""
    is_whole = any(nodes.issubset(fault.targets) for nodes in record.clusters.values())
    return is_whole and fault.kind in HEALED_BY_START | FREEZING


def _not_read_back(fault: Fault, evidence: Evidence) -> str:
    verbs = {operation.f for operation in evidence.changes}
    if verbs <= {"enqueue", "push"}:
        return (
            f"no message that was acknowledged before {fault} came out after it, so a loss could "
            "not be seen: let a backlog build up, with more producers than consumers"
        )
    if verbs <= {"increment", "decrement"}:
        fix = "count more before the fault, and read after it"
    else:
        fix = "write a key before the fault, do not overwrite it, and read it afterwards"
    return f"nothing that was acknowledged before {fault} was read back after it: {fix}"


def _nothing_to_lose(fault: Fault) -> str:
    reason = f"no write had been acknowledged before {fault}, so it had nothing to lose"
    return f"{reason}: inject it later, or write first"


def _inconclusive(verdict: Verdict, reason: str) -> Verdict:
    """Return an inconclusive verdict, without the power analysis of the pass that it replaces."""
    return vacuous(verdict.wanted, reason)
