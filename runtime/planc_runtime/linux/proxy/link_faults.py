"""Injection and healing of link faults in the proxy, verified with probe connections."""

import asyncio
from collections import Counter
from collections.abc import Mapping
from dataclasses import asdict, replace
from typing import Any, Protocol

from planc_runtime.backend_support import fault_effect_reports
from planc_runtime.errors import NotSupported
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
    describe_arrivals,
    describe_links,
    link_evidence,
    sample,
)
from planc_runtime.linux.netns.link_fault_handle import LinkFaultHandle, inactive_handle
from planc_runtime.linux.netns.link_rule_merging import ActiveLinkRules
from planc_runtime.linux.netns.rpc_client import NetnsClient, NetnsError
from planc_runtime.linux.proxy.link_prober import Prober

_PROBE_TIMEOUT = 5.0
"""Seconds within which a probe must arrive, in addition to the delay of its link."""
_PACKETS = ("drop", "duplicate", "reorder", "corrupt")
_STREAM_FIELDS = ("cut", "lets_connect", "refuse", "delay", "jitter", "rate")

Changes = dict[Pair, tuple[LinkRule, LinkRule]]


class ProxyControl(Protocol):
    """What a link fault needs of the proxy's network."""

    missing: Mapping[str, str]
    rpc: NetnsClient
    rules: ActiveLinkRules
    prober: Prober

    def number(self, name: str) -> int: ...


async def impair(network: ProxyControl, pairs: Pairs, rule: LinkRule) -> LinkFaultHandle:
    """Apply a rule to links. It is active on return and is verified in the background.

    Raises NotSupported for a rule with packet-level fields, because a rule must not apply in part.
    """
    if rule.loss or rule.duplicate or rule.reorder or rule.corrupt:
        reason = next((network.missing[a] for a in _PACKETS if a in network.missing), "")
        raise NotSupported("local", f"drop, duplicate, reorder or corrupt packets here: {reason}")
    if not pairs:
        return inactive_handle(skipped("there is no link between these hosts"))
    changes = network.rules.add(pairs, rule)
    try:
        _apply(network, changes)
        injected, ends = _apply_once(network, pairs, rule)
        before = _link_counts(network, pairs)
    except NetnsError as error:
        _apply(network, network.rules.remove(pairs, rule))
        return inactive_handle(indeterminate(f"the proxy refused it: {error.strerror}"))

    def remove() -> tuple[Counter[str], Changes]:
        affected = _link_counts(network, pairs) - before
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

    return LinkFaultHandle(injected, remove, verify_healed, _verify(network, pairs, rule, injected))


def _apply_once(network: ProxyControl, pairs: Pairs, rule: LinkRule) -> tuple[Evidence, int]:
    """Apply the one-time parts of a rule. Return the evidence and the number of reset endpoints."""
    if not rule.reset:
        return installed(
            f"applied to {describe_links(pairs)}, as confirmed by the proxy", links=len(pairs)
        ), 0
    both = {direction for a, b in pairs for direction in ((a, b), (b, a))}
    ends = network.rpc.request("reset", pairs=[tuple(map(network.number, p)) for p in both])
    return installed(
        f"{ends} connection endpoints on {describe_links(pairs)} reset", ends=ends
    ), ends


def _apply(network: ProxyControl, changes: Changes) -> None:
    rules = [(network.number(a), network.number(b), _serialize(new)) for (a, b), (_, new) in
             changes.items()]  # fmt: skip
    network.rpc.request("set_rules", rules=rules)


def _serialize(rule: LinkRule) -> dict[str, Any]:
    fields = asdict(rule)
    return {name: fields[name] for name in _STREAM_FIELDS if fields[name]}


async def _verify(
    network: ProxyControl, pairs: Pairs, rule: LinkRule, injected: Evidence
) -> Evidence:
    proofs = [injected] if rule.reset else []
    if rule.cut:
        wrong = await _mismatches(network, pairs, "silent")
        proofs.append(link_evidence("cut off", "connections get no response", pairs, wrong))
    if rule.refuse:
        probed = frozenset(pair for pair in pairs if not _is_cut(network, pair))
        wrong = await _mismatches(network, probed, "refused")
        proofs.append(
            link_evidence("refused", f"{len(sample(probed))} attempts reset", pairs, wrong)
        )
    if rule.delay or rule.jitter or rule.rate:
        proofs.append(await _verify_delay(network, pairs))
    return combine_evidence(proofs or [injected])


async def _mismatches(network: ProxyControl, pairs: Pairs, expected: str) -> list[Pair]:
    """Return the pairs on which a connection attempt does not have the expected result."""
    ordered = sample(pairs)
    answers = await asyncio.gather(*map(network.prober.answer, ordered))
    return [pair for pair, answer in zip(ordered, answers, strict=True) if answer != expected]


async def _verify_delay(network: ProxyControl, pairs: Pairs) -> Evidence:
    rules = {p: network.rules.of(p) for p in sample(pairs) if not _is_cut(network, p)}
    times = await asyncio.gather(*(_timed(network, *row) for row in rules.items()))
    wrong = []
    for (pair, rule), seconds in zip(rules.items(), times, strict=True):
        # Another fault may have been healed or injected while the probe was in flight.
        now = network.rules.of(pair)
        least = min(each.delay - each.jitter for each in (rule, now))
        if not _is_cut(network, pair) and (seconds is None or seconds < least):
            wrong.append(pair)
    latencies = [seconds for seconds in times if seconds is not None]
    worst = f", one took {max(latencies) * 1000:.1f} ms" if latencies else ""
    return link_evidence(
        "delayed or rate-limited", f"{len(latencies)} probes arrived{worst}", pairs, wrong
    )


async def _timed(network: ProxyControl, pair: Pair, rule: LinkRule) -> float | None:
    return await network.prober.probe(pair, within=rule.delay + rule.jitter + _PROBE_TIMEOUT)


def _is_cut(network: ProxyControl, pair: Pair) -> bool:
    """Return whether either direction is partitioned, which prevents a connection."""
    a, b = pair
    return network.rules.of((a, b)).cut or network.rules.of((b, a)).cut


# --- healing --------------------------------------------------------------------------------------


async def _verify_healed(
    network: ProxyControl, pairs: Pairs, affected: Counter[str], changes: Changes
) -> Evidence:
    healthy_pairs = sample(
        pair
        for pair, (_, now) in changes.items()
        if now == LinkRule() and not _is_cut(network, pair)
    )
    arrivals = await asyncio.gather(
        *(network.prober.probe(p, _PROBE_TIMEOUT) for p in healthy_pairs)
    )
    lost = [pair for pair, seconds in zip(healthy_pairs, arrivals, strict=True) if seconds is None]
    held = affected["held"]
    proof = f"{describe_arrivals(len(healthy_pairs), len(lost))}; {held} bytes had been held"
    return link_evidence("healed", proof, pairs, lost, held=held)


def _link_counts(network: ProxyControl, pairs: Pairs) -> Counter[str]:
    """Return the proxy's counters for these links."""
    numbers = {(network.number(a), network.number(b)) for a, b in pairs}
    affected: Counter[str] = Counter()
    for a, b, counts in network.rpc.request("counts"):
        if (a, b) in numbers:
            affected.update(counts)
    return affected
