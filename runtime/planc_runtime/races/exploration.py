"""Execution of an `explore together`: the run in order, the trials, and their results."""

from asyncio import CancelledError
from dataclasses import replace
from functools import partial
from math import inf

from planc_runtime.databases.contents import DatabaseError
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.stopwatch import following_phases, spending, spends
from planc_runtime.errors import PlancError
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.statements.overlaps import ExploreTogether
from planc_runtime.races.block_results import BlockResults, block_facts
from planc_runtime.races.evidence.gatherer import Gatherer
from planc_runtime.races.evidence.reach import reach_of
from planc_runtime.races.explain.finding_text import suspicion_text
from planc_runtime.races.explain.results import TEXT
from planc_runtime.races.judge.alarms import has_new_finding
from planc_runtime.races.judge.conclusion import broken_calls
from planc_runtime.races.progress import Progress
from planc_runtime.races.record.entries import StackEnded
from planc_runtime.races.search.further_stacks import FirstStack, serve
from planc_runtime.races.search.search import Search
from planc_runtime.races.search.series import SearchContext
from planc_runtime.races.stack.trial_logs import TrialLogs
from planc_runtime.races.study.earlier_watches import EarlierWatches
from planc_runtime.races.study.job_finder import NeedsCloserLook
from planc_runtime.races.study.missed_jobs import MissedJobs
from planc_runtime.races.study.worker_start import WorkerStart
from planc_runtime.results.progress_messages import Phase


