"""Versions of the files that users keep, so that every later release can read them.

A file says its version in a field `version`; one that says none is of the first. A reader takes
every version up to its own and refuses a newer one by name, rather than misread it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

HISTORY = 2
"""history.jsonl. Since 2 an operation may say what it `means`."""
PADDED = 3
"""A line of history.jsonl with `padding`. It says so itself: earlier releases read all others."""
EVENTS = 2
"""events.jsonl."""
SUMMARY = 2
"""summary.json of a scenario. Since 2 expectations have a `power` and faults an `effect`."""
RUN = 1
"""run.json, and summary.json of a run and of a plan."""
MATRIX = 2
"""matrix.json."""
CONTROL_MATRIX = 1
"""matrix.json of `planc mutate --controls`."""
TRENDS = 2
"""trends.sqlite, as SQLite's `user_version`, which is 0 in one of the first."""
BASELINE = 2
"""A file of `.planc/baselines`."""
MODULE = 2
"""A generated module: what it asks of the runtime. Since 2 operations say what they mean."""


class TooNew(ValueError):
    """A file of a later release."""

    def __init__(self, what: str, version: object, known: int) -> None:
        super().__init__(
            f"{what} was written by a newer planc: update this one "
            f"(the file has version {version}, versions up to {known} can be read)"
        )


def require_known(what: str, said: Any, known: int) -> None:
    """Raise TooNew for a record of a version after `known`."""
    version = said.get("version", 1) if isinstance(said, Mapping) else 1
    if not isinstance(version, int) or version > known:
        raise TooNew(what, version, known)
