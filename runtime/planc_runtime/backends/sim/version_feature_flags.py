"""Feature flags that keep the behaviour of older simulator versions, so that saved seeds still
reproduce.

Saved findings pin a seed. A change that alters what a seed does to a working service therefore
needs a new version and a switch here. Older versions keep their behaviour.

Besides these switches, version 1 continues after a power loss although C code has written files,
and its workloads do not reserve keys, keep a queue backlog or send real fencing tokens. The loads
of versions 3 to 7 are in `engine.frozen_loads`, and tests/compatibility/test_pinned_seeds.py
compares versions 1 to 7 with recorded runs.
"""

from __future__ import annotations

from dataclasses import dataclass

from planc_runtime.errors import CannotRun
from planc_vocabulary.simulator_versions import CURRENT, LOSES_ANSWERS, VERSIONS


@dataclass(frozen=True, slots=True)
class Behaviour:
    version: int
    resegments: bool
    """TCP splits large writes and merges those that arrive together."""
    socket_states: bool
    """Sockets have a backlog, TIME_WAIT, SO_LINGER, port sharing and Linux's errors."""
    strict_files: bool
    """A failed fsync drops dirty pages, and disk faults reach every call that writes or syncs."""
    blocking_retries: bool
    """Faults can end while a node's event loop is blocked in a retry loop."""
    loses_answers: bool
    """A partition from a node to the clients lets them connect."""

    @classmethod
    def of(cls, version: int) -> Behaviour:
        """Raise CannotRun for a version that this release does not have."""
        if version not in VERSIONS:
            raise CannotRun(
                f"there is no simulator {version}: the latest is {CURRENT}", help="update planc"
            )
        second = version >= 2
        return cls(version, second, second, second, second, version >= LOSES_ANSWERS)
