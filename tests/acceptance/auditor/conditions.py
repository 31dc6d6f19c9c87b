"""Rules for conditions on the nodes: their status, their roles, their logs and their service."""

import json
import re
from collections import Counter
from math import inf

from .measures import SERVING_EXCUSES, is_served, outages
from .outcomes import COMPARISON, COMPARISONS, ROUNDING, CannotAudit, Contradiction

STATUS = (
    r"(?:expect|eventually within (?P<bound>\S+)) (?P<node>[\w.]+?)\.status\.(?P<path>[\w.]+)"
    rf' (?P<comparison>{COMPARISON}) (?P<literal>true|false|\d+|"[^"{{\\]*")'
)
HAS_LEADER = r"eventually within (?P<bound>\S+) count\(leaders\((?P<cluster>\w+)\)\) (?:==|>=) 1"
ONE_LEADER_PER_TERM = (
    r"(?:invariant )?always count\(leaders\((?P<cluster>\w+)\) by (?P<term>\w+)\) <= 1"
)
MAJORITY_SERVES = r"(?:invariant )?always majority_serves\((?P<cluster>\w+), (?P<bound>\S+)\)"
EVENTUALLY = r"eventually within (?P<bound>\S+) .*"
NO_LOG_LINE = r'expect no log line matches "(?P<pattern>[^"\\{]*)"'
_READS = {"read", "read_all", "contains", "watch"}
_MINORITY_FAULTS = {"crash", "stop", "pause", "isolate"}
_POLL = 0.5
"""Seconds by which the event of a status may follow the poll that has decided a check."""


def _statuses(passed, node, bound):
    """Return the statuses of a node from the start of a check until its bound."""
    record, first, last = passed.record, passed.at, passed.at
    if bound is not None:
        first = passed.at - _waited(passed)
        last = min(passed.at, first + record.plan.number(bound) + _POLL)
    events = record.events_of("status", node=node)
    before = [each for each in events if each["t"] < first - _POLL]
    return before[-1:] + [each for each in events if first - _POLL <= each["t"] <= last + ROUNDING]


def _waited(passed):
    if "value" not in passed.result["data"]:
        raise CannotAudit("its result does not say how long it waited")
    return passed.result["data"]["value"]


def eventually(passed, bound):
    if _waited(passed) <= passed.record.plan.number(bound) + _POLL:
        raise CannotAudit("it ended in time, but no rule reads its condition")
    yield Contradiction(f"it was true only after {_waited(passed):.1f} s")


def status(passed, bound, node, path, comparison, literal):
    names = [each["name"] for each in passed.record.summary["nodes"]]
    if len(nodes := [each for each in names if node in (each, each.rpartition(".")[2])]) != 1:
        raise CannotAudit("its node is computed")
    values = [_field(each["fields"], path) for each in _statuses(passed, nodes[0], bound)]
    wanted = json.loads(literal)
    if not (values := [each for each in values if type(each) is type(wanted)]):
        raise CannotAudit("the events lack that field of the status")
    if not any(COMPARISONS[comparison](each, wanted) for each in values):
        yield Contradiction(f"{path} was {values[-1]!r}")


def _field(value, path):
    for name in path.split("."):
        value = value.get(name) if isinstance(value, dict) else None
    return value


def has_leader(passed, bound, cluster):
    seen = [e for node in passed.record.nodes_of(cluster) for e in _statuses(passed, node, bound)]
    if not seen:
        raise CannotAudit("the events have no status")
    if all(each["role"] != "leader" for each in seen):
        yield Contradiction("no node was a leader in time")


def one_leader_per_term(passed, cluster, term):
    nodes, claims = passed.record.nodes_of(cluster), {}
    for event in passed.record.events:
        if event["kind"] in ("node", "status") and event["node"] in nodes:
            is_leader = event.get("role") == "leader"
            claims[event["node"]] = _field(event["fields"], term) if is_leader else None
            terms = Counter(each for each in claims.values() if each is not None)
            if any(count > 1 for count in terms.values()):
                yield Contradiction(f"two nodes led in one term at {event['t']} s")


def majority_serves(passed, cluster, bound):
    record = passed.record
    nodes, limit = record.nodes_of(cluster), record.plan.number(bound)
    faults = [
        fault
        for fault in record.faults
        if fault.kind in _MINORITY_FAULTS and 2 * len(fault.targets) < len(nodes)
        if set(fault.targets) <= set(nodes)
        if sum(e.start <= fault.end and fault.start <= e.end for e in record.faults) == 1
    ]
    if not faults:
        raise CannotAudit("no single fault took a minority away")
    changes = [e for e in record.history if e.verb not in _READS and e.cluster in (None, cluster)]
    for fault in faults:
        during = [e for e in changes if fault.start <= e.invoked <= fault.end]
        asked = [e for e in during if is_served(e) or not _is_target(e.node, fault)]
        for start, end in outages(asked, SERVING_EXCUSES):
            if end - start > limit:
                yield Contradiction(f"no change was served for {end - start:.1f} s")


def _is_target(node, fault):
    return node is None or any(node == each.rpartition(".")[2] for each in fault.targets)


def no_log_line(passed, pattern):
    if passed.next_step < inf:
        raise CannotAudit("the logs also have the lines of later steps")
    for node in passed.record.summary["nodes"]:
        text = (passed.record.folder / node["log"]).read_text("utf-8", "replace")
        if found := re.search(f"(?:{pattern}).*", text, re.MULTILINE):
            yield Contradiction(f"{node['name']} logged {found[0]!r:.100}")
