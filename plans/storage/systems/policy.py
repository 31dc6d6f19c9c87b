"""The policy of the tiered store: its tiers from fast to cheap, their prices and thresholds."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from decimal import Decimal, InvalidOperation
from typing import Any

GB = 10**9


class Invalid(Exception):
    """The settings are invalid. The message gives the reason."""


@dataclass(frozen=True)
class Tier:
    name: str
    storing: Decimal
    """The price per gigabyte and month."""
    reading: Decimal
    """The price of reading an object once."""


@dataclass(frozen=True)
class Policy:
    tiers: tuple[Tier, ...]
    hot: int
    """An object with at least this many reads within the window is promoted."""
    cold: int
    """An object with at most this many reads is demoted. Between the thresholds, it stays."""
    window: float
    """Seconds."""

    def beside(self, name: str, step: int) -> str | None:
        """Return the tier above (-1) or below (+1) another one."""
        place = [tier.name for tier in self.tiers].index(name) + step
        return self.tiers[place].name if 0 <= place < len(self.tiers) else None


def parse(settings: Mapping[str, Any], shelves: set[str], planted: frozenset[str]) -> Policy:
    """Parse settings from JSON."""
    tiers = tuple(_tier(each) for each in settings.get("tiers", []))
    names = [tier.name for tier in tiers]
    if not tiers:
        raise Invalid("there has to be a tier")
    for name in names:
        if names.count(name) > 1:
            raise Invalid(f"tier {name} is there twice")
        if name not in shelves:
            raise Invalid(f"there is no machine for tier {name}")
    hot, cold, window = (settings.get(name) for name in ("hot", "cold", "window"))
    if not isinstance(hot, int) or not isinstance(cold, int) or cold < 0:
        raise Invalid("hot and cold are numbers of reads")
    # Correct: with equal thresholds, an object would move up and down forever.
    if hot <= cold and "unvalidated_thresholds" not in planted:
        raise Invalid(f"hot ({hot}) has to be more than cold ({cold})")
    if not isinstance(window, int | float) or window <= 0:
        raise Invalid("window is a time in seconds")
    return Policy(tiers, hot, cold, window)


def _tier(settings: Mapping[str, Any]) -> Tier:
    name = settings.get("name", "")
    prices = [_price(name, settings, what) for what in ("storing", "reading")]
    return Tier(name, *prices)


def _price(name: str, settings: Mapping[str, Any], what: str) -> Decimal:
    try:
        price = Decimal(str(settings.get(what, 0)))
    except InvalidOperation:
        raise Invalid(f"tier {name}: the price of {what} is not a number") from None
    if not price.is_finite() or price < 0:
        raise Invalid(f"tier {name}: the price of {what} is below zero")
    return price
