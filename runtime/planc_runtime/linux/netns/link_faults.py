"""Injection and healing of network faults, such as partitions and delays, between network
namespaces.

`fault_verification` checks them.

The effect of a fault comes from the per-link packet counters of the kernel and the switch. Probes
are not traffic of the system and are subtracted.
"""

import asyncio
from collections import Counter
from dataclasses import replace

from planc_runtime.backend_support import fault_effect_reports
from planc_runtime.interfaces.fault_evidence import (
    Evidence,
    combine_evidence,
    indeterminate,
    installed,
    skipped,
)
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs
from planc_runtime.linux.netns.bridge import Pair
from planc_runtime.linux.netns.fault_verification import (
    PROBE_TIMEOUT,
    counts,
    describe_arrivals,
    describe_links,
    link_evidence,
    sample,
    switch_counts,
    verify,
)
from planc_runtime.linux.netns.link_fault_handle import LinkFaultHandle as LinkFaultHandle
from planc_runtime.linux.netns.link_fault_handle import inactive_handle
from planc_runtime.linux.netns.link_rule_merging import shape_of
from planc_runtime.linux.netns.rpc_client import NetnsError
lazy from planc_runtime.linux.netns.link_control import LinkControl

Changes = dict[Pair, tuple[LinkRule, LinkRule]]


async def impair(network: LinkControl, pairs: Pairs, rule: LinkRule) -> LinkFaultHandle:
    """Apply a rule to links. It is active on return and is verified in the background."""
    if not pairs:
        return inactive_handle(skipped("there is no link between these hosts"))
    changes = network.rules.add(pairs, rule)
    try:
        _apply(network, changes)
        injected, ends = _apply_once(network, pairs, rule)
        before = _packet_counts(network, pairs, rule)
    except NetnsError as error:
        _apply(network, network.rules.remove(pairs, rule))
        return inactive_handle(indeterminate(f"the kernel refused it: {error.strerror}"))

    def remove() -> tuple[Counter[str], Changes]:
        affected = _packet_counts(network, pairs, rule) - before
        if rule.retransmit is not None:
            network.rpc.request("backoff", names=sorted({a for a, _ in pairs}), seconds=None)
        changes = network.rules.remove(pairs, rule)
        _apply(network, changes)
        return affected, changes

    async def verify_healed(removed: tuple[Counter[str], Changes]) -> Evidence:
        affected, changes = removed
        healed = await _verify_healed(network, pairs, affected, changes)
        return replace(
            healed,
            effect=fault_effect_reports.link_effect(
                rule, describe_links(pairs), {**affected, "reset": ends}
            ),
        )

    return LinkFaultHandle(injected, remove, verify_healed, verify(network, pairs, rule, injected))


async def hide_names(network: LinkControl, node: str) -> LinkFaultHandle:
    """Remove all names except its own from a node's hosts file."""
    name_count = network.rpc.request("hide_names", name=node, hidden=True)

    def remove() -> int:
        return int(network.rpc.request("hide_names", name=node, hidden=False))

    async def verify_healed(known: int) -> Evidence:
        return installed(f"{node} knows {known} names again", names=known)

    return LinkFaultHandle(
        installed(f"{node} knows {name_count} name, its own", names=name_count),
        remove,
        verify_healed,
    )


def _apply(network: LinkControl, changes: Changes) -> None:
    """Send only the changed rules to the netns server."""
    for op in ("lets_connect", "cut", "refuse"):
        add = [pair for pair, (old, new) in changes.items() if getattr(new, op) > getattr(old, op)]
        removed = [
            pair for pair, (old, new) in changes.items() if getattr(new, op) < getattr(old, op)
        ]
        if add or removed:
            network.rpc.request(op, add=add, remove=removed)
    shapes = [
        (*pair, shape_of(new))
        for pair, (old, new) in changes.items()
        if shape_of(old) != shape_of(new)
    ]
    if shapes:
        network.rpc.request("shape", rules=shapes, seed=network.seed)


def _apply_once(network: LinkControl, pairs: Pairs, rule: LinkRule) -> tuple[Evidence, int]:
    """Apply the one-time parts of a rule. Return the evidence and the number of reset endpoints."""
    injected, ends = [], 0
    if rule.reset:
        ends = network.rpc.request("reset", pairs=sorted({_unordered(pair) for pair in pairs}))
        injected.append(
            installed(f"{ends} connection endpoints on {describe_links(pairs)} reset", ends=ends)
        )
    if rule.retransmit is not None:
        injected.append(_limit_backoff(network, pairs, rule.retransmit))
    if not injected:
        injected.append(
            installed(
                f"applied to {describe_links(pairs)}, as confirmed by the kernel", links=len(pairs)
            )
        )
    return combine_evidence(injected), ends


def _limit_backoff(network: LinkControl, pairs: Pairs, seconds: float) -> Evidence:
    """Limit TCP's retransmission timeout on every source host. It affects only new sockets."""
    hosts = sorted({source for source, _ in pairs})
    applied = network.rpc.request("backoff", names=hosts, seconds=seconds)
    minimum_note = "" if max(applied) == seconds else f", the minimum; {seconds:g} s was requested"
    proof = (
        f"{len(hosts)} hosts: TCP retransmits every {max(applied):g} s at the latest{minimum_note}"
    )
    return installed(proof, retransmit=max(applied))


async def _verify_healed(
    network: LinkControl, pairs: Pairs, affected: Counter[str], changes: Changes
) -> Evidence:
    healthy_pairs = sample(pair for pair, (_, current) in changes.items() if current == LinkRule())
    arrivals = await asyncio.gather(
        *(network.prober.probe(*p, within=PROBE_TIMEOUT) for p in healthy_pairs)
    )
    lost = [pair for pair, seconds in zip(healthy_pairs, arrivals, strict=True) if seconds is None]
    description = ", ".join(f"{count} {name}" for name, count in sorted(affected.items()) if count)
    arrived = describe_arrivals(len(healthy_pairs), len(lost))
    proof = f"{arrived}; packets during the fault: {description or 'none'}"
    if affected.get("overrun"):
        return indeterminate(
            f"{affected['overrun']} packets were lost by the switch itself", **affected
        )
    return link_evidence("healed", proof, pairs, lost, **affected)


def _packet_counts(network: LinkControl, pairs: Pairs, rule: LinkRule) -> Counter[str]:
    """Return the packet counters of the kernel and the switch for these links."""
    affected: Counter[str] = Counter()
    probe_counts = {"cut": network.prober.sent, "refuse": network.prober.attempts}
    for op, label in (("cut", "cut off"), ("refuse", "refused")):
        if getattr(rule, op):
            link_counts = counts(network, op)
            affected[label] = sum(link_counts[pair] - probe_counts[op][pair] for pair in pairs)
    if shape_of(rule):
        overrun = 0
        for pair, state in switch_counts(network).items():
            overrun = max(overrun, state.pop("overrun"))
            if pair in pairs:
                affected.update(state)
        # The switch does not count its own losses per link.
        affected["overrun"] = overrun
    return affected


def _unordered(pair: Pair) -> Pair:
    first, second = sorted(pair)
    return first, second
