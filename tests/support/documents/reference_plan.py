"""One plan for the simulator that consists of the reference's header and statements.

Each example becomes a scenario with five Raft nodes.
"""

import textwrap

from planc_grammar.reference import ReferenceEntry, read_pages
from support.example_plans import plan_of_entry

WORLD = """
use "systems/raft.plan"
use "systems/vm.plan" as machines

cluster store {
  nodes 3 of raft_kv in zone east
  nodes 2 of raft_kv in zone west
  alias "primary" to n1
}

workload registers on store {
  client  kv
  clients 8
  rate    50/s
  mix     read 60%, write 40%
  keys    5 uniform
}

mock billing {
  POST "/charges" -> 201
}

cluster hall {
  nodes 1 of machines.vm as box
}

machine vm on hall {
  client machines.control
  state status.state
  initial created
  created -> running by start
  stopped -> running by start
  running -> paused by pause
  paused -> running by resume
  running, paused -> stopped by stop
}
"""
LED = "wait until count(leaders(store)) == 1 within 5s\nwait 500ms\n"
WRITTEN = 'call kv.write("a", 1) on leader(store)\n'
LOADED = """let reply = http GET "{url(n1, http)}/status"
mark "a"
run registers for 2s {
  at 1s crash n2 for 300ms
}
mark "b"
"""
ELSEWHERE = {
    "call, http, exec, python": "commands need real processes: plans/toolbox",
    "appears": "two services: plans/guarantees",
    "agrees with": "two services: plans/guarantees",
    "byzantine faults": "nodes with hooks: plans/faults",
    "faults of pods": "pods: plans/kubernetes",
    "roll out": "pods: plans/kubernetes",
    "upgrades of images": "containers: tests/runtime/lifecycle/test_upgrades.py",
    "explore together": "a database: tests/commands/hunt/test_overlaps.py",
    "play": "a database: plans/anomalies",
    "inject": "nodes with hooks: tests/runtime/external",
    "abort when": "it ends a scenario: tests/runtime/lifecycle/test_abort.py",
    "generated values": "a service that takes orders: plans/gateway, plans/models",
}
"""Entries whose examples are tested in separate plans, with the location."""
LEFT_OUT = (
    "upgrade store to raft_kv_2",  # tests/runtime/lifecycle/test_upgrades.py has several versions
    "limit memory of n1 to 64MiB",  # possible for real processes only
    'expect history is linearizable as python "models:stack"',  # a model is code of its own
)
"""Lines that the simulator cannot execute, or that need more than this cluster."""


def scenarios() -> dict[str, str]:
    """Return the scenario of each entry that the simulator can execute, by the entry's title."""
    return {
        entry.title: _scenario(page.name, entry)
        for page in read_pages()
        for entry in page.entries
        if entry.place in ("statement", "scenario") and entry.title not in ELSEWHERE
    }


def reference_plan() -> str:
    (header,) = (each for page in read_pages() for each in page.entries if each.place == "file")
    return "\n".join([plan_of_entry(header), WORLD, *scenarios().values()])


def _scenario(page: str, entry: ReferenceEntry) -> str:
    lines = [line for line in entry.example if line not in LEFT_OUT]
    before = LED + (LOADED if page == "expectations" or entry.title == "xfail" else "")
    if entry.title == "calls with until":
        before += WRITTEN
    # The examples of targets are alternatives, and each needs a whole cluster.
    between = f"\nheal\n{LED}" if entry.title == "targets" else "\n"
    body = textwrap.indent(before + between.join(lines), "  ")
    return f'scenario "{entry.title}" {{\n{body}\n}}\n'
