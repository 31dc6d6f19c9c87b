"""Cleanup of the scenario folders that a killed session has left with secrets and working files."""

from __future__ import annotations

import glob
import os
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from planc_runtime.results.redaction import Redactor
from planc_runtime.results.sealing import seal
from planc_runtime.results.session_ledger import Leftovers

_NODE_GRACE = 10.0
"""Seconds in which the supervisors of a dead session end its nodes."""
_POLL = 0.05


def clean_up(leftovers: Leftovers, log: Path) -> None:
    redactor, deadline = Redactor(leftovers.secrets), time.monotonic() + _NODE_GRACE
    while leftovers.folders and _is_in_use(leftovers.folders) and time.monotonic() < deadline:
        time.sleep(_POLL)
    for folder in leftovers.folders:
        seal(folder, redactor)
    redactor.file(log)


def _is_in_use(folders: Sequence[Path]) -> bool:
    """The nodes are no children of this process, so only their open logs show that they run."""
    prefixes = tuple(f"{each.resolve()}/" for each in folders)
    for descriptor in glob.iglob("/proc/[0-9]*/fd/*"):
        with suppress(OSError):
            if os.readlink(descriptor).startswith(prefixes):
                return True
    return False
