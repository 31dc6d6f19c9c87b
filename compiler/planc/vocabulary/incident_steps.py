"""The statements of an incident whose faults follow each other, for the library and for a hunt.

A failover takes 200 ms in one system and 10 s in another, so such a fault has no fixed length:

    partition leader(store) | others
    repeat 60 times { when not failed_over(store) { wait 250ms } }
    wait 1500ms
    heal store

The loop is no `wait until`, because a cluster without a failover has not broken a promise.
"""

from collections.abc import Iterable, Iterator

from planc.vocabulary.incident_definition import IncidentFault, duration_text

ENDS = {"restart": "start", "crash": "start", "pause": "resume"}
"""The statements that end a fault. `heal` ends the others."""
_POLL = 250
_TWO_LEADERS = 1500
"""Milliseconds in which the old leader is asked about what the new one has written."""
REJOIN = 2000
"""Milliseconds of load after the last fault, in which the nodes find each other again."""


def steps_in_turn(faults: Iterable[tuple[IncidentFault, str, str]], cluster: str) -> Iterator[str]:
    """Yield the statements for some faults, each given with its kind and its own statement."""
    later: list[str] = []
    for fault, kind, statement in faults:
        yield statement
        if fault.is_with_next:
            continue
        yield from later
        later = []
        if fault.ends_at_failover:
            yield from until_failover(cluster, fault.length)
        else:
            yield f"wait {duration_text(fault.length)}"
        end = f"{ENDS.get(kind, 'heal')} {cluster}"
        if kind == "pause":
            # A resumed leader still claims its role, and would be the target of the next fault.
            later = [end]
        else:
            yield end
    yield from later
    yield f"wait {duration_text(REJOIN)}"


def until_failover(cluster: str, limit: int) -> Iterator[str]:
    yield f"repeat {limit // _POLL} times {{"
    yield from (f"when not failed_over({cluster}) {{", f"wait {duration_text(_POLL)}", "}")
    yield "}"
    yield f"wait {duration_text(_TWO_LEADERS)}"
