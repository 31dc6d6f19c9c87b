"""Tracker of the active network faults, and of their combined rule for each pair of hosts."""

from dataclasses import asdict
from typing import Any

from planc_runtime.interfaces.fault_rules import LinkRule, Pairs, combine_link_rules
from planc_runtime.linux.netns.bridge import Pair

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
        return combine_link_rules(self._rules.get(pair, ()))

    def _change(self, pairs: Pairs, change: Any) -> dict[Pair, tuple[LinkRule, LinkRule]]:
        changed = {}
        for pair in sorted(pairs):
            before = self.of(pair)
            self._rules[pair] = change(self._rules.get(pair, []))
            changed[pair] = before, self.of(pair)
        return changed


def shape_of(rule: LinkRule) -> dict[str, Any] | None:
    """Return the fields of a rule that the switch applies, or None if there are none."""
    fields = asdict(rule)
    shape = {
        name: fields[name] for name in ("delay", "jitter", *_PROBABILITIES, "rate") if fields[name]
    }
    return shape or None


def _without(rules: list[LinkRule], rule: LinkRule) -> list[LinkRule]:
    position = next(index for index, one in enumerate(rules) if one is rule)
    return rules[:position] + rules[position + 1 :]
