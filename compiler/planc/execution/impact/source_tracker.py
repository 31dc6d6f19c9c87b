"""Tracker of the files from which services are built, for `planc run --watch`.

Nothing declares which files a build or a node writes, so the tracker learns them: a run has created
such a file, or run after run rewrites it. Any other change during a run may be an edit. It causes
one more run, but does not interrupt the build that may be making it.
"""

import time
from collections.abc import Collection
from contextlib import suppress

from planc.cache import Inputs
from planc.execution.impact.file_kinds import FileKind, kind_of
from planc.execution.impact.plan_fingerprints import Stamps, modified_files, read_stamps
from planc.execution.impact.work_tree import WorkTree
from planc.project.project import Project
from planc_vocabulary.source_languages import language_of

_MOST_SAVES = 4
"""Code that changes during more runs in a row is generated, for example with a timestamp."""
_PAUSE_FACTOR = 20
"""The pause between two scans as a multiple of their duration, so that they use little CPU."""


class SourceTracker:
    def __init__(self, project: Project) -> None:
        self._project = project
        self._named: Collection[str] = ()
        self._stamps: Stamps = {}
        self._next_scan = 0.0
        self._is_running = False
        self._suspects: dict[str, list[str]] = {}
        """The contents of the files that changed during runs since the last certain edit."""
        self._outputs: set[str] = set()
        self._has_edits = False
        self.version = 0
        """A number that grows with each edit."""

    @property
    def files(self) -> set[str]:
        return {path for path, stamp in self._stamps.items() if stamp} - self._outputs

    def begin_round(self, named: Collection[str]) -> None:
        """`named` are files that count even if git ignores them."""
        if self._stamps:
            self._note_edits()
        self._named, self._is_running = named, True
        self._stamps = self._scan()
        self._has_edits = False

    def end_round(self) -> list[str]:
        """Return the files that looked like edits at first, and now count as outputs."""
        before, self._stamps, self._is_running = self._stamps, self._scan(), False
        changed = set(modified_files(before, self._stamps)) - self._outputs
        self._outputs |= {e for e in changed if not before.get(e) or self._is_binary(e)}
        # People also save a file during two runs in a row, but then its content keeps changing.
        repeated = set()
        for path in changed - self._outputs:
            versions = self._suspects.setdefault(path, [])
            versions.append(Inputs(str(self._project.root)).hash(path))
            limit = _MOST_SAVES if language_of(path) else 1
            if len(versions) > limit or versions[-2:-1] == versions[-1:]:
                repeated.add(path)
        self._outputs |= repeated
        self._has_edits = bool(changed - self._outputs)
        self.version += self._has_edits
        return sorted(repeated)

    def has_edits(self) -> bool:
        if not (self._is_running or self._has_edits) and time.monotonic() >= self._next_scan:
            self._note_edits()
        return self._has_edits

    def _note_edits(self) -> None:
        before, self._stamps = self._stamps, self._scan()
        # The copy that `tee` makes of planc's output also changes between runs.
        edited = {
            each
            for each in modified_files(before, self._stamps)
            if each not in self._outputs or each in self._named or language_of(each)
        }
        if edited:
            self._has_edits = True
            self.version += 1
            self._outputs -= edited
            self._suspects.clear()

    def _is_binary(self, path: str) -> bool:
        with suppress(OSError), open(self._project.root / path, "rb") as file:
            return b"\0" in file.read(1024)
        return False

    def _scan(self) -> Stamps:
        began = time.monotonic()
        paths = filter(_may_be_source, WorkTree(self._project).paths)
        stamps = read_stamps(self._project.root, {*paths, *self._named})
        self._next_scan = began + _PAUSE_FACTOR * (time.monotonic() - began)
        return stamps


def _may_be_source(path: str) -> bool:
    return bool(language_of(path)) or kind_of(path) not in (FileKind.PLAN, FileKind.AUXILIARY)
