"""Execution of an `explore together`: the run in order, the trials, and their results."""

from __future__ import annotations

from planc_runtime.clients.exchange_text import error_text, exchange_of
from planc_runtime.databases.contents import DatabaseError
from planc_runtime.engine.overlaps.conclusion import TEXT, Conclusion
from planc_runtime.engine.overlaps.runs import Runner
from planc_runtime.engine.overlaps.search import Search
from planc_runtime.engine.overlaps.session import NeverWorks
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.errors import StepFailed
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.plan.overlaps import ExploreTogether
from planc_vocabulary.result_kinds import ResultKind


async def explore(
    config: ScenarioConfig, recorder: Recorder, block: ExploreTogether, search: Search
) -> None:
    session, now = search.runner.session, search.runner.observer.now
    limits = (config.options.overlap_seconds, block.seconds)
    began, seconds = now(), next((each for each in limits if each is not None), None)
    conclusion = Conclusion(config, recorder, block, search)
    search.on_alarm = conclusion.announce_findings
    try:
        await session.run()
        await _check_run_in_order(search.runner)
        if seconds != 0:
            await search.run(began, seconds)
        await session.finish()
    except NeverWorks as failure:
        for entry in failure.entries:
            error = error_text(entry.reply.last_step or entry.reply) or entry.reply.error
            measured = f"{entry.call.name} does not work even without an overlap: {error}"
            examples = [exchange_of(entry.reply)]
            verdict = Verdict(Result.FAILED, measured, kind=ResultKind.STEP, examples=examples)
            recorder.record_expectation(entry.location, TEXT, verdict, Concern.STEP)
    except (DatabaseError, StepFailed):
        conclusion.record_findings()
        raise
    else:
        conclusion.record(is_dry=seconds == 0)
    finally:
        recorder.notes.explorations.append((began, now()))


async def _check_run_in_order(runner: Runner) -> None:
    if runner.session.stages:
        await runner.session.finish()
    violations = await runner.invariants.violations(runner.session.last_stage(), ())
    runner.invariants.note_in_series(violations, "the calls in order")
