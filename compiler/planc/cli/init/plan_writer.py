"""The plans of `planc init`: that of the recording, and then a load if one is needed or wanted."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from planc.cli.init.learned_plan import conclude, describe, print_notes, save
from planc.cli.init.secret_notices import keep_secrets
from planc.errors import UsageError
from planc.init.printable_text import printable
from planc.init.printing.merging.plan_items import NotMerged
from planc.init.printing.plan_files import PlanFiles
from planc.init.printing.verdict_gaps import NO_WRITE
from planc.init.project_files import StackProject, complete_replays, observe_project
from planc.init.recorded_plan.missing_services import MissingServices
from planc.init.recorded_plan.plan_printer import RecordedPlan
from planc.init.recorded_plan.session import RecordedPlanSession
from planc.init.recorded_plan_files import RecordedPlanFiles, load_path
from planc.init.recording.exchanges import GRPC, Recording
from planc.init.recording.kept_recording import KeptRecording
from planc.init.recording.sources import Source
from planc.init.recording_again import record_again
from planc.init.service.service_project import ServiceProject
from planc.init.starting.stack_session import NotObserved, StackSessions
from planc.syntax.printer.generated_nodes import Unprintable

announce = partial(print, flush=True)


class PlanWriter:
    """`missing` are the capabilities that a container engine lacks."""

    def __init__(
        self,
        folder: Path,
        sessions: StackSessions,
        project: StackProject,
        missing: Mapping[str, str],
        service: ServiceProject | None = None,
    ) -> None:
        self._folder, self._sessions, self._project = folder, sessions, project
        self._missing, self._service = missing, service
        self._root, self._main = sessions.root, project.plan_path
        self._main_must_stay = service.is_added if service else (self._root / self._main).exists()
        self.plans: list[str] = []
        """The paths of the plans that have been saved."""

    def write(self, session: RecordedPlanSession | None, *, with_load: bool) -> None:
        """Raises NotObserved as long as nothing is saved, and UsageError."""
        try:
            if session is None or not self._from_recording(session, with_load=with_load):
                self._from_guesses()
        except NotObserved as error:
            if not self.plans:
                raise
            raise UsageError(
                f"{self.plans[0]} is saved, but not the second plan that it needs: {error}",
                "fix that, and run the command again",
            ) from error
        finally:
            # They come last, so that the output of a load does not bury them.
            for each in self._project.missing_services:
                print(f"warning: {printable(each)}")

    def _from_recording(self, session: RecordedPlanSession, *, with_load: bool) -> bool:
        if (plan := self._recorded_plan(session)) is None:
            return False
        if session.recording and session.recording.failure and not plan.replayed.has_write:
            raise UsageError(
                f"{session.recording.failure} before it had sent a write, so no plan was written",
                "fix the command of `--record`, and record again",
            )
        if not plan.replayed.requests:
            print_notes(plan.replayed.notes)
            raise NotObserved("no request of the recording has succeeded")
        files = self._save_recorded_plan(
            plan,
            session,
            may_take_main=plan.replayed.stores.has_tables and not self._main_must_stay,
        )
        path = load_path(self._root, self._main)
        if with_load or plan.blind_spot or (self._root / path).exists():
            reason = "" if with_load else f", because {plan.blind_spot or 'it has one'}"
            announce(printable(f"learning a load for {path}{reason}"))
            self._save_load(plan)
            self._accept_loaded_writes(plan, files)
        KeptRecording(self._root).mark_used()
        return True

    def _from_guesses(self) -> None:
        """The load comes first, because it has the checks and the doubts of the survey."""
        guesses = self._save_load(None)
        assert self._project.plan is not None
        has_rows = any(write.footprint.marks for write in self._project.plan.facts.writes)
        guesses.exchanges = [each for each in guesses.exchanges if each.request.method != GRPC]
        if has_rows and guesses.exchanges:
            session = RecordedPlanSession(self._root, Source(), announce)
            session.recording, guesses.notes = guesses, []
            if (plan := self._recorded_plan(session)) and plan.replayed.stores.has_tables:
                self._save_recorded_plan(plan, session, may_take_main=False)

    def _recorded_plan(self, session: RecordedPlanSession) -> RecordedPlan | None:
        project = self._project
        complete_replays(self._sessions, project, session, announce)
        if session.replayed is None or session.recording is None:
            return None
        assert project.plan is not None
        try:
            return RecordedPlan(
                session.replayed,
                project.plan.stack,
                project.plan.facts.jobs,
                session.jobs,
                self._missing,
                is_guessed=session.recording.is_guessed,
            )
        except Unprintable as error:
            raise NotObserved(f"a plan cannot express a request: {error}") from error

    def _save_recorded_plan(
        self, plan: RecordedPlan, session: RecordedPlanSession, *, may_take_main: bool
    ) -> RecordedPlanFiles:
        project, replayed = self._project, plan.replayed
        assert session.recording is not None
        missing = plan.missing_services(session.failed_calls, session.recording)
        library = self._add_mocks(plan, missing)
        project.plan_path, text = self._main, plan.text(project.use)
        files = RecordedPlanFiles(self._root, project, text, may_take_main=may_take_main)
        project.files.pop(self._main, None)
        # Saving takes the new files out of this, and `_accept_loaded_writes` still needs them.
        project.plan_path, project.replaced = files.path, dict(files.texts)
        project.recorded_secrets |= replayed.secrets
        self._save(is_guessed=False)
        for line in plan.summary():
            print(printable(line))
        print_notes(
            [
                *project.left_out.values(),
                *replayed.notes,
                *replayed.stores.unread,
                *missing.notes,
                *files.notes,
            ]
        )
        project.missing_services += missing.warnings({**library, files.path: text})
        keep_secrets(self._root, project, text, plan.variables, replayed.bound.steps)
        self._conclude()
        return files

    def _add_mocks(self, plan: RecordedPlan, missing: MissingServices) -> dict[str, str]:
        """Prefer the library, whose mocks also run in the next recording. Return that library."""
        if self._service is None:
            plan.mock_lines = missing.mock_lines("")
            return {}
        lines = missing.mock_lines(self._service.library_text())
        if lines and not self._service.append_to_library(lines):
            plan.mock_lines = lines
        return {self._service.library: self._service.library_text()}

    def _accept_loaded_writes(self, plan: RecordedPlan, files: RecordedPlanFiles) -> None:
        project = self._project
        assert project.plan is not None
        untested = plan.leave_to_load([check.write.step for check in project.plan.checks])
        # Its user may have edited or deleted the first plan while the load was learned.
        with suppress(NotMerged):
            texts = files.texts_for(plan.text(project.use))
            present = PlanFiles(self._root, files.path).existing()
            if texts != files.texts and present.items() <= files.texts.items():
                save(self._folder, replace(project, plan_path=files.path, files={}, replaced=texts))
        print_notes(
            [
                f"{call} changed no table and is not in the load; if a run names it as untested, "
                f'`allow untested by {call} "REASON"` in {files.path} accepts that'
                for call in untested
            ]
        )

    def _save_load(self, beside: RecordedPlan | None) -> Recording:
        project, replayed = self._project, beside.replayed if beside else None
        project.plan_path = path = load_path(self._root, self._main)
        guesses = observe_project(self._sessions, project, self._missing, replayed, announce)
        assert project.plan is not None
        if self._main_must_stay if path == self._main else (self._root / path).exists():
            record_again(self._sessions, project, announce)
        elif beside and beside.can_stand_alone and project.plan.gaps == [NO_WRITE]:
            note = (
                f"{path} is not written, because a load could check none of these writes; "
                "only the incidents in the first plan are tested"
            )
            print_notes([note, *project.plan.facts.warnings])
            return guesses
        self._save(is_guessed=replayed is None or not project.plan.checks)
        describe(self._folder, project)
        self._conclude()
        return guesses

    def _save(self, *, is_guessed: bool) -> None:
        project = self._project
        if self._service:
            self._service.take_replaced()
        save(self._folder, project)
        self.plans.append(project.plan_path)
        if self._service:
            self._service.remember(project.files | project.replaced, is_guessed=is_guessed)

    def _conclude(self) -> None:
        conclude(self._folder, self._project)
        self._project.files, self._project.replaced, self._project.report = {}, {}, []
