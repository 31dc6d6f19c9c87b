"""The guard of shared files for scenarios that separate processes run at the same time.

Those are the xdist workers, and the sessions of `planc hunt` and `planc mutate`. No scheduler
knows all of them, so each takes a tenancy in a folder that they share. For example, a scenario
whose node opens `data.db` in the project is stopped before that, and repeats itself when the others
have ended. The runs of its plan then take turns, until one of them has not needed the host.
"""

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_host.shared_folder import SharedFolder, Sharing
from planc_host.temporary_folders import run_tmpdir
from planc_runtime.backend_support.tenancy import Cause, Tenancy
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.run import run_scenario
from planc_runtime.engine.scenario_folder import scenario_folder
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.pytest_plugin.exclusive_lock import host_lock
from planc_runtime.pytest_plugin.run_records import GuardReport, RunRecord
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.session.request import TMPDIR_VARIABLE

_UNGUARDED_MODULE = (
    "planc did not check whether scenarios that ran at the same time shared a file, because the "
    "test module is ejected or edited; `-n 1` runs one at a time"
)


def run_in_turn(
    declaration: ScenarioDeclaration,
    parameters: Mapping[str, Any],
    options: Options,
    test: Test,
    *,
    root: Path,
    shared: str | None,
    exclusive: bool,
) -> tuple[ScenarioSummary, Path]:
    """Run a scenario on real servers under the lock of the project in `root`.

    `shared` is the folder of the processes that may run scenarios meanwhile, if there are any.
    """
    if shared is not None and traits_of(options.backend).side_by_side:
        run = _GuardedRun(declaration, parameters, options, test, SharedFolder(Path(shared)))
        return run.execute(root, exclusive=exclusive), run.folder
    # Two scenarios against the same servers would see each other's faults.
    with host_lock(root, exclusive=exclusive or options.backend == "external"):
        return run_scenario(declaration, parameters, options, test)


class _GuardedRun:
    def __init__(
        self,
        declaration: ScenarioDeclaration,
        parameters: Mapping[str, Any],
        options: Options,
        test: Test,
        shared: SharedFolder,
    ) -> None:
        self._declaration, self._parameters = declaration, parameters
        self._options, self._test, self._shared = options, test, shared
        self._plan = declaration.plan.source
        self.folder = scenario_folder(declaration.plan.key, test, options)
        self._record = RunRecord(self.folder)
        journal = options.strategy.journal
        self._journal = journal.read_bytes() if journal else None
        self._eviction: str | None = None
        """A need for the host that the repetition must have too."""
        self._subject = ""

    def execute(self, root: Path, *, exclusive: bool) -> ScenarioSummary:
        if exclusive or not self._shared.has_neighbours:
            with host_lock(root, exclusive=exclusive):
                return self._run(None)
        # The Python of a hand-written module may have effects that must not be repeated.
        if self._declaration.stated_facts is None:
            with host_lock(root, exclusive=False):
                unguarded = self._run(None)
            if unguarded.skip is None:
                self._record.remark(_UNGUARDED_MODULE)
            return self._record.summary or unguarded
        summary, own = None, self._shared.path
        try:
            while summary is None:
                # The lock of a read-only project is void, so the tenancies have their own.
                with host_lock(own, exclusive=False), host_lock(root, exclusive=False):
                    summary = self._beside_others()
                if summary is None and self._sharing is not Sharing.UNGUARDED:
                    with host_lock(own, exclusive=True), host_lock(root, exclusive=True):
                        summary = self._alone()
        finally:
            self._record.attach_discarded()
        return self._record.summary or summary

    @property
    def _sharing(self) -> Sharing:
        return self._shared.sharing_of(self._plan)

    def _beside_others(self) -> ScenarioSummary | None:
        """Return None if the scenario could not begin, or was evicted."""
        if self._sharing is Sharing.UNGUARDED:
            summary = self._run(None)
            self._record.annotate(
                GuardReport(unseen="frequent signals prevent planc's watch"), None
            )
            return summary
        if self._sharing is Sharing.GUARDED and (tenancy := self._take_tenancy()):
            return self._guarded(tenancy)
        return None

    def _alone(self) -> ScenarioSummary | None:
        # A killed session may have left its tenancy, which would evict this run for ever.
        Tenancy.remove_all(self._shared.path)
        needs_guard = self._sharing in (Sharing.GUARDED, Sharing.ALONE_FOR_NOW)
        if needs_guard and (tenancy := self._take_tenancy()):
            return self._guarded(tenancy)
        return self._run(None)

    def _take_tenancy(self) -> Tenancy | None:
        return Tenancy.take(self._shared.path, os.urandom(8).hex(), is_tolerant=True)

    def _guarded(self, tenancy: Tenancy) -> ScenarioSummary | None:
        try:
            summary = self._run(tenancy.folder)
            guard_report, subject = GuardReport.of(tenancy, tenancy.logs()), tenancy.subject or ""
        finally:
            tenancy.leave()
        if self._record.discard_if_evicted(guard_report, self._declaration, self._options):
            self._prepare(guard_report, subject)
            return None
        # Another repetition may have created what this one was about to, such as a cache.
        is_explained = self._shared.has_need(self._subject)
        self._record.annotate(guard_report, None if is_explained else self._eviction)
        if guard_report.reason:
            self._shared.note_need(subject)
            self._note(Sharing.ALONE_FOR_NOW, guard_report.reason)
        elif self._sharing is Sharing.ALONE_FOR_NOW:
            self._shared.note(self._plan, Sharing.GUARDED)
        return summary

    def _prepare(self, guard_report: GuardReport, subject: str) -> None:
        assert guard_report.reason is not None
        if guard_report.cause is Cause.NEEDS_HOST:
            self._eviction, self._subject = guard_report.reason, subject
        elif guard_report.cause is Cause.SIGNALS and self._sharing is not Sharing.ALONE_FOR_NOW:
            self._note(Sharing.UNGUARDED, guard_report.reason)
        else:
            self._note(Sharing.ALONE, guard_report.reason)
        if (journal := self._options.strategy.journal) and self._journal is not None:
            # The end of an evicted node is no result of a failure point.
            journal.write_bytes(self._journal)

    def _note(self, sharing: Sharing, reason: str) -> None:
        if self._sharing is sharing:
            return
        self._shared.note(self._plan, sharing)
        is_unguarded = sharing is Sharing.UNGUARDED
        effect = "shared files are not watched" if is_unguarded else "runs take turns"
        if (progress := self._options.progress) is not None:
            progress({"kind": "image", "text": f"{effect}, because {reason}", "milestone": True})

    def _run(self, tenancy: Path | None) -> ScenarioSummary:
        options = replace(self._options, tenancy=tenancy)
        with _own_tmpdir(self._shared.path if options.backend == "local" else None):
            return run_scenario(self._declaration, self._parameters, options, self._test)[0]


@contextmanager
def _own_tmpdir(parent: Path | None) -> Iterator[None]:
    with run_tmpdir(parent) as folder:
        if folder is not None:
            os.environ[TMPDIR_VARIABLE] = str(folder)
        try:
            yield
        finally:
            os.environ.pop(TMPDIR_VARIABLE, None)
