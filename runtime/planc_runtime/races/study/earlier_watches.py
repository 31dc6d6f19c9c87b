"""The watches for jobs and timers that a run can spare, because another run has made them.

A further stack ends its watch once the first stack has ended its own. A replay does not follow the
calls that had no job in the last run. It follows its selected calls all the same, because a fix may
move their work into a job.
"""

import hashlib
from pathlib import Path

from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.stack_pool import StackPool
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.plan.statements.overlaps import ExploreTogether
from planc_runtime.races.stack.services import Services
from planc_runtime.races.study.kept_watch import KeptWatch, Watched
from planc_runtime.races.study.late_work import LateWorkWatch
from planc_runtime.races.study.serial_runs import Runner


class EarlierWatches:
    def __init__(
        self,
        config: ScenarioConfig,
        recorder: Recorder,
        block: ExploreTogether,
        runner: Runner,
        services: Services,
        pool: StackPool | None,
    ) -> None:
        self._config, self._recorder, self._block = config, recorder, block
        self._runner, self._session, self._services = runner, runner.session, services
        place = config.declaration.plan.source, config.folder.name, len(recorder.notes.explorations)
        name = hashlib.sha256(ascii(place).encode()).hexdigest()[:16]
        self._of_last_run = KeptWatch(Path(config.root, ".planc", "watches", name))
        self._of_first_stack = KeptWatch(pool.folder / "watch") if pool else None
        self._is_first_stack = config.options.stack <= 1

    def apply(self) -> None:
        """Call this before the run in order."""
        finder, selection = self._session.job_finder, self._config.options.calls
        if selection:
            finder.unfollowed = set(self._of_last_run.prompt_calls()) - set(selection)
            finder.earlier_watch = self._of_last_run.idle_watch
        elif self._of_first_stack and not self._is_first_stack:
            finder.earlier_watch = self._of_first_stack.idle_watch
        kept = (each.read() for each in (self._of_first_stack, self._of_last_run) if each)
        watched = next(filter(None, kept), Watched(needs_closer_look=False))
        is_thorough = self._config.follows_each_write or self._config.options.overlap_seconds
        finder.is_brief = self._may_begin_again() and not (is_thorough or watched.has_slow_work)
        expects_jobs = self._expects_jobs() or watched.needs_closer_look
        finder.may_hurry = finder.is_brief and not expects_jobs
        if self._of_first_stack and not self._is_first_stack:
            finder.is_vouched_for = self._of_first_stack.has_no_slow_work

    async def complete(self) -> None:
        """Watch for the jobs of the writes that were not followed. Raises NeedsCloserLook."""
        finder = self._session.job_finder
        if self._runner.invariants.tally.in_series:
            finder.await_slow_jobs()  # The invariant may need a job that has not run yet.
        await LateWorkWatch(self._session).run()
        if finder.is_sought and self._is_first_stack:
            needs_closer_look = finder.needs_closer_look or self._config.follows_each_write
            # Whatever has made this run begin again would do the same to the next one.
            has_begun_again = self._config.follows_each_write and self._expects_jobs()
            is_slow = finder.has_slow_work or has_begun_again
            watched = Watched(needs_closer_look, finder.idle_watch, self._prompt_calls(), is_slow)
            for each in filter(None, (self._of_first_stack, self._of_last_run)):
                each.write(watched)

    def note_slow_work(self) -> None:
        """Have the further stacks that start from now on watch for as long as the first."""
        if self._of_first_stack:
            self._of_first_stack.write(Watched(needs_closer_look=True, has_slow_work=True))

    def _may_begin_again(self) -> bool:
        recorder, databases = self._recorder, self._runner.observer.databases
        has_external = any(each.external for each in self._services.topology.nodes())
        is_own = databases.is_disposable and not has_external
        has_results = recorder.has_failed or recorder.notes.explorations
        return is_own and self._session.may_restore and not has_results

    def _expects_jobs(self) -> bool:
        """Return True also if nothing would show a job at once."""
        is_blind = self._runner.observer.watch is None
        return bool(self._session.ledger.workers or self._block.jobs or is_blind)

    def _prompt_calls(self) -> list[str]:
        session = self._session
        entries = session.entries.values()
        slow = {each.call.name for each in entries if each.late.places or each.late.declared}
        prompt = {each.call.name for each in entries} - slow - set(session.skipped)
        # A job that follows no write reliably may belong to any call.
        return [] if session.job_finder.unclaimed else sorted(prompt)
