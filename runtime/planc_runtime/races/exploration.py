"""Execution of an `explore together`: the run in order, the trials, and their results."""

from asyncio import CancelledError
from math import inf

from planc_runtime.databases.contents import DatabaseError
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.stack_pool import StackPool
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.stopwatch import following_phases, spending, spends
from planc_runtime.errors import StepFailed
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.statements.overlaps import ExploreTogether
from planc_runtime.races.conclusion import TEXT, Conclusion
from planc_runtime.races.earlier_watches import EarlierWatches
from planc_runtime.races.further_stacks import FirstStack, serve
from planc_runtime.races.job_finder import NeedsCloserLook
from planc_runtime.races.missed_jobs import MissedJobs
from planc_runtime.races.progress import Progress
from planc_runtime.races.runs import Runner
from planc_runtime.races.search import Search
from planc_runtime.races.worker_start import WorkerStart
from planc_runtime.results.progress_messages import Phase


async def explore(
    config: ScenarioConfig, recorder: Recorder, block: ExploreTogether, search: Search
) -> None:
    progress = Progress(config, is_quiet=recorder.quiet)
    progress.show("sending the calls in order")
    search.on_trial = progress.show_trial
    try:
        with following_phases(progress.note_phase):
            await _explore(config, recorder, block, search, progress)
    except NeedsCloserLook:
        recorder.notes.needs_closer_look = True
        raise


async def _explore(
    config: ScenarioConfig,
    recorder: Recorder,
    block: ExploreTogether,
    search: Search,
    progress: Progress,
) -> None:
    session, now = search.runner.session, search.runner.observer.now
    limits = (config.options.overlap_seconds, inf if search.selection else block.seconds)
    seconds = next((each for each in limits if each is not None), None)
    workers = WorkerStart(search.services.topology, search.runner.observer)
    missed_jobs = MissedJobs(session.job_finder, session.send_again)
    conclusion = Conclusion(config, recorder, block, search, workers, missed_jobs)
    search.on_alarm = conclusion.announce_findings
    # A check that is marked as a known bug may fail without failing the scenario.
    is_failure_final = recorder.counts_failures and not config.declaration.known_bugs
    search.stops_at_failure = config.options.stops_at_first_failure and is_failure_final
    session.job_finder.is_sought = seconds != 0
    # Only a scenario's first block is divided, because a further stack cannot wait for the next.
    pool = None if recorder.notes.explorations else config.options.stack_pool
    watches = EarlierWatches(config, recorder, search, pool)
    if config.options.stack > 1:
        await _explore_on_further_stack(conclusion, watches, pool)
        return
    first_stack, began = FirstStack(search, conclusion, pool), now()

    def note_slow_work() -> None:
        watches.note_slow_work()
        first_stack.discard_early_trials()

    session.job_finder.on_slow_work = note_slow_work
    try:
        if seconds is None:
            await first_stack.invite()
        await _await_workers(search, workers)
        began = now()
        watches.apply()
        await session.run()
        if conclusion.record_broken_calls() and not block.is_whole_session:
            return
        # An invariant may need the result of any call.
        is_usable = not (session.refused and block.invariants)
        if is_usable:
            await _check_run_in_order(search.runner)
        await watches.complete()
        if is_usable and seconds is None:
            await first_stack.run()
        elif is_usable and seconds:
            await search.run_for(began + session.job_finder.seconds, seconds)
        progress.show("the checks after the last trial")
        await workers.review(session.entries.values())
        if is_usable and seconds != 0 and not (search.is_stopped or search.has_new_finding()):
            await _find_missed_jobs(search, workers, missed_jobs)
        await session.finish()
    except NeedsCloserLook:
        watches.note_slow_work()
        first_stack.close(is_final=False)
        raise
    except DatabaseError, StepFailed, CancelledError:
        conclusion.record_findings()
        raise
    else:
        if search.is_stopped:
            conclusion.record_stop()
        else:
            conclusion.record(is_dry=seconds == 0)
    finally:
        first_stack.close()
        recorder.notes.explorations.append((began, now()))


async def _explore_on_further_stack(
    conclusion: Conclusion, watches: EarlierWatches, pool: StackPool | None
) -> None:
    search, recorder = conclusion.search, conclusion.recorder
    await _await_workers(search, conclusion.workers)
    began = search.runner.observer.now()
    watches.apply()
    await search.runner.session.run()
    if pool is not None:
        await _check_run_in_order(search.runner)
        await watches.complete()
        number, is_brief = conclusion.config.options.stack, watches.has_watched_briefly
        await serve(search, conclusion, pool, number, has_watched_briefly=is_brief)
    await search.runner.session.finish()
    verdict = Verdict(Result.PASSED, "the first stack has the results")
    recorder.record_expectation(search.block.location, TEXT, verdict)
    recorder.notes.explorations.append((began, search.runner.observer.now()))


async def _await_workers(search: Search, workers: WorkerStart) -> None:
    session, services = search.runner.session, search.services
    if session.job_finder.is_sought and services.workers:
        with spending(Phase.WORKERS):
            await workers.wait(services.workers, session.quiet)
        services.find_listeners()


@spends(Phase.WATCH)
async def _find_missed_jobs(search: Search, workers: WorkerStart, missed_jobs: MissedJobs) -> None:
    session = search.runner.session
    entries = session.entries.values()
    if not (uncalled := search.services.uncalled_by(entry.call for entry in entries)):
        return
    # A call that leaves all of its work to a missed job has been taken for a read.
    idle = [entry for entry in session.reads if entry.call.may_write or entry.is_link]
    writes = session.writes + idle
    if search.selection:
        writes = [entry for entry in writes if entry.call.name in search.selection]
    writes = [entry for entry in writes if entry not in search.tally.unrepeatable]
    if in_doubt := set[str]().union(*missed_jobs.in_doubt(writes, uncalled).values()):
        nodes = {name for name in uncalled if search.services.cluster_of(name) in in_doubt}
        await workers.wait_again(nodes, entries)
        await missed_jobs.find(writes, uncalled)


async def _check_run_in_order(runner: Runner) -> None:
    if runner.session.stages:
        await runner.session.finish()
    violations = await runner.invariants.violations(runner.session.last_stage(), ())
    runner.invariants.note_in_series(violations, "the calls in order")
