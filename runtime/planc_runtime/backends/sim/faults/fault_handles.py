"""Handles that heal active faults in the simulator, and the injection of network link faults."""

from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import replace

from planc_runtime.backend_support import fault_effect_reports
from planc_runtime.backends.sim.networking.network import Network
from planc_runtime.backends.sim.networking.network_link import BESIDES_SENT, Link
from planc_runtime.interfaces.fault_evidence import Evidence, installed, skipped
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs, Ports
from planc_vocabulary.phrases import join_words, plural
lazy from planc_runtime.backends.sim.faults.connection_faults import (
    cut_replies,
    cut_silently,
    refuse_requests,
)


class SimFaultHandle:
    """An active fault. Healing is idempotent: later calls return the evidence of the first."""

    def __init__(self, evidence: Evidence, undo: Callable[[], Evidence]) -> None:
        self.evidence = evidence
        self._undo = undo
        self._healed: Evidence | None = None

    async def heal(self) -> Evidence:
        if self._healed is None:
            self._healed = self._undo()
        return self._healed


def skipped_fault(evidence: Evidence) -> SimFaultHandle:
    """Return the handle of a fault that could not be applied."""
    return SimFaultHandle(evidence, lambda: skipped(evidence.proof))


def impair_links(
    network: Network, pairs: Pairs, rule: LinkRule, ports: Ports | None = None
) -> SimFaultHandle:
    """Install a link rule. Healing it reports what happened to packets while it was active."""
    if not pairs:
        return skipped_fault(skipped("there is no link between these nodes"))
    where = _names(pairs)
    if ports is not None:
        where = fault_effect_reports.on_port(where, pairs, ports)
    if rule.is_of_connections:
        return _cut_connections(network, pairs, rule, ports, where)
    before = _counts(network.used_links(pairs), ports)
    reset = network.impair(pairs, rule, ports)
    proof = f"{_describe_rule(rule)} on {where} since {network.loop.now:.3f} s"
    if rule.reset:
        proof += f"; {reset} connection ends reset"

    def undo() -> Evidence:
        network.remove_rule(pairs, rule, ports)
        counts = dict(_counts(network.used_links(pairs), ports) - before)
        if besides := counts.pop(BESIDES_SENT, 0):
            counts["sent"] = counts.get("sent", 0) + besides
        healed = installed(f"{where} healed at {network.loop.now:.3f} s; {_fate(counts)}", **counts)
        effect = fault_effect_reports.link_effect(rule, where, {**counts, "reset": reset})
        return replace(healed, effect=effect)

    return SimFaultHandle(installed(proof, links=len(pairs), reset=reset), undo)


def _cut_connections(
    network: Network, pairs: Pairs, rule: LinkRule, ports: Ports | None, where: str
) -> SimFaultHandle:
    if rule.refuse_requests is not None:
        what = "HTTP requests are refused"
        end = refuse_requests(network, pairs, ports, *rule.refuse_requests)
    else:
        what = "open connections are lost" if rule.forget else "replies are cut short"
        end = (cut_silently if rule.forget else cut_replies)(network, pairs, ports)

    def undo() -> Evidence:
        counts = end()
        healed = installed(f"{where} healed at {network.loop.now:.3f} s", **counts)
        return replace(healed, effect=fault_effect_reports.link_effect(rule, where, counts))

    return SimFaultHandle(installed(f"{what} on {where} since {network.loop.now:.3f} s"), undo)


def _counts(links: list[Link], ports: Ports | None) -> Counter[str]:
    total: Counter[str] = Counter()
    for link in links:
        for part in link.parts(ports):
            total.update(part.counts)
    return total


def _fate(counts: Mapping[str, int]) -> str:
    """Describe what happened to packets: "of 895 packets, 12 delayed and 3 dropped"."""
    affected = [f"{count:,} {name}" for name, count in sorted(counts.items()) if name != "sent"]
    return (
        f"of {plural(counts.get('sent', 0), 'packet')}, {join_words(affected) or 'none affected'}"
    )


def _names(pairs: Pairs) -> str:
    if len(pairs) > _MAX_SHOWN:
        return f"{len(pairs)} links"
    return ", ".join(f"{source}->{target}" for source, target in sorted(pairs))


_MAX_SHOWN = 4


def _describe_rule(rule: LinkRule) -> str:
    effects = [
        effect_name for effect_name in ("cut", "refuse", "reset") if getattr(rule, effect_name)
    ]
    if rule.delay or rule.jitter:
        effects.append(f"delay {rule.delay * 1000:g} ms +/- {rule.jitter * 1000:g} ms")
    for effect_name in ("loss", "duplicate", "reorder", "corrupt"):
        probability = getattr(rule, effect_name)
        if probability:
            effects.append(f"{effect_name} {probability:.1%}")
    if rule.rate is not None:
        effects.append(f"at most {rule.rate:g} bit/s")
    if rule.retransmit is not None:
        effects.append(f"TCP retransmits every {rule.retransmit:g} s at the latest")
    return ", ".join(effects) or "no impairment"
