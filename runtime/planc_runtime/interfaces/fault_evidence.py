"""Data types that record whether a fault was really injected and whether it had an effect.

A pass requires both.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any

from planc_vocabulary.rolled_back import RolledBack

BYPASSED = "bypassed"
"""The key in the data of a healed fault that is true if the node got around the fault."""


class InjectionStatus(StrEnum):
    INSTALLED = "installed"
    SKIPPED = "skipped"
    """The fault was not applied, for example because the node was already down."""
    INDETERMINATE = "indeterminate"
    """The fault was applied, but no observation confirms it."""


@dataclass(frozen=True, slots=True)
class Effect:
    """The countable effect of a fault on the system."""

    met: Mapping[str, int]
    """The counts by kind of event: {"packets cut off": 31}."""
    unmet: str
    """The message for a fault without any effect: what was missing, and how to fix that."""
    shortfall: str = ""
    """What the statement asks for and the fault did not do, such as tearing a write."""

    @property
    def count(self) -> int:
        return sum(self.met.values())

    @property
    def summary(self) -> str:
        met = ", ".join(f"{what}: {count:,}" for what, count in self.met.items() if count)
        return "; ".join(filter(None, (met, self.shortfall))) if met else self.unmet


@dataclass(frozen=True, slots=True)
class Evidence:
    hold: InjectionStatus
    proof: str
    """One sentence with the value that was read back: 'pid 4711 gone after 3 ms'."""
    data: Mapping[str, Any] = field(default_factory=dict)
    effect: Effect | None = None
    """Set when the fault is healed. None if the effect cannot be observed."""
    rolled_back: tuple[RolledBack, ...] = ()
    """The changes that a power cut undid."""
    spared: tuple[str, ...] = ()
    """The installed code and the caches that a disk fault left intact."""


def installed(proof: str, **data: Any) -> Evidence:
    return Evidence(InjectionStatus.INSTALLED, proof, data)


def skipped(proof: str, **data: Any) -> Evidence:
    return Evidence(InjectionStatus.SKIPPED, proof, data)


def indeterminate(proof: str, **data: Any) -> Evidence:
    return Evidence(InjectionStatus.INDETERMINATE, proof, data)


def combine_evidence(proofs: Sequence[Evidence]) -> Evidence:
    """Combine the evidence of the parts of one fault. It is installed only if all parts are."""
    holds = all(proof.hold is InjectionStatus.INSTALLED for proof in proofs)
    text = "; ".join(dict.fromkeys(proof.proof for proof in proofs)) or "nothing was requested"
    data = {name: value for proof in proofs for name, value in proof.data.items()}
    effect = sum_effects([proof.effect for proof in proofs])
    return Evidence(
        InjectionStatus.INSTALLED if holds else InjectionStatus.INDETERMINATE, text, data, effect
    )


def sum_effects(effects: Sequence[Effect | None]) -> Effect | None:
    """Return the combined effect of the parts of one fault, or None if it is unknown.

    An unobservable part may have had an effect, so the result is unknown if no other part had one.
    """
    known = [effect for effect in effects if effect is not None]
    total: Counter[str] = Counter()
    for effect in known:
        total.update(effect.met)
    if not known or (len(known) < len(effects) and not total.total()):
        return None
    shortfall = known[0].shortfall if all(each and each.shortfall for each in effects) else ""
    return Effect(dict(total), known[0].unmet, shortfall)