class Exploration:
    def __init__(
        self,
        config: ScenarioConfig,
        recorder: Recorder,
        block: ExploreTogether,
        context: SearchContext,
    ) -> None:
        self._config, self._recorder, self._block = config, recorder, block
        self._runner, self._services = context.runner, context.services
        self._session, self._now = context.runner.session, context.runner.observer.now
        limits = (config.options.overlap_seconds, inf if config.options.calls else block.seconds)
        self._seconds = next((each for each in limits if each is not None), None)
        """The time of the trials, or None for the fixed set."""
        self._session.job_finder.is_sought = self._seconds != 0
        facts = block_facts(config, recorder, block, context.incidents.all)
        facts = replace(facts, is_dry=self._seconds == 0)
        self._results = BlockResults(config, recorder, block, facts)
        logs = TrialLogs(context.services.topology, config.root)
        self._gatherer = Gatherer(context.runner, context.services, logs)
        self._search = search = Search(context, self._gatherer, facts)
        self._gatherer.on_report = lambda: self._results.announce_findings(search.alarms)
        announce = self._results.announce_suspicion
        self._gatherer.on_suspicion = lambda *suspicion: announce(suspicion_text(*suspicion))
        # A check that is marked as a known bug may fail without failing the scenario.
        is_failure_final = recorder.counts_failures and not config.declaration.known_bugs
        search.stops_at_failure = config.options.stops_at_first_failure and is_failure_final
        self._progress = Progress(config, is_quiet=recorder.quiet)
        search.on_trial = self._progress.show_trial
        self._workers = WorkerStart(context.services.topology, context.runner.observer)
        self._missed_jobs = MissedJobs(self._session.job_finder, self._session.send_again)
        # Only the first block is divided, because a further stack cannot wait for the next.
        self._pool = None if recorder.notes.explorations else config.options.stack_pool
        self._watches = EarlierWatches(
            config, recorder, block, context.runner, context.services, self._pool
        )
        self._began = self._now()

    async def run(self) -> None:
        self._progress.show("sending the calls in order")
        try:
            with following_phases(self._progress.note_phase):
                if self._config.options.stack > 1:
                    await self._on_further_stack()
                else:
                    await self._on_first_stack()
        except NeedsCloserLook:
            self._recorder.notes.needs_closer_look = True
            raise

    async def _on_first_stack(self) -> None:
        search, calls = self._search, sum(step.call is not None for step in self._block.steps)
        announce = self._results.announce_findings, self._results.announce_suspicion
        stacks = FirstStack(search, self._pool, calls, *announce)

        def record(*, is_complete: bool) -> None:
            search.journal.add(self._account(is_complete=is_complete))
            self._results.record(search.journal, stacks.further_stacks, self._session)

        try:
            is_complete = await self._run_trials(stacks)
        except NeedsCloserLook:
            self._watches.note_slow_work()
            stacks.close(is_final=False)
            raise
        except DatabaseError, PlancError, CancelledError:
            record(is_complete=False)
            raise
        else:
            record(is_complete=is_complete)
            if search.is_stopped:
                self._recorder.remark(
                    f"`{TEXT}` stopped at its first failure; without `-x`, it tries more"
                )
        finally:
            stacks.close()
            self._recorder.notes.explorations.append((self._began, self._now()))

    async def _run_trials(self, stacks: FirstStack) -> bool:
        """Return False if a failure has made the remaining trials pointless."""
        session, search, seconds = self._session, self._search, self._seconds
        if seconds is None:
            await stacks.invite()
        await self._run_in_order()
        broken = broken_calls(search.block, self._runner.known.unusable)
        self._results.announce_broken_calls(broken)
        if broken and not self._block.is_whole_session:
            return False
        # An invariant may need the result of any call.
        is_usable = not (session.refused and self._block.invariants)
        if is_usable:
            await self._check_run_in_order()
        await self._watches.complete()
        if is_usable and seconds is None:
            await stacks.run()
        elif is_usable and seconds:
            await search.run_for(self._began + session.job_finder.seconds, seconds)
        self._progress.show("the checks after the last trial")
        await self._workers.review(session.entries.values())
        has_failed = search.is_stopped or has_new_finding(stacks.alarms, self._block.known)
        if is_usable and seconds != 0 and not has_failed:
            await self._find_missed_jobs()
        await session.finish()
        return not search.is_stopped

    async def _on_further_stack(self) -> None:
        await self._run_in_order()
        if self._pool is not None:
            await self._check_run_in_order()
            await self._watches.complete()
            await serve(
                self._search,
                partial(self._account, is_complete=True),
                suspicion_text,
                self._pool,
                self._config.options.stack,
                may_begin_again=self._session.job_finder.is_brief,
            )
        await self._session.finish()
        verdict = Verdict(Result.PASSED, "the first stack has the results")
        self._recorder.record_expectation(self._block.location, TEXT, verdict)
        self._recorder.notes.explorations.append((self._began, self._now()))

    async def _run_in_order(self) -> None:
        session, services = self._session, self._services
        if session.job_finder.is_sought and services.workers:
            with spending(Phase.WORKERS):
                await self._workers.wait(services.workers, session.quiet)
            services.find_listeners()
        self._began = self._now()
        self._watches.apply()
        await session.run()
        self._gatherer.note_session()

    async def _check_run_in_order(self) -> None:
        session, invariants = self._session, self._runner.invariants
        if session.has_left_end:
            await session.finish()
        violations = await invariants.violations(session.last_stage(), ())
        invariants.note_in_series(violations, "the calls in order")

    @spends(Phase.WATCH)
    async def _find_missed_jobs(self) -> None:
        session, services, missed_jobs = self._session, self._services, self._missed_jobs
        entries = session.entries.values()
        in_time = missed_jobs.without_sign([*entries], session.last_stage().contents)
        uncalled = services.uncalled_by(entry.call for entry in entries)
        if not (
            uncalled := {each for each in uncalled if services.cluster_of(each) not in in_time}
        ):
            return
        # A call that leaves all of its work to a missed job has been taken for a read.
        idle = [entry for entry in session.reads if entry.call.may_write or entry.is_link]
        writes = session.writes + idle
        if selection := self._search.block.selection:
            writes = [entry for entry in writes if entry.call.name in selection]
        unrepeatable = self._search.context.omissions.unrepeatable
        writes = [entry for entry in writes if entry.position not in unrepeatable]
        if in_doubt := set[str]().union(*missed_jobs.in_doubt(writes, uncalled).values()):
            nodes = {name for name in uncalled if services.cluster_of(name) in in_doubt}
            await self._workers.wait_again(nodes, entries)
            await missed_jobs.find(writes, uncalled)

    def _account(self, *, is_complete: bool) -> StackEnded:
        runner, omissions = self._runner, self._search.context.omissions
        if not is_complete:
            return StackEnded(runner.invariants.tally)
        self._gatherer.note_session()
        reach = reach_of(runner, omissions, self._workers, self._missed_jobs)
        return StackEnded(runner.invariants.tally, reach)
