"""The styles of bursts, each of which provokes another kind of race. A load takes them in turn."""

from __future__ import annotations

from typing import Literal, NamedTuple

from planc_runtime.engine.frozen_loads.generator import BurstGenerator
from planc_runtime.engine.frozen_loads.steering import BurstShape


class Style(NamedTuple):
    same_key: bool
    stagger: float = 0.0
    """The part of an operation's duration over which the others begin."""
    reads_lead: bool = False
    followers: Literal["drawn", "twins", "opposites", "overtaker"] = "drawn"
    """Twins are of the leader's kind. Opposites read what it changes. An overtaker changes the key
    of a read, which is the first since an earlier change and so misses a cache.
    """
    chasers: tuple[Literal["twin", "read"], ...] = ()
    """These follow the last change of the burst, each as soon as the one before is answered."""
    is_session: bool = False
    """True if one client sends everything, so that nothing overlaps."""


_TOGETHER, SPREAD = Style(same_key=True), Style(same_key=False, reads_lead=True)
_STYLES = (
    _TOGETHER,
    Style(same_key=True, stagger=0.75),
    SPREAD,
    _TOGETHER,
    Style(same_key=True, stagger=0.4, reads_lead=True),
)
"""Simultaneous writes lose updates. A read within a write sees half of it, a write within a read
leaves a stale cache, and operations on different keys meet in state that requests share.
"""
_CHOSEN_KINDS = (
    Style(same_key=False, followers="twins"),
    _TOGETHER,
    Style(same_key=True, stagger=0.85, followers="opposites"),
)
"""The mix seldom brings the kinds that these need: two writes in one handler, or reads at each
stage of a write.
"""
_ORDERED = (
    Style(same_key=True, stagger=0.1, reads_lead=True, followers="overtaker"),
    Style(same_key=True, reads_lead=True, followers="overtaker", chasers=("read",)),
    Style(same_key=True, stagger=0.45, reads_lead=True, followers="overtaker"),
)
"""An overtaken read may fill a cache with the old value, or share that value with a later read."""
_SESSION = Style(same_key=True, chasers=("twin", "read"), is_session=True)
"""Replication can reorder two quick changes, whose order is known only if they do not overlap."""
_POLLING_SESSION = _SESSION._replace(chasers=("twin", "read", "read", "read"))
"""A value may go back for only a moment, and a client must read both before and during it."""


def styles_for(shape: BurstShape, generator: BurstGenerator) -> tuple[Style, ...]:
    """Return the styles of a load, in their order."""
    if not generator.changes_data:
        return (SPREAD,)
    styles = _STYLES + _CHOSEN_KINDS * shape.chooses_kinds
    if not (shape.orders_races and generator.may_fill_cache):
        return styles
    if shape.measured:
        # The only read of a pair must arrive while the service still works on the change.
        return tuple(e._replace(stagger=0.3) if e.followers == "opposites" else e for e in styles)
    styles = tuple(
        e._replace(chasers=("read",)) if e.followers == "opposites" else e for e in styles
    )
    if generator.rereads:
        session = _POLLING_SESSION if shape.polls else _SESSION
        styles = tuple(
            e for at in range(0, len(styles), 2) for e in (*styles[at : at + 2], session)
        )
    return styles + _ORDERED
