"""The builds that a run has made, and the rule for which of them are still intact.

Two builds may write one path, such as a release and a debug build. No plan says what a build
writes, so planc compares the files before and after it, and builds again when in doubt.
"""

import json
import time
from collections.abc import Collection, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from planc_host.atomic_files import write_atomically

_RECORD_SECONDS = 7 * 24 * 3600


class Build(NamedTuple):
    """The last execution of a service's build commands."""

    key: str
    """Identifies the commands."""
    service: str
    failure: str
    output: str
    written: dict[str, str]
    """See `BuildWatch.changes`, also for the next field."""
    only_adds: bool
    preceded_by: Sequence[str] = ()
    """The builds after which it has run, so that it has restored whatever they replace."""


class BuildHistory:
    """A copy of the run's record. Change it only under the run's lock."""

    def __init__(self, record: Path) -> None:
        self._record = record
        self._builds: list[Build] = []
        with suppress(OSError, ValueError, TypeError):
            self._builds = [Build(*each) for each in json.loads(record.read_bytes())]

    def last(self, key: str) -> Build | None:
        return next((each for each in self._builds if each.key == key), None)

    def add(self, build: Build) -> None:
        if earlier := self.last(build.key):
            # An incremental build leaves most of its outputs as they are.
            build = build._replace(
                written=earlier.written | build.written,
                only_adds=earlier.only_adds and build.only_adds,
            )
            self._builds.remove(earlier)
        self._builds.append(build._replace(preceded_by=[each.key for each in self._builds]))
        with suppress(OSError):
            write_atomically(self._record, json.dumps(self._builds))
            for each in self._record.parent.glob("*.*"):
                if time.time() - each.stat().st_mtime > _RECORD_SECONDS:
                    each.unlink()

    def is_due(self, key: str, of_scenario: Collection[str]) -> bool:
        """Return whether a build has to run. A failure is never repeated."""
        if (build := self.last(key)) is None:
            return True
        others = (each for each in self._after(build) if each.key not in of_scenario)
        return not build.failure and any(_may_damage(each, build) for each in others)

    def replacer(self, key: str, file: str) -> Build | None:
        """Return the build that has given one of a build's outputs another content."""
        if (build := self.last(key)) is None or file not in build.written:
            return None
        *_, last = (each for each in self._builds if file in each.written)
        return None if last.written[file] == build.written[file] else last

    def _after(self, build: Build) -> list[Build]:
        return self._builds[self._builds.index(build) + 1 :]


def _may_damage(later: Build, build: Build) -> bool:
    if any(build.written.get(file, digest) != digest for file, digest in later.written.items()):
        return True
    if not (later.written or build.written):
        return True  # Both may write to one place that planc does not watch.
    # A replaced file may be an output that the earlier build had found up to date.
    return not later.only_adds and later.key not in build.preceded_by
