"""Builder functions for the faults of the plan language.

Durations are in seconds, shares are ratios from 0 to 1, sizes are in bytes, and rates are in bits
per second. With `seconds=None`, a fault lasts until it is healed or its enclosing block ends.
"""

import math
from dataclasses import replace
from typing import Any

from planc_runtime.plan.expressions.expr import Expr, NamedValue
from planc_runtime.plan.location import caller_location
from planc_runtime.plan.statements.actions import Action, AtStep, Fault, Links
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.io_steps import Moment, Verb


def _on_nodes(kind: str, t: Expr, seconds: Any, every: Any = None, **params: Any) -> Action:
    return Fault(kind, (t,), None, params, seconds, every, caller_location())


def _on_links(kind: str, on: Links, seconds: Any, **params: Any) -> Action:
    return Fault(kind, (), on, params, seconds, None, caller_location())


def crash(t: Expr, seconds: Any = None, every: Any = None) -> Action:
    """Kill nodes with SIGKILL. Healing restarts them."""
    return _on_nodes("crash", t, seconds, every)


def stop_nodes(t: Expr, seconds: Any = None, every: Any = None) -> Action:
    """Stop nodes as their service declares. Healing restarts them."""
    return _on_nodes("stop", t, seconds, every)


def restart(t: Expr, seconds: Any = None, every: Any = None) -> Action:
    """Stop nodes and start them again."""
    return _on_nodes("restart", t, seconds, every)


def pause(t: Expr, seconds: Any = None, every: Any = None) -> Action:
    """Freeze nodes. Healing resumes them."""
    return _on_nodes("pause", t, seconds, every)


def resume(t: Expr, seconds: Any = None, every: Any = None) -> Action:
    """Resume paused nodes."""
    return _on_nodes("resume", t, seconds, every)


def start(t: Expr, seconds: Any = None, every: Any = None) -> Action:
    """Start nodes that are down, spare ones included."""
    return _on_nodes("start", t, seconds, every)


def for_good() -> Expr:
    """Make a fault outlast its block, until it is healed or the scenario ends."""
    return NamedValue(math.inf, "good")


def isolate(t: Expr, seconds: Any = None, every: Any = None) -> Action:
    """Cut nodes off from every other node and every client."""
    return _on_nodes("isolate", t, seconds, every)


def partition(a: Expr, b: Expr, *more: Expr, seconds: Any = None) -> Action:
    """Drop all packets between the sides."""
    return Fault("partition", (a, b, *more), None, {}, seconds, None, caller_location())


def partition_one_way(a: Expr, b: Expr, seconds: Any = None) -> Action:
    """Drop all packets from `a` to `b`. The reverse direction stays open."""
    return Fault("partition_one_way", (a, b), None, {}, seconds, None, caller_location())


def bridge(through: Expr, seconds: Any = None) -> Action:
    """Split the other nodes into two halves that are connected only through the bridge node."""
    return Fault("bridge", (through,), None, {}, seconds, None, caller_location())


def links_of(t: Expr) -> Links:
    """Select the links between nodes and all other hosts, clients included, in both directions."""
    return Links("of", t)


def links_to(a: Expr, b: Expr) -> Links:
    """Select the links from `a` to `b`, in one direction."""
    return Links("to", a, b)


def links_between(a: Expr, b: Expr) -> Links:
    """Select the links between `a` and `b`, in both directions."""
    return Links("between", a, b)


def slow(links: Links, delay: Any, jitter: Any = 0.0, seconds: Any = None) -> Action:
    """Delay every packet."""
    return _on_links("slow", links, seconds, delay=delay, jitter=jitter)


def drop(links: Links, share: Any, seconds: Any = None) -> Action:
    """Drop a share of the packets."""
    return _on_links("drop", links, seconds, share=share)


def duplicate(links: Links, share: Any, seconds: Any = None) -> Action:
    """Deliver a share of the packets twice."""
    return _on_links("duplicate", links, seconds, share=share)


def reorder(links: Links, share: Any, seconds: Any = None) -> Action:
    """Deliver a share of the packets out of order."""
    return _on_links("reorder", links, seconds, share=share)


def corrupt(links: Links, share: Any, seconds: Any = None) -> Action:
    """Change bytes in a share of the packets."""
    return _on_links("corrupt", links, seconds, share=share)


def limit(links: Links, rate: Any, seconds: Any = None) -> Action:
    """Limit the bandwidth."""
    return _on_links("limit", links, seconds, rate=rate)


def flap(links: Links, period: Any, seconds: Any = None) -> Action:
    """Take links down and up alternately, each for half of the period."""
    return _on_links("flap", links, seconds, period=period)


def refuse(to: Expr, source: Expr | None = None, seconds: Any = None) -> Action:
    """Refuse new connections to nodes. Established connections are unaffected."""
    targets = (to,) if source is None else (to, source)
    return Fault("refuse", targets, None, {}, seconds, None, caller_location())


def cut(t: Expr, seconds: Any = None) -> Action:
    """Reset the open connections of nodes."""
    return _on_nodes("cut", t, seconds)


def on_port(port: str, fault: Action) -> Action:
    """Limit a link fault to the traffic of one port, which is given by its name or number."""
    if not isinstance(fault, Fault) or FAULTS[fault.kind].category != "link":
        raise ValueError("only a fault of links can be limited to one port")
    return replace(fault, port=port)


