"""Injection and healing of link faults in the proxy, verified with probe connections."""

from __future__ import annotations

import asyncio
from collections import Counter
from dataclasses import asdict, replace
from typing import TYPE_CHECKING, Any

from planc_runtime.backend_support import fault_effects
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
from planc_runtime.linux.netns.fault_verification import arrivals_told, judged, names
from planc_runtime.linux.netns.link_fault_handle import LinkLease, on_nothing
from planc_runtime.linux.netns.rpc_client import NetnsError

if TYPE_CHECKING:
    from planc_runtime.linux.proxy.network import RedirectNetwork

_WITHIN = 5.0
"""Seconds within which a probe must arrive, in addition to the delay of its link."""
_PACKETS = ("drop", "duplicate", "reorder", "corrupt")
_FOLLOWED = ("cut", "refuse", "delay", "jitter", "rate")

Changes = dict[Pair, tuple[LinkRule, LinkRule]]


async def impair(network: RedirectNetwork, pairs: Pairs, rule: LinkRule) -> LinkLease:
    """Apply a rule to links. It is active on return and is verified in the background.

    Raises NotSupported for a rule with packet-level fields, because a rule must not apply in part.
    """
    if rule.loss or rule.duplicate or rule.reorder or rule.corrupt:
        reason = next((network.missing[a] for a in _PACKETS if a in network.missing), "")
        raise NotSupported("local", f"drop, duplicate, reorder or corrupt packets here: {reason}")
    if not pairs:
        return on_nothing(skipped("there is no link between these hosts"))
    changes = network.rules.add(pairs, rule)
    try:
        _follow(network, changes)
        laid, ends = _once(network, pairs, rule)
        before = _met(network, pairs)
    except NetnsError as trouble:
        _follow(network, network.rules.remove(pairs, rule))
        return on_nothing(indeterminate(f"the proxy refused it: {trouble.strerror}"))

    def lift() -> tuple[Counter[str], Changes]:
        met = _met(network, pairs) - before
        changes = network.rules.remove(pairs, rule)
        _follow(network, changes)
        return met, changes

    async def see(lifted: tuple[Counter[str], Changes]) -> Evidence:
        met, changes = lifted
        healed = await _see_healed(network, pairs, met, changes)
        return replace(
            healed, effect=fault_effects.of_links(rule, names(pairs), {**met, "reset": ends})
        )

    return LinkLease(laid, lift, see, _prove(network, pairs, rule, laid))


def _once(network: RedirectNetwork, pairs: Pairs, rule: LinkRule) -> tuple[Evidence, int]:
    """Apply the one-time parts of a rule. Return the evidence and the number of reset endpoints."""
    if not rule.reset:
        return installed(
            f"applied to {names(pairs)}, as confirmed by the proxy", links=len(pairs)
        ), 0
    both = {way for a, b in pairs for way in ((a, b), (b, a))}
    ends = network.line.ask("sever", pairs=[tuple(map(network.number, p)) for p in both])
    return installed(f"{ends} connection endpoints on {names(pairs)} reset", ends=ends), ends


def _follow(network: RedirectNetwork, changes: Changes) -> None:
    rules = [(network.number(a), network.number(b), _told(new)) for (a, b), (_, new) in
             changes.items()]  # fmt: skip
    network.line.ask("follow", rules=rules)


def _told(rule: LinkRule) -> dict[str, Any]:
    fields = asdict(rule)
    return {name: fields[name] for name in _FOLLOWED if fields[name]}


async def _prove(
    network: RedirectNetwork, pairs: Pairs, rule: LinkRule, laid: Evidence
) -> Evidence:
    proofs = [laid] if rule.reset else []
    if rule.cut:
        wrong = await _unlike(network, pairs, "silent")
        proofs.append(judged("cut off", "connections get no response", pairs, wrong))
    if rule.refuse:
        asked = frozenset(pair for pair in pairs if not _is_cut(network, pair))
        wrong = await _unlike(network, asked, "refused")
        proofs.append(judged("refused", f"{len(asked)} attempts reset", pairs, wrong))
    if rule.delay or rule.jitter or rule.rate:
        proofs.append(await _see_late(network, pairs))
    return combine_evidence(proofs or [laid])


async def _unlike(network: RedirectNetwork, pairs: Pairs, wanted: str) -> list[Pair]:
    """Return the pairs on which a connection attempt does not have the expected result."""
    ordered = sorted(pairs)
    answers = await asyncio.gather(*map(network.prober.answer, ordered))
    return [pair for pair, answer in zip(ordered, answers, strict=True) if answer != wanted]


async def _see_late(network: RedirectNetwork, pairs: Pairs) -> Evidence:
    rules = {p: network.rules.of(p) for p in sorted(pairs) if not _is_cut(network, p)}
    times = await asyncio.gather(*(_timed(network, *row) for row in rules.items()))
    wrong = []
    for (pair, rule), seconds in zip(rules.items(), times, strict=True):
        # Another fault may have been healed or injected while the probe was in flight.
        now = network.rules.of(pair)
        least = min(each.delay - each.jitter for each in (rule, now))
        if not _is_cut(network, pair) and (seconds is None or seconds < least):
            wrong.append(pair)
    took = [seconds for seconds in times if seconds is not None]
    worst = f", one took {max(took) * 1000:.1f} ms" if took else ""
    return judged("delayed or rate-limited", f"{len(took)} probes arrived{worst}", pairs, wrong)


async def _timed(network: RedirectNetwork, pair: Pair, rule: LinkRule) -> float | None:
    return await network.prober.probe(pair, within=rule.delay + rule.jitter + _WITHIN)


def _is_cut(network: RedirectNetwork, pair: Pair) -> bool:
    """Return whether either direction is partitioned, which prevents a connection."""
    a, b = pair
    return network.rules.of((a, b)).cut or network.rules.of((b, a)).cut


# --- healing --------------------------------------------------------------------------------------


async def _see_healed(
    network: RedirectNetwork, pairs: Pairs, met: Counter[str], changes: Changes
) -> Evidence:
    whole = sorted(
        pair
        for pair, (_, now) in changes.items()
        if now == LinkRule() and not _is_cut(network, pair)
    )
    arrivals = await asyncio.gather(*(network.prober.probe(p, _WITHIN) for p in whole))
    lost = [pair for pair, seconds in zip(whole, arrivals, strict=True) if seconds is None]
    held = met["held"]
    proof = f"{arrivals_told(len(whole), len(lost))}; {held} bytes had been held"
    return judged("healed", proof, pairs, lost, held=held)


def _met(network: RedirectNetwork, pairs: Pairs) -> Counter[str]:
    """Return the proxy's counters for these links."""
    numbers = {(network.number(a), network.number(b)) for a, b in pairs}
    met: Counter[str] = Counter()
    for a, b, counts in network.line.ask("counts"):
        if (a, b) in numbers:
            met.update(counts)
    return met
