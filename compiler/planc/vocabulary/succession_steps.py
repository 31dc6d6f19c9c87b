"""The statements of an incident whose victim must then lead, for the library and for a hunt.

A leader hides what its follower has lost. These steps therefore let a minority lag, and then cut
off all nodes that are up to date, except the victim. Of the rest, only it can win an election.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from planc.vocabulary.faults import FAULTS
from planc.vocabulary.incident_definition import IncidentFault, duration_text
from planc.vocabulary.incident_steps import REJOIN, until_failover
from planc.vocabulary.incidents import FAILOVER_LIMIT
from planc_vocabulary.faults import DAMAGING, DOWN_KINDS

_VICTIM = "next_leader"
_LAGS = f"one_member.index > {_VICTIM}.index and one_member.index != last_leader.index"
_IS_CURRENT = f"one_member.index < {_VICTIM}.index or one_member.index == last_leader.index"
_LARGEST_METADATA = 1000
_CUT_OFF = "partition one_member | others"
_UNSEEN_FAILOVER = "wait 10s"
_WAIT = f"wait {duration_text(REJOIN)}"


class _Parts(NamedTuple):
    """The parts of a cluster, and the statements that wait for them."""

    cluster: str
    victim: str
    lagging: str
    """The condition under which `one_member` belongs to the minority that lags."""
    current: str
    """The same for the other nodes that are up to date."""
    lag: str
    failover: Sequence[str]


def succession_steps(fault: IncidentFault, kind: str, cluster: str) -> Iterator[str]:
    """Yield the statements for a cluster with roles. The victim is its middle follower."""
    half = f"int(count(nodes({cluster})) / 2)"
    has_roles = f"count(leaders({cluster})) == 1 and count(followers({cluster})) >= {half}"
    yield f"wait until {has_roles} within 30s"
    yield f"for last_leader in leader({cluster}) {{"
    yield f"for {_VICTIM} in followers({cluster})[{half} - 1] {{"
    failover = [*until_failover(cluster, FAILOVER_LIMIT)]
    yield from _steps(fault, kind, _Parts(cluster, _VICTIM, _LAGS, _IS_CURRENT, _WAIT, failover))
    yield from ("}", "}", _WAIT)


def leaderless_steps(fault: IncidentFault, kind: str, cluster: str, victim: str) -> Iterator[str]:
    """Yield the statements for a cluster without roles, whose middle node is the victim."""
    lagging, current = (f"one_member.index {sign} {victim}.index" for sign in "<>")
    parts = _Parts(cluster, victim, lagging, current, _UNSEEN_FAILOVER, [_UNSEEN_FAILOVER])
    yield from (*_steps(fault, kind, parts), _WAIT)


def _steps(fault: IncidentFault, kind: str, parts: _Parts) -> Iterator[str]:
    victim, statement = parts.victim, _statement(fault, kind, parts.victim)
    if kind in DOWN_KINDS:
        yield from _succession(parts, statement)
        return
    if kind not in DAMAGING:
        yield from (statement, f"wait {duration_text(fault.length)}", f"heal {victim}", _WAIT)
        yield from _succession(parts)
        return
    is_unready = f"when {victim}.running and not ready({victim}) {{"
    yield f'when count(files({victim}, "**/*")) > 0 {{'
    if fault.follows_lag:
        yield from _succession(parts, f"stop {victim}", statement)
    else:
        yield from (f"stop {victim}", statement, f"start {victim}")
        yield from ("repeat 40 times {", is_unready, "wait 250ms", "}", "}", _WAIT)
        yield from (f"when ready({victim}) {{", *_succession(parts), "}")
    # A node may refuse damaged files without an exit.
    yield from (_WAIT, is_unready, f"stop {victim} for good", "}", "}")


def _succession(parts: _Parts, *outage: str) -> Iterator[str]:
    """During the outage, the victim is the only node of the next majority with the last writes."""
    yield from _for_members(parts.cluster, parts.lagging, _CUT_OFF)
    yield from (parts.lag, *outage)
    yield from _for_members(parts.cluster, parts.current, _CUT_OFF)
    yield from _for_members(parts.cluster, parts.lagging, "heal one_member")
    if outage:
        yield f"start {parts.victim}"
    yield from (*parts.failover, f"heal {parts.cluster}")


def _for_members(cluster: str, condition: str, *body: str) -> Iterator[str]:
    yield from (f"for one_member in nodes({cluster}) {{", f"when {condition} {{", *body, "}", "}")


def _statement(fault: IncidentFault, kind: str, victim: str) -> str:
    sides = iter((victim, "others"))
    pattern = '"{one_file}"' if fault.spares_metadata else '"*"'
    slots = {"pattern": pattern if kind in DAMAGING else "", "count": str(fault.bits)}
    text = FAULTS[kind].render(lambda slot: next(sides) if slot == "nodes" else slots.get(slot, ""))
    if not fault.spares_metadata:
        return text
    is_large = f"len(file({victim}, one_file)) > {_LARGEST_METADATA}"
    return f'for one_file in files({victim}, "**/*") {{\nwhen {is_large} {{\n{text}\n}}\n}}'