def in_turns(every: Any, fault: Action) -> Action:
    """Inject a fault into one node of its first side after another, at an interval in seconds."""
    if not isinstance(fault, Fault):
        raise TypeError("only a fault can take its nodes in turns")
    return replace(fault, every=every)


def at_step(
    fault: Action,
    moment: str,
    verb: str,
    label: Any,
    *,
    by: Expr | None = None,
    to: Expr | None = None,
    occurrence: Any = 1,
) -> Action:
    """Make a fault wait for an I/O step: `at_step(crash(api), "before", "sends", "XADD")`.

    `by` are the nodes that make the step. The default is the first target of the fault.
    """
    if not isinstance(fault, Fault):
        raise ValueError("only a built-in fault can wait for a step")
    return replace(fault, trigger=AtStep(Moment(moment), Verb(verb), label, by, to, occurrence))


def skew(t: Expr, by: Any, seconds: Any = None) -> Action:
    """Offset the wall clocks of nodes."""
    return _on_nodes("skew", t, seconds, by=by)


def jump(t: Expr, by: Any, seconds: Any = None) -> Action:
    """Step the wall clocks of running nodes."""
    return _on_nodes("jump", t, seconds, by=by)


def drift(t: Expr, by: Any, seconds: Any = None) -> Action:
    """Make clocks run fast by a ratio, or slow if it is negative."""
    return _on_nodes("drift", t, seconds, by=by)


def fill_disk(t: Expr, seconds: Any = None, outcome: Any = None) -> Action:
    """Fill the disks of nodes."""
    return _on_nodes("fill_disk", t, seconds, **_given(outcome=outcome))


def slow_disk(t: Expr, by: Any, jitter: Any = 0.0, seconds: Any = None) -> Action:
    """Delay every fsync."""
    return _on_nodes("slow_disk", t, seconds, by=by, jitter=jitter)


def fail_fsync(t: Expr, seconds: Any = None, outcome: Any = None) -> Action:
    """Make fsync fail."""
    return _on_nodes("fail_fsync", t, seconds, **_given(outcome=outcome))


def lose_unsynced(t: Expr, seconds: Any = None, pattern: Any = None, outcome: Any = None) -> Action:
    """Simulate a power loss, which discards unsynced data. Healing restarts the nodes.

    With `pattern`, only the files that match lose data. With `outcome`, a part of it survives.
    """
    return _on_nodes("lose_unsynced", t, seconds, **_given(pattern=pattern, outcome=outcome))


def _given(**options: Any) -> dict[str, Any]:
    return {name: value for name, value in options.items() if value is not None}


def exhaust_files(t: Expr, seconds: Any = None) -> Action:
    """Exhaust the file descriptors of nodes."""
    return _on_nodes("exhaust_files", t, seconds)


def fail_names(t: Expr, seconds: Any = None) -> Action:
    """Make name resolution fail."""
    return _on_nodes("fail_names", t, seconds)


def flip_bits(pattern: Any, t: Expr, count: Any = 1) -> Action:
    """Flip bits in files below the data directory."""
    return _on_nodes("flip_bits", t, None, pattern=pattern, count=count)


def inject(
    kind: str, *what: Any, jitter: Any = 0.0, seconds: Any = None, every: Any = None
) -> Action:
    """Inject any fault of the vocabulary. Its files or status precede links, nodes and amounts."""
    waiting, slots = list(what), list(FAULTS[kind].slots)
    given: dict[str, Any] = {"jitter": jitter} if jitter else {}
    for slot in ("pattern", "status"):
        if slot in slots and len(waiting) > 1:
            given[slot] = waiting.pop(0)
    links = waiting.pop(0) if "links" in slots else None
    targets = tuple(waiting.pop(0) for slot in slots if slot == "nodes")
    amounts = (slot for slot in slots if slot not in ("pattern", "status", "links", "nodes"))
    if waiting or "outcome" not in slots:
        given.update(zip(amounts, waiting, strict=True))
    return Fault(kind, targets, links, given, seconds, every, caller_location())


def limit_memory(t: Expr, size: Any, seconds: Any = None) -> Action:
    """Limit the memory of nodes."""
    return _on_nodes("limit_memory", t, seconds, size=size)


def throttle_cpu(t: Expr, share: Any, seconds: Any = None) -> Action:
    """Limit nodes to a share of one CPU core."""
    return _on_nodes("throttle_cpu", t, seconds, share=share)


def lie(t: Expr, seconds: Any = None) -> Action:
    """Make nodes send false responses, through the service's hook."""
    return _on_nodes("lie", t, seconds)


def equivocate(t: Expr, seconds: Any = None) -> Action:
    """Make nodes send conflicting messages to different peers, through the service's hook."""
    return _on_nodes("equivocate", t, seconds)


def replay(t: Expr, seconds: Any = None) -> Action:
    """Make nodes resend old messages, through the service's hook."""
    return _on_nodes("replay", t, seconds)


def silence(t: Expr, seconds: Any = None) -> Action:
    """Make nodes send nothing, through the service's hook."""
    return _on_nodes("silence", t, seconds)


def corrupt_messages(t: Expr, seconds: Any = None) -> Action:
    """Make nodes send corrupt messages, through the service's hook."""
    return _on_nodes("corrupt_messages", t, seconds)
