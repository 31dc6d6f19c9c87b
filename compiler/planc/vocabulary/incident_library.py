"""Generator of the bundled library `planc/incidents`, from the table of incidents.

Usage: `python -m planc.vocabulary.incident_library DIRECTORY` writes incidents.plan.
"""

import sys
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from planc.vocabulary.aimed_incidents import AimedIncident
from planc.vocabulary.faults import FAULTS
from planc.vocabulary.incident_definition import (
    Incident,
    IncidentFault,
    Peer,
    TimedBlock,
    Victim,
    duration_text,
)
from planc.vocabulary.incident_steps import ENDS, steps_in_turn
from planc.vocabulary.incidents import FLOW_PAUSE, INCIDENTS
from planc.vocabulary.succession_steps import succession_steps

PATH = "planc/incidents"
REPAIR = "restart_if_failed"
_STARTS = {
    "restart": "stop {target}",
    "upgrade": 'upgrade {target} with env PLANC_REPLACED = "1" all at once',
}
_PEERS = {
    Peer.LEADER: "leader(members)",
    Peer.FOLLOWER: "any 1 of followers(members)",
    Peer.FOLLOWERS: "followers(members)",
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


def _timed(block: TimedBlock, incident: Incident) -> Iterator[str]:
    """The steps follow each other, because a stop can take its whole grace period."""
    first, *rest = incident.faults
    faults = (replace(first, length=block.length or first.length), *rest)
    if first.peer is not None:
        yield from _among_peers(block.name, faults)
        return
    is_dependency = incident.victim is Victim.DEPENDENCY
    yield f"fault {block.name}({'service, callers' if is_dependency else 'service'}) {{"
    steps = [*_steps(each) for each in faults]
    now = -FLOW_PAUSE
    for at, step in sorted(steps, key=lambda each: each[0]):
        if at > now:
            yield f"wait {duration_text(at - now)}"
        yield step
        now = at
    yield "}"


def _among_peers(name: str, faults: Sequence[IncidentFault]) -> Iterator[str]:
    if faults[0].peer is Peer.SUCCESSOR:
        steps = [*succession_steps(faults[0], faults[0].kinds[0], "members")]
    else:
        steps = [*steps_in_turn(((e, e.kinds[0], _of_peer(e)) for e in faults), "members")]
    if faults[0].peer is Peer.EACH:
        steps = ["for one_member in nodes(members) {", *steps, "}"]
    if faults[0].peer is Peer.ALL:
        steps.insert(-1, "eventually within 30s  ready(members)")
    yield from (f"fault {name}(members) {{", f"wait {duration_text(FLOW_PAUSE)}", *steps, "}")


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
    slots = {"by": duration_text(fault.shift)}
    return FAULTS[fault.kinds[0]].render(
        lambda slot: sides.pop(0) if slot == "nodes" else slots.get(slot, "")
    )


def _steps(fault: IncidentFault) -> Iterator[tuple[int, str]]:
    kind, target = fault.kinds[0], "callers" if fault.hits_callers else "service"
    sides = iter((target, "callers"))
    slots = {"links": f"links of {target}", "delay": duration_text(fault.delay)}
    slots |= {"share": f"{fault.percent}%", "status": str(fault.status)}
    if kind in _STARTS:
        yield fault.at, _STARTS[kind].format(target=target)
    else:
        yield (
            fault.at,
            FAULTS[kind].render(lambda e: next(sides) if e == "nodes" else slots.get(e, "")),
        )
    if fault.length:
        yield fault.at + fault.length, f"{ENDS.get(kind, 'heal')} {target}"


_BLOCKS = [*((block, incident) for block in incident.blocks) for incident in INCIDENTS]
TIMED = {block.name: incident for block, incident in _BLOCKS if isinstance(block, TimedBlock)}
"""The incident of each block that does not steer the load."""
AIMED = tuple(block for block, _ in _BLOCKS if isinstance(block, AimedIncident))
NAMES = (REPAIR, "await_answers", *(block.name for block, _ in _BLOCKS))


def _block(finds: str, lines: Iterable[str]) -> str:
    return "\n".join((f"\n# Finds {finds}.", *_indented(lines), ""))


def text() -> str:
    timed = (_block(e.finds, _timed(e, row)) for e, row in _BLOCKS if isinstance(e, TimedBlock))
    return "".join((_HEAD, *timed, _TAIL, *(_block(each.finds, each.lines()) for each in AIMED)))


if __name__ == "__main__":
    Path(sys.argv[1], "incidents.plan").write_text(text(), "utf-8")
