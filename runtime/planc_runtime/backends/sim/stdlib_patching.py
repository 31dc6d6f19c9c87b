"""Installer of all standard library patches for the duration of a simulation."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from planc_runtime.backends.sim.patches.patcher import Patches


@contextmanager
def install() -> Iterator[Patches]:
    """Apply all patches for the duration of the block."""
    # The patches import modules such as ssl and pdb, which only a simulation needs.
    from planc_runtime.backends.sim import sqlite
    from planc_runtime.backends.sim.patches import (
        breakpoints,
        ca_certificates,
        clocks,
        directory_listing,
        disk_space,
        file_timestamps,
        file_writes,
        finalization,
        foreign_execution,
        log_output,
        memory_maps,
        native_libraries,
        nested_event_loops,
        path_operations,
        polling,
        processes,
        randomness,
        sockets,
        threads,
    )

    patches = Patches()
    try:
        parts = (
            clocks,
            randomness,
            threads,
            processes,
            foreign_execution,
            finalization,
            sockets,
            polling,
            path_operations,
            file_timestamps,
            directory_listing,
            disk_space,
            log_output,
        )
        for part in (
            *parts,
            file_writes,
            memory_maps,
            ca_certificates,
            breakpoints,
            nested_event_loops,
            native_libraries,
            sqlite,
        ):
            part.apply(patches)
        patches.update_references()
        yield patches
    finally:
        patches.close()
