"""Generator of the bundled library `planc/incidents`, from the table of incidents.

Usage: `python -m planc.vocabulary.incident_library DIRECTORY` writes incidents.plan.
"""

import sys
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from planc.vocabulary import aimed_incidents, incidents
from planc.vocabulary.faults import FAULTS
from planc.vocabulary.incident_steps import ENDS, steps_in_turn
from planc.vocabulary.incidents import Incident, IncidentFault, Peer, Victim, duration_text
from planc.vocabulary.succession_steps import succession_steps

PATH = "planc/incidents"
REPAIR = "restart_if_failed"
_FLOW = 1500
"""Milliseconds that outlast the pause of a flow which creates a record and then changes it."""
_STARTS = {
    "restart": "stop {target}",
    "upgrade": 'upgrade {target} with env PLANC_REPLACED = "1" all at once',
}
_PEERS = {
    Peer.LEADER: "leader(members)",
    Peer.FOLLOWER: "any 1 of followers(members)",
    Peer.ANY: "any 1 of followers(members)",
    Peer.EACH: "one_member",
    Peer.ALL: "all of members",
}
_HEAD = """\
# Made from compiler/planc/vocabulary/incidents.py: python -m planc.vocabulary.incident_library
library "What happens to services in production"

# Each incident first lets the load get going, and ends by itself, however long a service takes to
# stop. The service may not be ready yet by then. A `run` without `for` lasts as long as its block:
#
#   run traffic {
#     for incident in [long_outage, stall] {
#       incident(db, [api, worker])
#       eventually within 30s  ready(api)
#     }
#   }
#
# `callers` are the services that connect to `service`. All incidents of a dependency take them, so
# that one loop can inject each. `members` is a replicated cluster. Its service needs `role leader`,
# except for `node_alone`, `stalled_node`, `all_crash` and `all_lose_power`.
"""
_TAIL = f"""
# After a failed check, this keeps the damage of one incident from failing the next.
fault {REPAIR}(services, patience) {{
  when failed() {{
    for service in services {{
      stop service
      start service
      eventually within patience  ready(service)
    }}
  }}
}}

# The other incidents steer the load: they hold each write of its `mix` until the fault is there.
# This waits for the answers. It is no `wait until`, because a write may hang during a fault.
fault await_answers(polls) {{
  repeat polls times {{
    when not writes_answered() {{
      wait 50ms
    }}
  }}
}}
"""


@dataclass(frozen=True)
class LibraryFault:
    """An incident as a `fault` block. It has the first kind of each fault."""

    name: str
    incident: Incident
    finds: str

    def lasting(self, milliseconds: int) -> LibraryFault:
        """Return it with another length of its first fault."""
        first, *rest = self.incident.faults
        faults = (replace(first, length=milliseconds), *rest)
        return replace(self, incident=replace(self.incident, faults=faults))

    def lines(self) -> Iterator[str]:
        """The steps follow each other, because a stop can take its whole grace period."""
        if self.incident.faults[0].peer is not None:
            yield from _among_peers(self)
            return
        is_dependency = self.incident.victim is Victim.DEPENDENCY
        yield f"fault {self.name}({'service, callers' if is_dependency else 'service'}) {{"
        steps = [*_steps(each) for each in self.incident.faults]
        now = -_FLOW
        for at, step in sorted(steps, key=lambda each: each[0]):
            if at > now:
                yield f"wait {duration_text(at - now)}"
            yield step
            now = at
        yield "}"


def _among_peers(entry: LibraryFault) -> Iterator[str]:
    faults = entry.incident.faults
    if faults[0].peer is Peer.SUCCESSOR:
        steps = [*succession_steps(faults[0], faults[0].kinds[0], "members")]
    else:
        steps = [*steps_in_turn(((e, e.kinds[0], _of_peer(e)) for e in faults), "members")]
    if faults[0].peer is Peer.EACH:
        steps = ["for one_member in nodes(members) {", *steps, "}"]
    if faults[0].peer is Peer.ALL:
        steps.insert(-1, "eventually within 30s  ready(members)")
    yield from (f"fault {entry.name}(members) {{", f"wait {duration_text(_FLOW)}", *steps, "}")


def _indented(lines: Iterable[str]) -> Iterator[str]:
    depth = 0
    for line in lines:
        depth -= line == "}"
        yield "  " * depth + line
        depth += line.endswith("{")


def _of_peer(fault: IncidentFault) -> str:
    assert fault.peer is not None
    sides = [_PEERS[fault.peer], "others"]
    if fault.is_inbound:
        sides.reverse()
    return FAULTS[fault.kinds[0]].render(lambda slot: sides.pop(0) if slot == "nodes" else "")


