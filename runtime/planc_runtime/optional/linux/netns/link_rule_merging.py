"""Tracker that merges overlapping network faults into one effective rule for each pair of hosts.

Delays and jitters are summed, probabilities are combined as independent events, the lowest rate
wins, and any partition cuts the link. The simulator combines rules in the same way.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import asdict
from typing import Any

from planc_runtime.interfaces.fault_rules import LinkRule, Pairs
from planc_runtime.optional.linux.netns.bridge import Pair

_PROBABILITIES = ("loss", "duplicate", "reorder", "corrupt")


class ActiveLinkRules:
    """The active rules by pair of hosts."""

    def __init__(self) -> None:
        self._rules: dict[Pair, list[LinkRule]] = {}

    def add(self, pairs: Pairs, rule: LinkRule) -> dict[Pair, tuple[LinkRule, LinkRule]]:
        """Add a rule, and return the old and new combined rule of each pair."""
        return self._change(pairs, lambda rules: [*rules, rule])

    def remove(self, pairs: Pairs, rule: LinkRule) -> dict[Pair, tuple[LinkRule, LinkRule]]:
        """Remove one instance of a rule, and return the old and new combined rule of each pair."""
        return self._change(pairs, lambda rules: _without(rules, rule))

    def of(self, pair: Pair) -> LinkRule:
        return total(self._rules.get(pair, ()))

    def _change(self, pairs: Pairs, change: Any) -> dict[Pair, tuple[LinkRule, LinkRule]]:
        changed = {}
        for pair in sorted(pairs):
            before = self.of(pair)
            self._rules[pair] = change(self._rules.get(pair, []))
            changed[pair] = before, self.of(pair)
        return changed


def total(rules: Iterable[LinkRule]) -> LinkRule:
    """Combine several rules into one. A reset is a one-time event and is not included."""
    active = list(rules)
    cuts = [rule for rule in active if rule.cut]
    return LinkRule(
        cut=bool(cuts),
        lets_connect=bool(cuts) and all(rule.lets_connect for rule in cuts),
        refuse=any(rule.refuse for rule in active),
        delay=sum(rule.delay for rule in active),
        jitter=sum(rule.jitter for rule in active),
        rate=min((rule.rate for rule in active if rule.rate is not None), default=None),
        loss=_combined_probability(rule.loss for rule in active),
        duplicate=_combined_probability(rule.duplicate for rule in active),
        reorder=_combined_probability(rule.reorder for rule in active),
        corrupt=_combined_probability(rule.corrupt for rule in active),
    )


def shape_of(rule: LinkRule) -> dict[str, Any] | None:
    """Return the fields of a rule that the switch applies, or None if there are none."""
    fields = asdict(rule)
    shape = {
        name: fields[name] for name in ("delay", "jitter", *_PROBABILITIES, "rate") if fields[name]
    }
    return shape or None


def _combined_probability(chances: Iterable[float]) -> float:
    return 1.0 - math.prod(1.0 - chance for chance in chances)


def _without(rules: list[LinkRule], rule: LinkRule) -> list[LinkRule]:
    position = next(index for index, one in enumerate(rules) if one is rule)
    return rules[:position] + rules[position + 1 :]
