"""Verification that an injected network fault is in effect, by sending probes over the affected
links.

A partition is verified by probes that increment its drop counters, a refusal by connection attempts
that are reset, and a delay by the latency of probes. A link is not probed if another active fault
could swallow the probe.
"""

import asyncio
import socket
from collections import Counter
from collections.abc import Collection, Iterable, Iterator

from planc_host.polling import poll_async
from planc_runtime.interfaces.fault_evidence import (
    Evidence,
    combine_evidence,
    indeterminate,
    installed,
)
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs
from planc_runtime.linux.netns.bridge import Pair
from planc_runtime.linux.netns.link_rule_merging import shape_of
from planc_runtime.linux.netns.probe_socket import DISCARD_PORT
from planc_vocabulary.phrases import plural
lazy from planc_runtime.linux.netns.link_control import LinkControl

PROBE_TIMEOUT = 5.0
"""Seconds within which a probe must be dropped or arrive. It normally takes microseconds, but the
host may be busy, and only a failed verification waits this long.
"""
_SHOWN = 4
_MAX_PROBED = 200
"""More probes at once would overflow a socket's buffer, or use up the file descriptors."""


def sample(pairs: Iterable[Pair]) -> list[Pair]:
    """Return the links that get a probe. A large fault has them evenly spread."""
    ordered = sorted(pairs)
    return ordered[:: len(ordered) // _MAX_PROBED + 1]


async def verify(
    network: LinkControl, pairs: Pairs, rule: LinkRule, injected: Evidence
) -> Evidence:
    """Verify that a rule was applied. `injected` is the evidence from the injection itself."""
    proofs = [injected] if rule.reset or rule.retransmit is not None else []
    if rule.cut:
        proofs.append(await _verify_drops(network, pairs))
    if rule.refuse:
        proofs.append(await _verify_refusals(network, pairs))
    if shape_of(rule):
        proofs.append(await _verify_impairment(network, pairs))
    return combine_evidence(proofs or [injected])


async def _verify_drops(network: LinkControl, pairs: Pairs) -> Evidence:
    before = counts(network, "cut")
    probed = sample(pairs)
    for source, target in probed:
        network.prober.send(source, target)
    missing = await _until_counted(network, "cut", before, probed)
    return link_evidence("packets are dropped", f"{len(probed)} probes dropped", pairs, missing)


async def _verify_refusals(network: LinkControl, pairs: Pairs) -> Evidence:
    before = counts(network, "refuse")
    testable = [pair for pair in pairs if network.rules.of(pair) == LinkRule(refuse=True)]
    probed_pairs = sample(testable)
    attempts = [*_connection_attempts(network, *pair) for pair in probed_pairs]
    try:
        missing = await _until_counted(network, "refuse", before, probed_pairs, network.protocols)
    finally:
        for attempt in attempts:
            attempt.close()
    untested = len(pairs) - len(testable)
    untested_note = f", {untested} links with other faults not tested" if untested else ""
    return link_evidence(
        "connections refused", f"{len(probed_pairs)} attempts reset{untested_note}", pairs, missing
    )


def _connection_attempts(network: LinkControl, source: str, target: str) -> Iterator[socket.socket]:
    """Start one connection attempt for each IP version that both hosts have."""
    for address in (network.address(target), network.address6(target)):
        if address is not None:
            family = socket.AF_INET6 if ":" in address else socket.AF_INET
            attempt = network.socket(source, socket.SOCK_STREAM, family)
            attempt.setblocking(False)
            network.prober.attempts[source, target] += 1
            attempt.connect_ex((address, DISCARD_PORT))
            yield attempt


async def _verify_impairment(network: LinkControl, pairs: Pairs) -> Evidence:
    """Verify that probes pass through the switch and are delayed enough."""
    rules = {pair: rule for pair in sample(pairs) if not (rule := network.rules.of(pair)).cut}
    before = {pair: state.get("probes", 0) for pair, state in switch_counts(network).items()}
    times = await asyncio.gather(*(_timed(network, *row) for row in rules.items()))
    after = switch_counts(network)
    wrong = []
    for (pair, rule), seconds in zip(rules.items(), times, strict=True):
        current = network.rules.of(pair)
        if current.cut:
            continue
        steered = pair in after and after[pair].get("probes", 0) > before.get(pair, 0)
        # Another fault on the link may have been healed while the probe was in flight.
        minimum = min(each.delay - each.jitter for each in (rule, current))
        if not steered or seconds is None or seconds < minimum:
            wrong.append(pair)
    latencies = [seconds for seconds in times if seconds is not None]
    worst = f", a probe took {max(latencies) * 1000:.1f} ms" if latencies else ""
    return link_evidence(
        "routed through the switch", f"{len(latencies)} probes seen{worst}", pairs, wrong
    )


async def _timed(network: LinkControl, pair: Pair, rule: LinkRule) -> float | None:
    return await network.prober.probe(*pair, within=rule.delay + rule.jitter + PROBE_TIMEOUT)


async def _until_counted(
    network: LinkControl,
    what: str,
    before: Counter[Pair],
    pairs: Collection[Pair],
    minimum: int = 1,
) -> list[Pair]:
    """Return the pairs whose counter does not increase by `minimum` in time."""
    missing = list(pairs)

    def are_counted() -> bool:
        current = counts(network, what)
        missing[:] = [pair for pair in pairs if current[pair] < before[pair] + minimum]
        return not missing

    clock = asyncio.get_running_loop().time
    await poll_async(are_counted, deadline=clock() + PROBE_TIMEOUT, every=0.002, clock=clock)
    return missing


# --- counters and messages ---


def counts(network: LinkControl, what: str) -> Counter[Pair]:
    return Counter({(a, b): count for a, b, count in network.rpc.request("counts", what=what)})


def switch_counts(network: LinkControl) -> dict[Pair, dict[str, int]]:
    return {(a, b): state for a, b, state in network.rpc.request("shaped")}


def describe_links(pairs: Iterable[Pair]) -> str:
    ordered = sorted(pairs)
    if len(ordered) > _SHOWN:
        return f"{len(ordered)} links"
    return ", ".join(f"{a}->{b}" for a, b in ordered)


def describe_arrivals(sent: int, lost: int) -> str:
    """Describe the result of probes. None are sent on links with another active fault."""
    if not sent:
        return "no probe was sent, because other faults are active"
    return f"{plural(sent - lost, 'probe')} arrived"


def link_evidence(
    what: str, proof: str, pairs: Pairs, wrong: list[Pair], **data: object
) -> Evidence:
    if wrong:
        return indeterminate(
            f"{describe_links(pairs)}: not verified on {describe_links(wrong)}", **data
        )
    return installed(f"{describe_links(pairs)}: {what} ({proof})", links=len(pairs), **data)
