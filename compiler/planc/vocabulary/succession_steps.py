"""The statements of an incident whose victim must then lead, for the library and for a hunt.

A leader hides what its follower has lost. These steps therefore let a minority lag, and then cut
off all nodes that are up to date, except the victim. Of the rest, only it can win an election.
"""

from __future__ import annotations

from collections.abc import Iterator

from planc.vocabulary.faults import FAULTS
from planc.vocabulary.incident_steps import REJOIN, until_failover
from planc.vocabulary.incidents import FAILOVER_LIMIT, IncidentFault, duration_text
from planc_vocabulary.faults import DAMAGING, DOWN_KINDS

_VICTIM = "next_leader"
_LAGS = f"one_member.index > {_VICTIM}.index and one_member.index != last_leader.index"
_IS_CURRENT = f"one_member.index < {_VICTIM}.index or one_member.index == last_leader.index"
_CUT_OFF = "partition one_member | others"
_WAIT = f"wait {duration_text(REJOIN)}"


def succession_steps(fault: IncidentFault, kind: str, cluster: str) -> Iterator[str]:
    """Yield the statements for a cluster with roles. The victim is its middle follower."""
    half = f"int(count(nodes({cluster})) / 2)"
    has_roles = f"count(leaders({cluster})) == 1 and count(followers({cluster})) >= {half}"
    yield f"wait until {has_roles} within 30s"
    yield f"for last_leader in leader({cluster}) {{"
    yield f"for {_VICTIM} in followers({cluster})[{half} - 1] {{"
    if kind in DOWN_KINDS:
        # It is the only follower with the newest writes when it goes down.
        yield from _succession(cluster, _statement(fault, kind, _VICTIM))
    else:
        # The others are up to date, since no system can restore the only copy of a write.
        yield from _then(fault, kind, _VICTIM, _succession(cluster))
    yield from ("}", "}", _WAIT)


def leaderless_steps(fault: IncidentFault, kind: str, cluster: str, victim: str) -> Iterator[str]:
    """Yield the statements for a cluster without roles, whose other nodes are cut off in turn."""
    is_other = f"one_member.index != {victim}.index"
    in_turn = _for_members(cluster, is_other, _CUT_OFF, "wait 5s", "heal one_member", _WAIT)
    yield from _then(fault, kind, victim, in_turn)
    yield _WAIT


def _then(fault: IncidentFault, kind: str, victim: str, rest: Iterator[str]) -> Iterator[str]:
    """Yield a fault and its end, and the statements that follow if the victim comes back."""
    statement = _statement(fault, kind, victim)
    if kind not in DAMAGING:
        yield from (statement, f"wait {duration_text(fault.length)}", f"heal {victim}", _WAIT)
        yield from rest
        return
    yield f'when count(files({victim}, "*")) > 0 {{'
    yield from (f"stop {victim}", statement, f"start {victim}", "repeat 40 times {")
    yield from (f"when {victim}.running and not ready({victim}) {{", "wait 250ms", "}", "}", _WAIT)
    yield from (f"when ready({victim}) {{", *rest, "}")
    # A node may refuse damaged files without an exit.
    yield from (f"when {victim}.running and not ready({victim}) {{", f"stop {victim} for good", "}")
    yield "}"


def _succession(cluster: str, *outage: str) -> Iterator[str]:
    yield from _for_members(cluster, _LAGS, _CUT_OFF)
    yield from (_WAIT, *outage)
    yield from _for_members(cluster, _IS_CURRENT, _CUT_OFF)
    yield from _for_members(cluster, _LAGS, "heal one_member")
    if outage:
        yield f"start {_VICTIM}"
    yield from until_failover(cluster, FAILOVER_LIMIT)
    yield f"heal {cluster}"


def _for_members(cluster: str, condition: str, *body: str) -> Iterator[str]:
    yield from (f"for one_member in nodes({cluster}) {{", f"when {condition} {{", *body, "}", "}")


def _statement(fault: IncidentFault, kind: str, victim: str) -> str:
    sides = iter((victim, "others"))
    slots = {"pattern": '"*"' if kind in DAMAGING else "", "count": str(fault.bits)}
    return FAULTS[kind].render(lambda slot: next(sides) if slot == "nodes" else slots.get(slot, ""))
