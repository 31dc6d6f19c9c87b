"""Selection of the repeats that test idempotency across a restart.

A service that keeps its idempotency keys in memory removes every duplicate, except one whose first
attempt preceded a restart. A flow that repeats a request at once almost never sends such a pair.
"""

from collections.abc import Hashable, Sequence
from math import inf
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.cross_service.appearances import IdentifiedRequest, Snapshot
from planc_runtime.checkers.cross_service.row_values import Normalizer
from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.reply_class import REFUSED, UNANSWERED

_REPEATS = 3
"""The number of requests that are sent again for each restart."""


def repeats_across(requests: Sequence[IdentifiedRequest], restart: Fault) -> int:
    """Return the number of ids that were acknowledged before a restart and answered after it."""
    before = {canonical(each.id) for each in _before(requests, restart)}
    return len(before & {canonical(e.id) for e in requests if _is_answered_after(e, restart)})


def unspanned(requests: Sequence[IdentifiedRequest], restarts: Sequence[Fault]) -> list[Fault]:
    """Return the restarts that had an id to forget, of which none was sent again."""
    return [e for e in restarts if _before(requests, e) and not repeats_across(requests, e)]


def to_repeat(requests: Sequence[IdentifiedRequest], restarts: Sequence[Fault]) -> list[Operation]:
    """Return the operations that must be sent again, so that a repeat spans every restart.

    The latest ones are the least likely to have outlived a key's time to live.
    """
    found: dict[Hashable, Operation] = {}
    for restart in unspanned(requests, restarts):
        before = _before(requests, restart)
        own = [each for each in before if each.operation.display_node in restart.targets] or before
        latest = {canonical(each.id): each.operation for each in own}
        found.update(list(latest.items())[-_REPEATS:])
    return list(found.values())


def has_appeared(id_: Any, snapshots: Sequence[Snapshot]) -> bool:
    """Return whether the latest poll shows an id. Repeating a lost request would hide the loss."""
    ids, normalizer = snapshots[-1].ids if snapshots else (), Normalizer()
    normalizer.learn([id_, *ids])
    return normalizer.key(id_) in map(normalizer.key, ids)


def _before(requests: Sequence[IdentifiedRequest], restart: Fault) -> list[IdentifiedRequest]:
    return [e for e in requests if e.id is not None and e.acknowledged_by(restart.start)]


def _is_answered_after(request: IdentifiedRequest, restart: Fault) -> bool:
    operation = request.operation
    if operation.invoked < restart.start or operation.completed is None:
        return False
    if request.acknowledged or operation.reply_class in REFUSED:
        return True
    # Some services answer a duplicate with 500. During the outage, that status can have any cause.
    is_error = operation.outcome is Outcome.UNKNOWN and operation.reply_class not in UNANSWERED
    return is_error and operation.invoked >= (inf if restart.end is None else restart.end)
