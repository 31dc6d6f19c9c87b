"""The watches for jobs and timers that a run can spare, because another run has made them.

A further stack takes those of the first stack, and a replay those of the last run. Neither follows
the calls that had no job there. A replay follows its selected calls all the same, because a fix may
move their work into a job. A further stack does not wait for that result, unless the first stack or
the last run has seen slow work.
"""

import hashlib
from pathlib import Path

from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.stack_pool import StackPool
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.plan.statements.overlaps import ExploreTogether
from planc_runtime.races.stack.services import Services
from planc_runtime.races.study.job_finder import NeedsCloserLook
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
        self._has_slow_work = False
        self.has_watched_briefly = False

    def apply(self) -> None:
        """Call this before the run in order."""
        finder, selection = self._session.job_finder, self._config.options.calls
        if selection:
            finder.unfollowed = set(self._of_last_run.prompt_calls()) - set(selection)
            finder.earlier_watch = self._of_last_run.idle_watch
        elif self._of_first_stack and not self._is_first_stack:
            finder.earlier_watch = self._of_first_stack.idle_watch
            finder.prompt_on_first_stack = self._of_first_stack.prompt_calls
            finder.may_watch_briefly = self._watches_briefly
        kept = (each.read() for each in (self._of_first_stack, self._of_last_run) if each)
        watched = next(filter(None, kept), Watched(needs_closer_look=False))
        finder.may_hurry = self._may_hurry() and not watched.needs_closer_look

    async def complete(self) -> None:
        """Watch for the jobs of the writes that were not followed. Raises NeedsCloserLook."""
        finder, watch = self._session.job_finder, LateWorkWatch(self._session)
        if finder.hurried and self._runner.invariants.tally.in_series:
            raise NeedsCloserLook  # The invariant may need a job that has not run yet.
        if (first := self._of_first_stack) and not self._is_first_stack:
            await watch.run(lambda: first.has_seen_nothing() or self._watches_briefly())
        else:
            await watch.run()
        if finder.is_sought and self._is_first_stack:
            needs_closer_look = finder.needs_closer_look or self._config.follows_each_write
            prompt = self._prompt_calls()
            for each in filter(None, (self._of_first_stack, self._of_last_run)):
                each.write(
                    Watched(needs_closer_look, finder.idle_watch, prompt, self._has_slow_work)
                )

    def note_slow_work(self) -> None:
        """Tell the further stacks at once that they must watch for as long as the first."""
        if self._of_first_stack and not self._has_slow_work:
            self._of_first_stack.write(Watched(needs_closer_look=True, has_slow_work=True))
        self._has_slow_work = True

    def _watches_briefly(self) -> bool:
        """Decide on one watch of a further stack. The first stack checks the result."""
        kept = filter(None, (self._of_first_stack, self._of_last_run))
        needs_time = self._config.follows_each_write or self._block.jobs
        is_brief = not (needs_time or any(each.has_slow_work() for each in kept))
        self.has_watched_briefly |= is_brief
        return is_brief

    def _may_hurry(self) -> bool:
        """Return whether jobs are unlikely, and the scenario can begin again if there are any."""
        session, recorder, observer = self._session, self._recorder, self._runner.observer
        expects_jobs = self._config.follows_each_write or session.ledger.workers or self._block.jobs
        is_own = observer.databases.is_disposable and not any(
            each.external for each in self._services.topology.nodes()
        )
        has_results = recorder.has_failed or recorder.notes.explorations
        sees_sql = observer.watch is not None and bool(observer.databases.servers)
        return is_own and session.may_restore and sees_sql and not (expects_jobs or has_results)

    def _prompt_calls(self) -> list[str]:
        session = self._session
        entries = session.entries.values()
        slow = {each.call.name for each in entries if each.late.places or each.late.declared}
        prompt = {each.call.name for each in entries} - slow - set(session.skipped)
        # A job that follows no write reliably may belong to any call.
        return [] if session.job_finder.unclaimed else sorted(prompt)
