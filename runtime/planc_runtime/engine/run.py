"""Entry point of the engine, which runs one scenario on a backend and writes its summary."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Any

from planc_runtime.engine.monitor.merged_log import write_merged_log
from planc_runtime.engine.monitor.message_log import write_messages
from planc_runtime.engine.nodes import certificates
from planc_runtime.engine.nodes.templates import number
from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.scenario_folder import (
    alias_of,
    copy_plan,
    exposing_files_folder,
    remove_data,
    reset_folder,
    scenario_folder,
    writing,
)
from planc_runtime.engine.sim_coverage import measure_coverage
from planc_runtime.engine.stage import Stage
from planc_runtime.engine.startup.backend_registry import find_backend
from planc_runtime.engine.startup.mock_server import MockServer
from planc_runtime.engine.state.event_log import EventLog
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.verdicts import outcome
from planc_runtime.engine.verdicts.failure_message import ScenarioFailed
from planc_runtime.errors import CannotRun, Inconclusive, NotSupported
from planc_runtime.faults.capabilities import fault_kinds_in, require
from planc_runtime.interfaces.backend import (
    CanExec,
    MeasuresCpuWait,
    RecordsMessages,
    Settings,
    World,
)
from planc_runtime.plan.scenario import ScenarioDeclaration, bound
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_vocabulary.simulator_versions import CURRENT

TIMEOUT = 600.0
"""The default timeout of a scenario, in seconds on the controller's clock."""


def run_scenario(
    declaration: ScenarioDeclaration,
    parameters: Mapping[str, Any],
    options: Options,
    test: Test,
) -> tuple[ScenarioSummary, Path]:
    """Run one scenario, and return its summary and its output folder.

    Raises only errors that are not a verdict: KeyboardInterrupt and bugs in planc.
    """
    summary = outcome.initial_summary(declaration, parameters, options, test)
    folder = scenario_folder(declaration.plan.key, test, options)
    alias = alias_of(folder, options)
    reset_folder(folder)
    with writing(folder):
        summary.write(folder)
        copy_plan(declaration.plan, folder)
    began = time.perf_counter()
    try:
        check_backend_allowed(declaration, options.backend)
        backend = find_backend(options.backend)
        spoken_of = frozenset(fault_kinds_in(declaration.body))
        simulator = summary.simulator or CURRENT
        settings = Settings(summary.seed, folder, options.coverage, spoken_of, alias, simulator)
        carry = partial(run_in_world, declaration, parameters, options, summary, folder)
        with measure_coverage(declaration, options, folder), exposing_files_folder(folder):
            backend.execute(settings, carry)
    except BaseException as trouble:
        outcome.record_error(summary, trouble, declaration)
        if not outcome.is_scenario_error(trouble):
            raise
    finally:
        summary.wall = time.perf_counter() - began
        with writing(folder):
            summary.write(folder)
        certificates.remove_keys(folder)
        if summary.verdict is ScenarioVerdict.PASSED:
            remove_data(folder, alias)
    return summary, folder


async def run_in_world(
    declaration: ScenarioDeclaration,
    parameters: Mapping[str, Any],
    options: Options,
    summary: ScenarioSummary,
    folder: Path,
    world: World,
) -> None:
    """Run a scenario inside the world that its backend has created."""
    events = EventLog(folder / "events.jsonl", world.now)
    stage = Stage(declaration, options, summary.seed, folder, summary, world, events)
    script = Interpreter(stage)
    if options.progress is not None:
        events.listener = options.progress
    try:
        await set_up(stage)
        await drive(stage, script, parameters)
    except BaseException as trouble:
        outcome.record_error(summary, trouble, declaration)
        if summary.verdict is ScenarioVerdict.FAILED:
            stage.look_at(trouble)
        if not outcome.is_scenario_error(trouble):
            raise
    finally:
        try:
            await heal(stage)
            await check(stage, script)
        finally:
            store(stage)
            await tear_down(stage, script)
            events.close()


async def set_up(stage: Stage) -> None:
    """Start the mocks, then all clusters. Nothing starts if the backend lacks a required fault."""
    stage.tell("scenario", phase="setup", title=stage.summary.title, seed=stage.seed)
    for kind in fault_kinds_in(stage.declaration.body):
        require(kind, stage.world)
    check_plant(stage)
    for mock in stage.declaration.mocks:
        stage.mocks[mock.name] = MockServer(mock, stage)
        await stage.mocks[mock.name].open()
    await stage.bring_up_all(stage.declaration.clusters)
    stage.gauges.begin()
    if isinstance(stage.world, CanExec | MeasuresCpuWait):
        # Where time is real; in a simulation it stands still while planc is at work.
        stage.strain.begin(stage.world)


