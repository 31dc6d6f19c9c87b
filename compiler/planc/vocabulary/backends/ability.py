"""Types of the capability tables: how faithfully a backend supports a capability, and by what
means.

A backend can have several modes, of which a given host permits some. The table of a mode lists what
its worlds report in `capabilities`. The conformance tests compare the two, so the table in the
manual reflects observed behaviour.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal, NamedTuple

from planc_vocabulary.faults import FAULTS, HOOKS

Fit = Literal["exact", "approximate", "not possible"]

ABILITIES = (
    "crash", "stop", "restart", "pause", "signal", "probe",
    *dict.fromkeys(
        word.ability
        for word in FAULTS.values()
        if word.category != "node" and word.ability != HOOKS
    ),
    "ipv6", "multicast", "retransmit",
)  # fmt: skip
"""All capabilities in the order of the manual: nodes, links, clocks, disks, resources, and network
features that are not faults.
"""


class Way(NamedTuple):
    fit: Fit
    means: str
    """The mechanism and how it differs from a real fault, or the reason why it is not possible."""


def exact(means: str) -> Way:
    return Way("exact", means)


def approximate(means: str) -> Way:
    return Way("approximate", means)


def impossible(reason: str) -> Way:
    return Way("not possible", reason)


@dataclass(frozen=True, slots=True)
class Rung:
    name: str
    """The name that `planc doctor` and PLANC_NETWORK_MODE use. A backend with a single mode uses
    its own name.
    """
    title: str
    needs: str
    """The requirement on the host."""
    ways: Mapping[str, Way]
    """The support for each capability."""

    @property
    def abilities(self) -> frozenset[str]:
        return frozenset(name for name, way in self.ways.items() if way.fit != "not possible")


@dataclass(frozen=True, slots=True)
class Backend:
    name: str
    title: str
    rungs: tuple[Rung, ...]
    """The modes, with the most capable one first."""

    @property
    def asks_machine(self) -> bool:
        """Return whether the capabilities depend on the host."""
        return any(rung.needs != "nothing" for rung in self.rungs)

    @property
    def abilities(self) -> frozenset[str]:
        """The capabilities of all modes together."""
        return frozenset().union(*(rung.abilities for rung in self.rungs))
