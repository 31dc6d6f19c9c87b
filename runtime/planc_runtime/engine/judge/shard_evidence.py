"""The rule that a fault is evidence for a check of data only if its nodes held some of it."""

from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.checkers.verdicts import vacuous
from planc_runtime.engine.judge.fault_evidence import faults_of
from planc_runtime.engine.judge.needs import OwnersOfData, require
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history import History, Operation
from planc_runtime.history.operation_kinds import is_probe, verb_of
from planc_runtime.history.verdict import Result, Verdict
from planc_vocabulary.operation_verbs import READING_VERBS

Review = Callable[[Sequence[History], Fault], Verdict]
"""Returns the verdict if only some histories are evidence, and only one fault was injected."""


def on_held_data(
    verdict: Verdict,
    histories: Sequence[History],
    record: RunRecord,
    review: Review,
    claim: int | None,
) -> Verdict:
    """Review a pass. `claim` is its number, or None if planc may send no more requests for it."""
    faults = _severest(record)
    changes = [each for history in histories for each in history if _is_change(each)]
    if not any(_precedes(change, fault) for fault in faults for change in changes):
        return verdict  # The rules for unsharded systems have judged this.
    if claim is not None and _hit_only_bystanders(faults, changes, record):
        require(record, OwnersOfData(claim))
    if not (shards := record.shards):
        return verdict
    by_line: dict[str, list[Verdict]] = defaultdict(list)
    for fault in faults:
        # A router, a coordinator or a mock may matter to every shard.
        if not (fault.targets and shards.members.issuperset(fault.targets)):
            by_line[fault.line].append(verdict)
        elif any(_precedes(e, fault) and shards.may_hold(fault.targets, e) for e in changes):
            own = [History([o for o in e if shards.may_hold(fault.targets, o)]) for e in histories]
            by_line[fault.line].append(review(own, fault) if fault.restarts else verdict)
    if not by_line:
        reason = (
            f"no key that was written by then belongs to a node of {faults[0]}, so it had nothing "
            'to lose: write more keys, or choose the nodes with `owners(CLUSTER, "KEY")`'
        )
        return vacuous(verdict.wanted, reason)
    # One restart of each statement is enough.
    untested = (own[0] for own in by_line.values() if not any(map(_is_pass, own)))
    return next(untested, verdict)


def _severest(record: RunRecord) -> list[Fault]:
    """Return the restarts, or else all faults. The targets of a partition are those it cuts off."""
    faults = [
        replace(fault, targets=facts.cut_off or fault.targets)
        for facts in record.faults
        for fault in faults_of([facts])
    ]
    return [each for each in faults if each.restarts] or faults


def _hit_only_bystanders(
    faults: Sequence[Fault], changes: Sequence[Operation], record: RunRecord
) -> bool:
    """Return whether the faults hit only nodes whose peers have acknowledged all changes."""
    serving = {each.display_node for each in changes}
    peers = {*nodes for nodes in record.clusters.values() if not serving.isdisjoint(nodes)}
    return (peers - serving).issuperset(*each.targets for each in faults)


def _is_change(operation: Operation) -> bool:
    is_read = operation.f == "final_read" or verb_of(operation) in READING_VERBS
    return operation.succeeded and not (is_read or is_probe(operation))


def _precedes(change: Operation, fault: Fault) -> bool:
    """What a restarted node has acknowledged belongs to its next incarnation."""
    is_own = fault.restarts and change.display_node in fault.targets
    limit = fault.start if is_own else fault.end or inf
    return change.completed is not None and change.completed <= limit


def _is_pass(verdict: Verdict) -> bool:
    return verdict.result is Result.PASSED
