"""Tracker of file edits and of the tests that they change, for `planc run --watch`."""

from collections.abc import Sequence

from planc.errors import UsageError
from planc.execution.impact.file_kinds import FileKind, kind_of
from planc.execution.impact.plan_fingerprints import (
    PlanFingerprint,
    Stamps,
    fingerprint_plans,
    input_files,
    modified_files,
    read_stamps,
)
from planc.execution.impact.source_tracker import SourceTracker
from planc.pipeline import Result
from planc.project.project import Project
from planc_host.system_calls.paths import relative_path


class EditTracker:
    def __init__(self, project: Project, paths: Sequence[str]) -> None:
        self._project = project
        self._paths = paths
        self._inputs: set[str] = set()
        """The files that the plans depended on when they were last compiled."""
        self._stamps: Stamps = {}
        self._sources: SourceTracker | None = None
        """It takes over all files but the plans, once a service runs the project's programs."""
        self._current: dict[str, PlanFingerprint] = {}
        self._last_run: dict[str, PlanFingerprint] = {}
        """The fingerprint of each plan at its last completed run."""

    @property
    def file_count(self) -> int:
        return len(self._stamps) + (len(self._sources.files) if self._sources else 0)

    def checkpoint(self) -> None:
        """Record the current state of the files, against which `has_edits` compares."""
        self._stamps = self._read_stamps()

    def end_round(self) -> list[str]:
        """Return the files that are no longer watched, because the runs rewrite them."""
        return self._sources.end_round() if self._sources else []

    def has_edits(self) -> bool:
        if self._sources is not None and self._sources.has_edits():
            return True
        return bool(modified_files(self._stamps, self._read_stamps()))

    def track_inputs(self, result: Result) -> None:
        """Watch the inputs of the compiled plans, without losing edits to known files."""
        self._inputs = input_files(result)
        programs = [(each.index or {}).get("project_programs") for each in result.plans]
        if self._sources is not None or any(each is not None for each in programs):
            code = {each for each in self._inputs if kind_of(each) is not FileKind.PLAN}
            self._sources = self._sources or SourceTracker(self._project)
            self._sources.begin_round(code.union(*filter(None, programs)))
            self._inputs -= code
            self._stamps = {path: each for path, each in self._stamps.items() if path not in code}
        added = read_stamps(self._project.root, self._inputs - self._stamps.keys())
        self._stamps = {**added, **self._stamps}

    def changed_tests(self, result: Result) -> dict[str, list[str]]:
        """Return, by plan, the tests that changed since the last call of `mark_as_run`."""
        self._current = fingerprint_plans(result, self._sources.version if self._sources else 0)
        return {plan: e.changed(self._last_run.get(plan)) for plan, e in self._current.items()}

    def mark_as_run(self) -> None:
        """Record that the tests from the last call of `changed_tests` ran to completion."""
        self._last_run |= self._current

    def _read_stamps(self) -> Stamps:
        root = self._project.root
        try:
            plans = {relative_path(path, root) for path in self._project.files(self._paths)}
        except UsageError:
            # All plans are missing. They may reappear, for example while an editor replaces a file.
            plans = set()
        return read_stamps(root, self._inputs | plans)
