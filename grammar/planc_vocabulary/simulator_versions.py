"""Versions of the simulator's behaviour. A seed reproduces a run only under the same version."""

from __future__ import annotations

FIRST = 1
"""The version for a plan that pins a seed but no version. Such plans were written before the
simulator had versions.
"""
SEEKS_CONDITIONS = 3
"""The first version whose loads send bursts and return to restarted nodes."""
MEETS_FAULTS = 4
"""The first version whose loads send volleys before faults, and choose the kinds within a burst."""
KEEPS_DAMAGE = 5
"""The first version whose loads keep deleted keys, held locks and missed writes across a fault."""
ORDERS_RACES = 6
"""The first version whose loads overtake cache fills, and meet the work after a response."""
READS_FIRST = 7
"""The first version whose loads meet every fault and call, and read first after a fault."""
STRESS_RUNS = 8
"""The first version that measures in a declared run, and provokes races in a stress run."""
BOTH_SIDES = 9
"""The first version whose stress run works on each side of a partition."""
CONFIRMS = 10
"""The first version that confirms a repeated final read, and an `eventually` after a fault."""
READS_AFRESH = 11
"""The first version that polls a node again before a line reads its status or its role, and
whose TCP client leaves a connection with unread data."""
PROVES_OPERATIONS = 11
"""The first version in which each operation of a load must have worked."""
RECORDS_PROBES = 12
"""The first version whose history has the probes of a recovery and the final reads of calls, and
whose adjacent checks share the time in which replicas may catch up."""
AWAITS_STARTS = 12
"""The first version in which a line waits for a node that was started again."""
LOSES_ANSWERS = 12
"""The first version in which a client can connect to a node whose answers a partition loses."""
SCRAPES_AT_EDGES = 12
"""The first version that reads the metrics before each run, and before a fault ends a process."""
TRANSPARENT_MOCKS = 12
"""The first version whose mocks forward 1xx responses and a half-close, and in which a HEAD uses
up no response of a GET route."""
SPREADS_AFTER_HEALS = 12
"""The first version whose clients try their first node again after the end of any fault."""
CURRENT = 12
VERSIONS = range(FIRST, CURRENT + 1)
SEED_ADVICE = f"write `simulator {CURRENT}` below it, or `simulator {FIRST}` to keep a saved run"


def version_for(named: int | None, *, pinned: bool) -> int:
    """Return the version that runs a scenario; `pinned` says that its plan fixes the seed."""
    if named is not None:
        return named
    return FIRST if pinned else CURRENT


def seed_notice(seed: int) -> str:
    """Describe what a seed does in a plan that names no version."""
    return (
        f"`seed {seed}` without `simulator` selects simulator {FIRST} on `sim`, which finds fewer"
        " bugs: it provokes no races, and models less of TCP and disks"
    )


def heals_by_node(version: int | None) -> bool:
    """Return whether a fault can end on only some of its nodes. None is a real backend."""
    return version is None or version >= STRESS_RUNS
