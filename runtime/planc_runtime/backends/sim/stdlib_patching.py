"""Installer of all standard library patches for the duration of a simulation."""

from collections.abc import Iterator
from contextlib import contextmanager

from planc_runtime.backends.sim.patches.patcher import Patches
lazy from planc_runtime.backends.sim import sqlite
lazy from planc_runtime.backends.sim.patches import (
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


@contextmanager
def install() -> Iterator[Patches]:
    """Apply all patches for the duration of the block."""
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
