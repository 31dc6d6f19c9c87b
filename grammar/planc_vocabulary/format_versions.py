"""Version numbers of planc's stored file formats, and the check that rejects a file from a later
release.

A file states its version in the field `version`, which defaults to 1. A reader accepts every
version up to its own. It rejects a newer file with an error that names the file, instead of
misreading it.
"""

from collections.abc import Mapping
from shlex import quote
from typing import Any

HISTORY = 2
"""history.jsonl. Since version 2, an operation may have `means`."""
PADDED = 3
"""A line of history.jsonl with `padding`. Only such lines carry this version, so that earlier
releases can read all other lines.
"""
RUN_RECORD = 2
"""record.jsonl. Since version 2, the results of `explore together` come from trials.jsonl."""
TRIAL_RECORD = 1
"""trials.jsonl."""
EVENTS = 3
"""events.jsonl. Since version 3, a status may be a difference from the previous one."""
SUMMARY = 2
"""summary.json of a scenario. Since 2 expectations have a `power` and faults an `effect`."""
RUN = 1
"""run.json, and summary.json of a run and of a plan."""
MATRIX = 2
"""matrix.json."""
CONTROL_MATRIX = 1
"""matrix.json of `planc mutate --controls`."""
TRENDS = 2
"""trends.sqlite, as SQLite's `user_version`. A database of version 1 has the value 0."""
BASELINE = 2
"""A file in `.planc/baselines`."""
MODULE = 7
"""A generated or ejected module. It is a program and no stored data, so only this version runs."""


class UnsupportedVersion(ValueError):
    """A file was written by a later release."""

    def __init__(self, what: str, version: object, known: int) -> None:
        super().__init__(
            f"{what} was written by a newer planc: update planc (the file has version {version}, "
            f"and this release reads versions up to {known})"
        )


class OutdatedModule(ValueError):
    """A module was generated or ejected by a release whose modules no longer run."""

    def __init__(self, source: str, *, is_generated: bool) -> None:
        if is_generated:
            subject, fix = f"the module of {source}", f"run `planc compile {quote(source)}`"
        else:
            subject, fix = (
                source,
                "eject its scenario again with `planc eject`, and repeat your edits",
            )
        super().__init__(f"{subject} was written by an older planc\nhelp: {fix}")


def require_known(what: str, record: Any, known: int) -> None:
    """Raise an error if the record's version is later than `known`."""
    version = record.get("version", 1) if isinstance(record, Mapping) else 1
    if not isinstance(version, int) or version > known:
        raise UnsupportedVersion(what, version, known)