async def drive(stage: Stage, script: Interpreter, parameters: Mapping[str, Any]) -> None:
    """Execute the scenario body, and cancel it when its timeout expires."""
    stage.tell("scenario", phase="drive")
    declaration = stage.declaration
    limit = declaration.timeout
    # Without nodes there is no default timeout, because a simulation detects a deadlock by itself.
    default = TIMEOUT if stage.patients() else None
    seconds = default if limit is None else number(limit, stage.scope())
    seconds = None if seconds is None else seconds * stage.options.stretch
    began = stage.world.now()
    try:
        async with asyncio.timeout(seconds) as time_limit:
            stage.time_limit.timeout = time_limit
            await declaration.body(script, **bound(declaration, parameters))
    except TimeoutError as late:
        if not time_limit.expired():
            raise
        told, excuse = f"the scenario did not end within {seconds:g} s", stage.strain.excuse(began)
        over = (
            Inconclusive(f"inconclusive: {told}, {excuse}") if excuse else outcome.OutOfTime(told)
        )
        raise over.with_traceback(late.__traceback__) from late
    finally:
        stage.time_limit.timeout = None


async def heal(stage: Stage) -> None:
    """Heal all faults that are still active."""
    stage.tell("scenario", phase="heal")
    await stage.ledger.heal_all()


async def check(stage: Stage, script: Interpreter) -> None:
    """Check the remaining invariants and determine the verdict."""
    stage.tell("scenario", phase="check")
    await script.judge_monitors()
    outcome.conclude(stage)
    with writing(stage.folder):
        await stage.controls.finish()
    because = stage.summary.because
    stage.tell("scenario", phase="done", verdict=stage.summary.verdict.value, because=because)


def store(stage: Stage) -> None:
    """Write the history and the monitors' data. The event log is written continuously."""
    outcome.fill_in(stage)
    if stage.options.verdict_only:
        return
    path = stage.folder / "history.jsonl"
    with writing(path):
        stage.history.write_jsonl(path)
    stage.scraper.store()
    if isinstance(stage.world, RecordsMessages):
        write_messages(stage.folder, stage.world.messages())
    if stage.lines is not None:
        stage.lines.close()
        with writing(stage.folder):
            write_merged_log(stage.folder)


async def tear_down(stage: Stage, script: Interpreter) -> None:
    """Close what the engine opened. The backend stops the nodes and closes the world."""
    await script.close()
    await stage.gauges.close()
    await stage.strain.close()
    await stage.scraper.close()
    await stage.observer.close()
    stage.arrivals.close()
    for mock in stage.mocks.values():
        await mock.close()
    await stage.authors.close()


def check_backend_allowed(declaration: ScenarioDeclaration, backend: str) -> None:
    """Raise NotSupported for a backend that the plan excludes."""
    if declaration.only_on and backend not in declaration.only_on:
        raise outcome.Excluded(f"the plan runs it only on {', '.join(declaration.only_on)}")
    if backend in declaration.skip_on:
        reason = declaration.skip_on[backend]
        raise outcome.Excluded(
            f"the plan skips it on {backend}" + (f": {reason}" if reason else "")
        )


def check_plant(stage: Stage) -> None:
    """Raise CannotRun if no service of the scenario has the requested planted bug."""
    plant = stage.options.plant
    if stage.declaration.plan.version > 1:
        # The compiler has checked this, including clusters that the scenario starts itself.
        return
    services = {m.service for cluster in stage.declaration.clusters for m in cluster.members}
    own_clusters = "cluster" in stage.declaration.body.__code__.co_names
    if (
        plant
        and not own_clusters
        and not any(bug in each.plants for each in services for bug in stage.options.plants)
    ):
        known = sorted({name for service in services for name in service.plants})
        raise CannotRun(
            f"no service of this scenario has a planted bug {plant!r}",
            help=f"there are: {', '.join(known) or 'none'}",
        )


def run_alone(declaration: ScenarioDeclaration, parameters: Mapping[str, Any]) -> None:
    """Run a scenario that was called as a plain function. Raises ScenarioFailed."""
    summary, _ = run_scenario(declaration, parameters, Options(), Test(declaration.function))
    if summary.verdict is ScenarioVerdict.SKIPPED:
        raise NotSupported(summary.backend, summary.because)
    if summary.verdict is not ScenarioVerdict.PASSED:
        raise ScenarioFailed(summary)