def _steps(fault: IncidentFault) -> Iterator[tuple[int, str]]:
    kind, target = fault.kinds[0], "callers" if fault.hits_callers else "service"
    sides = iter((target, "callers"))
    slots = {"links": f"links of {target}", "delay": duration_text(fault.delay)}
    if kind in _STARTS:
        yield fault.at, _STARTS[kind].format(target=target)
    else:
        yield (
            fault.at,
            FAULTS[kind].render(lambda e: next(sides) if e == "nodes" else slots.get(e, "")),
        )
    if fault.length:
        yield fault.at + fault.length, f"{ENDS.get(kind, 'heal')} {target}"


GRACEFUL_RESTART = LibraryFault(
    "graceful_restart", incidents.RESTART, "data or a job that is only in memory"
).lasting(_FLOW)
BUSY_CRASH = LibraryFault(
    "busy_crash",
    incidents.BUSY_CRASH,
    "an answer before the commit, or a job that is not done again. The pause lets work pile up",
)
SUDDEN_CRASH = LibraryFault(
    "sudden_crash",
    incidents.CRASH,
    "a commit that is written only after its answer",
)
NEW_CONTAINER = LibraryFault(
    "new_container",
    incidents.NEW_CONTAINER,
    "data outside a volume. The variable forces the change",
)
START_ALONE = LibraryFault(
    "callers_start_alone", incidents.START_ALONE, "a service that tries to connect only once"
).lasting(6500)
OF_DEPENDENCIES = (
    LibraryFault(
        "callers_crash",
        incidents.CALLERS_CRASH,
        "a write that is acknowledged while it waits in a caller's memory",
    ),
    START_ALONE,
    LibraryFault(
        "long_outage",
        incidents.LONG_OUTAGE,
        "a dropped write, or a client that gives up reconnecting",
    ),
    LibraryFault("stall", incidents.STALL, "a retry after a timeout, or a drained pool"),
    LibraryFault("slow_links", incidents.SLOW, "a timeout that is too short"),
    LibraryFault("lost_commits", incidents.LOST_COMMITS, "an answer just before the commit"),
    LibraryFault("lost_replies", incidents.LOST_REPLIES, "a retry without a key"),
    LibraryFault(
        "lost_requests", incidents.RESET, "a lost message, such as the invalidation of a cache"
    ),
)
"""In the order in which none hides the damage of an earlier one. A restart reconnects a caller and
empties a cache, so those with restarts come first."""
OF_PEERS = (
    LibraryFault(
        "leader_alone", incidents.LEADER_ALONE, "a deposed leader that serves reads or writes"
    ),
    LibraryFault(
        "follower_alone", incidents.FOLLOWER_ALONE, "a follower that is stale or never catches up"
    ),
    LibraryFault("node_alone", incidents.NODE_ALONE, "a node that acts without the others"),
    LibraryFault("deaf_leader", incidents.DEAF_LEADER, "a timeout that counts as consent"),
    LibraryFault("mute_leader", incidents.MUTE_LEADER, "a leader that ignores its successor"),
    LibraryFault("bridge_partition", incidents.BRIDGE, "a node that supports two leaders"),
    LibraryFault("stalled_leader", incidents.STALLED_LEADER, "a lease that is trusted too long"),
    LibraryFault(
        "lagging_follower", incidents.LAGGING_FOLLOWER, "a leader that lacks committed writes"
    ),
    LibraryFault("stalled_node", incidents.STALLED_NODE, "a stale leader that shows no role"),
    LibraryFault("all_crash", incidents.ALL_CRASH, "a log or a vote that is only in memory"),
    LibraryFault("all_lose_power", incidents.ALL_LOSE_POWER, "an answer before any node's sync"),
    LibraryFault(
        "next_leader_loses_power",
        incidents.NEXT_LEADER_LOSES_POWER,
        "a follower that confirms a write before its sync",
    ),
)
ALL = (GRACEFUL_RESTART, BUSY_CRASH, SUDDEN_CRASH, NEW_CONTAINER, *OF_DEPENDENCIES, *OF_PEERS)
NAMES = (REPAIR, "await_answers", *(e.name for e in ALL), *(e.name for e in aimed_incidents.ALL))


def _block(fault: LibraryFault | aimed_incidents.AimedIncident) -> str:
    return "\n".join((f"\n# Finds {fault.finds}.", *_indented(fault.lines()), ""))


def text() -> str:
    return "".join((_HEAD, *map(_block, ALL), _TAIL, *map(_block, aimed_incidents.ALL)))


if __name__ == "__main__":
    Path(sys.argv[1], "incidents.plan").write_text(text(), "utf-8")
