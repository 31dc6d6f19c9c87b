"""Installer of all standard library patches for the duration of a simulation."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from planc_runtime.backends.sim.patches.patching import Patches


@contextmanager
def install() -> Iterator[Patches]:
    """Apply all patches for the duration of the block."""
    # The patches import modules such as ssl and pdb, which only a simulation needs.
    from planc_runtime.backends.sim import sqlite
    from planc_runtime.backends.sim.patches import (
        authorities,
        chance,
        debugging,
        files,
        foreign,
        listing,
        mapping,
        output,
        room,
        sockets,
        stats,
        system,
        threads,
        times,
        writes,
    )

    patches = Patches()
    try:
        parts = (times, chance, threads, system, sockets, files, stats, listing, room, output)
        for part in (*parts, writes, mapping, authorities, debugging, foreign, sqlite):
            part.apply(patches)
        patches.spread()
        yield patches
    finally:
        patches.close()
