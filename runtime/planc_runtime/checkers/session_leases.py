"""The lifetime of locks that belong to a session, as in etcd.

A client's library keeps its session alive with heartbeats, which the history does not show. planc
takes them to arrive until the first fault begins or the client ends. After that, only a grant shows
that the session is alive: a refusal may come from a node that has lost its leader.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise

from planc_runtime.checkers.mutual_exclusion import ACQUIRE, RENEW, holdings_by_lock, is_granted
from planc_runtime.history import History, Operation

_CERTAIN_SHARE = 0.5
"""The share of its timeout that a live session has left. Libraries send a heartbeat after a third
of it, and the rest is a margin for a late one.
"""


def session_lifetimes(
    operations: Sequence[Operation], timeout: float, first_fault: float, *, ends_with_client: bool
) -> dict[int, float]:
    """Return for how many seconds each grant certainly holds, by the index of its operation.

    `operations` are normalized. With `ends_with_client`, nothing is certain once a client has
    begun its last operation, after which planc closes it.
    """
    certain = timeout * _CERTAIN_SHARE
    last_invoked = {each.process: each.invoked for each in operations}
    # A client has one connection, and so one session, for each node that it uses.
    sessions: dict[tuple[int, str | None], list[Operation]] = defaultdict(list)
    for each in operations:
        if each.f in ACQUIRE | RENEW and is_granted(each):
            sessions[each.process, each.node].append(each)
    lifetimes = {}
    for (process, _), grants in sessions.items():
        end = last_invoked[process]
        for grant, expiry in _expiries(grants, min(first_fault, end), certain):
            held_until = min(expiry, end) if ends_with_client else expiry
            lifetimes[grant.index] = held_until - grant.invoked
    return lifetimes


def _expiries(
    grants: Sequence[Operation], undisturbed_until: float, certain: float
) -> Iterator[tuple[Operation, float]]:
    """Yield each grant with its earliest expiry, the last one first.

    A grant that arrives after the expiry of earlier ones may belong to a new session.
    """
    following: tuple[float, float] | None = None
    for grant in reversed(grants):
        expiry = max(grant.invoked, undisturbed_until) + certain
        if following is not None and following[0] <= expiry:
            expiry = following[1]
        following = (grant.completed or grant.invoked, expiry)
        yield grant, expiry


def count_takeovers(history: History) -> int:
    """Count the locks that passed to another owner without a release, in a normalized history."""
    return sum(
        one.owner != other.owner and (one.release is None or one.release.invoked > other.start[0])
        for holdings in holdings_by_lock(history).values()
        for one, other in pairwise(holdings)
    )
