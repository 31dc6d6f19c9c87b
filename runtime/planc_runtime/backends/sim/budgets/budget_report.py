"""Description of a run that exceeded its budget, with its busiest lines and messages."""

import re
from collections import Counter
from typing import NamedTuple

from planc_runtime.errors import OverBudget
lazy from planc_runtime.backends.sim.networking.message_log import MessageLog
lazy from planc_runtime.interfaces.message_summary import summarize_message

_SHOWN = 5
_EVENTS_PER_PACKET = 50
"""An overdraft is a message storm if nodes exchanged at least one packet per this many events."""
_NUMBER = re.compile(r"\d+")
_LIMITS = {
    "events": ("events", "the nodes ran {:,.0f} events more than their allowance"),
    "deliveries": ("events", "subscribers received {deliveries:,} messages"),
    "cpu": ("cpu-seconds", "the nodes used {:g} s of CPU time more than their allowance"),
    "callback": ("cpu-seconds", "one callback used {:g} s of CPU time and did not return"),
    "memory": ("memory-mib", "the nodes allocated {:,.0f} MiB more than their allowance"),
}
"""The setting and the description of each limit."""


class Usage(NamedTuple):
    """The totals of a run at a virtual time."""

    now: float = 0.0
    nodes: int = 1
    requests: float = 0.0
    """The packets that nodes received from clients and from the scenario, weighted."""
    packets: int = 0
    """The packets between nodes."""
    events: int = 0
    deliveries: int = 0
    """The messages that subscribers received."""


class Overdraft(NamedTuple):
    resource: str
    amount: float
    start: Usage
    end: Usage
    lines: Counter[tuple[str, str]]
    """The weight of each node and source line."""


def over_budget(overdraft: Overdraft, log: MessageLog, delivery: str = "") -> OverBudget:
    """Build the error for an overdraft. `delivery` describes the latest charged delivery."""
    resource, amount, start, end, lines = overdraft
    setting, description = _LIMITS[resource]
    packets = end.packets - start.packets
    deliveries = end.deliveries - start.deliveries
    many = max(100, (end.events - start.events) / _EVENTS_PER_PACKET)
    is_storm = packets >= many
    is_flood = resource == "deliveries" or deliveries >= many
    kind = "memory" if resource == "memory" else "livelock"
    kind = "message storm" if is_storm or is_flood else kind
    period = f"at {end.now:.3f} s"
    if f"{start.now:.3f}" != f"{end.now:.3f}":
        period = f"between {start.now:.3f} s and {end.now:.3f} s"
    busiest = _busiest_lines(lines)
    message = f"{kind}: {description.format(round(amount, 2), deliveries=deliveries)} {period}"
    evidence, node, line = [], "", ""
    if busiest:
        _, nodes, line = busiest[0]
        node = nodes[0]
        message += f"; {node} is busiest at {line}"
        evidence.append("the busiest lines:")
        evidence += [f"  {share:4.0%}  {', '.join(at[:3])}  {text}" for share, at, text in busiest]
    if is_storm:
        evidence.append(f"the nodes exchanged {packets:,} packets in that time")
        evidence += _busiest_messages(log, start.now)
    if is_flood:
        evidence.append(f"subscribers received {deliveries:,} messages in that time")
        evidence += [f"  the last: {delivery}"] if delivery else []
    data = {
        "kind": kind,
        "limit": "cpu" if resource == "callback" else resource,
        "node": node,
        "line": line,
        "at": end.now,
        "deterministic": resource in ("events", "deliveries"),
    }
    advice = f"if this work is intended, raise `budget.{setting}` in planc.yaml"
    return OverBudget(message, evidence, data, help=advice)


def _busiest_lines(samples: Counter[tuple[str, str]]) -> list[tuple[float, list[str], str]]:
    """Return the share, the nodes and the text of each of the busiest lines."""
    weights: Counter[str] = Counter()
    nodes: dict[str, list[str]] = {}
    for (node, line), weight in samples.most_common():
        if line != "?" and weight:
            weights[line] += weight
            nodes.setdefault(line, []).append(node)
    total = weights.total()
    return [(weight / total, nodes[line], line) for line, weight in weights.most_common(_SHOWN)]


def _busiest_messages(log: MessageLog, since: float) -> list[str]:
    """Group the latest messages by their link and their text, ignoring numbers."""
    counts: Counter[tuple[str, str, str]] = Counter()
    examples = {}
    for message in log.since(since):
        text = message.about or summarize_message(message.beginning)
        key = (message.source, message.target, _NUMBER.sub("0", text))
        counts[key] += 1
        examples[key] = text or f"{message.size} bytes"
    if not (total := counts.total()):
        return []
    return [f"the busiest of the last {total:,} messages:"] + [
        f"  {count / total:4.0%}  {key[0]} -> {key[1]}  {examples[key]}"
        for key, count in counts.most_common(_SHOWN)
    ]
