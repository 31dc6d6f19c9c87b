"""Interpreter that executes the statements of a scenario's body.

See `plan.scenario.Scenario`.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from typing import Any

from planc_runtime.engine.calls.executor import CallExecutor
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.cluster_launcher import ClusterLauncher
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state_machine_explorer import StateMachineExplorer
from planc_runtime.engine.statements.clean_up import CleanUp
from planc_runtime.engine.statements.control_flow import ControlFlow
from planc_runtime.engine.statements.first_start import faults_at_first_start
from planc_runtime.engine.statements.run_block import Block, BlockRunner
from planc_runtime.engine.statements.search_loop_factory import Searches
from planc_runtime.engine.statements.step_runner import StepRunner
from planc_runtime.engine.stopwatch import spending
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.faults.injector import InjectorFactory
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.declarations import declaration_builders
from planc_runtime.plan.declarations.entities import (
    Client,
    Cluster,
    Nodes,
    Schedule,
    StateMachine,
    Suite,
    Workload,
)
from planc_runtime.plan.declarations.requests import NOTHING
from planc_runtime.plan.expressions.expr import Expr, NamedValue, describe
from planc_runtime.plan.location import SourceLocation, caller_location, marked
from planc_runtime.plan.statements.actions import Action, Pick, Step, Weighted
from planc_runtime.plan.statements.variables import Variable
from planc_runtime.plan.values.nodeset import FilteredOut
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_runtime.results.progress_messages import Phase
from planc_vocabulary import limits
from planc_vocabulary.scenario_facts import Feature
lazy from planc_runtime.engine.statements.titled_parts import running_part
lazy from planc_runtime.plan.statements.overlaps import BlockEntry, ExploreTogether
lazy from planc_runtime.plan.statements.rules import repetitions

NODES_START = "the nodes start after the fault"


class Interpreter:
    """The `Scenario` that a running body receives."""

    def __init__(
        self,
        config: ScenarioConfig,
        context: EvalContext,
        recorder: Recorder,
        controls: ControlHooks,
        executor: CallExecutor,
        explorer: StateMachineExplorer,
        steps: StepRunner,
        injectors: InjectorFactory,
        launcher: ClusterLauncher,
        blocks: BlockRunner,
        searches: Searches,
        flow: ControlFlow,
        clean_up: CleanUp,
        overlaps: Callable[[ExploreTogether, Sequence[tuple[Expr, Any]]], Awaitable[None]],
    ) -> None:
        self._config = config
        self._context = context
        self._recorder = recorder
        self._controls = controls
        self._executor = executor
        self._explorer = explorer
        self._steps = steps
        self._injectors = injectors
        self._launcher = launcher
        self._blocks = blocks
        self._searches = searches
        self._flow = flow
        self._overlaps = overlaps
        self.clean_up = clean_up
        self._definitions: list[tuple[Expr, Any]] = []
        """The results of calls and `let`s with their sources, which can make fresh records."""
        self._injector = self._injectors()
        self._has_run_first_statement = False

    async def launch(self, parameters: Mapping[str, Any]) -> None:
        """Start the scenario's clusters, under the faults that it arms for their first start."""
        declaration = self._config.declaration
        faults = await faults_at_first_start(declaration, parameters)

        async def arm() -> None:
            for fault in faults:
                await self._injector.perform(fault)

        try:
            await self._launcher.launch(declaration.clusters, arm if faults else None)
        except CannotRun as error:
            if not any(each.has_fired for each in self._injector.armed):
                raise
            verdict = Verdict(
                Result.FAILED, error.message, evidence=[error.help] if error.help else []
            )
            self._recorder.record_expectation(None, NODES_START, verdict, Concern.LIVENESS)
            raise StepFailed(error.message) from None
        await self._injector.finish_armed()
        self._has_run_first_statement = bool(faults)

    async def end_body(self) -> None:
        """Complete what the last statement has left open."""
        await self._steps.end_body()

    async def settle(self) -> None:
        """Examine the claims that have waited for the checks next to them."""
        await self._steps.claims.settle()

    async def explain_failed_step(self) -> None:
        """Look for the violation behind a step that has ended the body."""

    def finish_body(self, *, completed: bool) -> None:
        self._steps.finish(completed=completed)

    async def check_invariants(self) -> None:
        """Evaluate the `always` and `never` statements one last time and record their verdicts."""
        for monitor, task in self._flow.invariants:
            await monitor.finish()
            task.cancel()
            monitor.record_verdict()
        await asyncio.gather(*(task for _, task in self._flow.invariants), return_exceptions=True)
        self._flow.invariants.clear()

    async def close(self) -> None:
        self._steps.late_effects.close()
        for _, task in self._flow.invariants:
            task.cancel()
        await self._executor.close()

    # --- blocks --------------------------------------------------------------------------------

    def run(
        self,
        *workloads: Workload | Suite,
        seconds: Any = None,
        rate: Any = None,
        until: Any = None,
        xfail: str = "",
    ) -> AbstractAsyncContextManager[Block]:
        self._recorder.note_line(caller_location())
        return self._blocks.block(workloads, seconds, rate, until, marked(caller_location(), xfail))

    def over(self, seconds: Any) -> AbstractAsyncContextManager[Block]:
        self._recorder.note_line(caller_location())
        return self._blocks.block((), seconds, None)

    def part(self, title: str) -> AbstractAsyncContextManager[None]:
        return running_part(self._recorder, self._blocks.phases, title, caller_location())

    def after_scenario(self, action: Action, *, needs: Sequence[Variable] = ()) -> None:
        self.clean_up.add(action, needs, caller_location())

    def keep(self, variable: Variable, value: Expr) -> None:
        variable.store(value)

    async def do(self, action: Action) -> None:
        if self._has_run_first_statement:
            self._has_run_first_statement = False
            return
        await self.settle()
        self._recorder.emit_step(action.location or caller_location(), action.describe())
        await self._injector.perform(action)

    # --- steps ---------------------------------------------------------------------------------

    async def call(
        self,
        client: Client,
        op: str,
        *args: Any,
        on: Any = None,
        origin: Any = None,
        may_fail: bool = False,
        **clauses: Any,
    ) -> Expr:
        location = caller_location()
        step = Step("call", (client, op, *args), {"on": on, "origin": origin, **clauses}, location)
        await self._steps.claims.settle_before(step)
        self._emit_request(location, f"call {client.name}.{op}")
        must = self._config.declaration.must_succeed(may_fail)
        return self._defined(await self._steps.request(step, must=must), step)

    def _emit_request(self, location: SourceLocation, text: str) -> None:
        self._recorder.emit_look(location, text, is_routine=self._context.is_routine(location))

    def _defined(self, result: Expr, source: Any) -> Expr:
        if Feature.OVERLAPS in self._config.declaration.facts.features:
            self._definitions.append((result, source))
        return result

    async def http(
        self,
        method: Any,
        url: Any,
        *,
        headers: Mapping[str, Any] | None = None,
        json: Any = NOTHING,
        body: Any = None,
        timeout: Any = None,  # noqa: ASYNC109
        origin: Any = None,
        may_fail: bool = False,
    ) -> Expr:
        location = caller_location()
        self._emit_request(location, f"http {describe(method)} {describe(url)}")
        options = {"headers": headers, "json": json, "body": body, "timeout": timeout}
        step = Step("http", (method, url), {**options, "origin": origin}, location)
        return await self._steps.request(step, must=self._config.declaration.must_succeed(may_fail))

    async def exec(
        self, text: Any, on: Any = None, *, may_fail: bool = False, **clauses: Any
    ) -> Expr:
        location = caller_location()
        self._recorder.emit_look(location, f"exec {describe(text)}")
        return await self._steps.request(
            Step("exec", (text,), {"on": on, **clauses}, location),
            must=self._config.declaration.must_succeed(may_fail),
        )

    async def python(self, ref: str, *args: Any) -> Expr:
        location = caller_location()
        self._recorder.emit_look(location, f"python {ref}")
        return NamedValue(await self._steps.python(ref, args), None, location)

    async def cluster(self, name: str, *members: Nodes, **settings: Any) -> Cluster:
        declared = declaration_builders.cluster(name, *members, **settings)
        await self.settle()
        with self._recorder.in_phase(Phase.START, caller_location()), spending(Phase.START):
            await self._launcher.launch([declared])
        return declared

    async def wait(self, seconds: Any) -> None:
        with self._recorder.in_phase(Phase.WAIT, caller_location()):
            await self.settle()
            async with self._steps.resting():
                await self._steps.wait(seconds)

    def mark(self, name: Any) -> None:
        self._steps.mark(name)

    async def wait_until(self, condition: Any, within: Any) -> None:
        self._recorder.emit_look(caller_location(), f"wait until {describe(condition)}")
        with self._recorder.in_phase(Phase.WAIT, caller_location()):
            await self.settle()
            async with self._steps.resting():
                await self._steps.wait_until(condition, within)

    def let(self, name: str, value: Any) -> Expr:
        """Bind a name to the current value: `let old = leader(store)` keeps referring to that
        node.
        """
        return self._defined(self._flow.values.let(name, value, caller_location()), value)

    def require_parts(self, names: str, value: Any) -> None:
        self._flow.values.require_parts(names, value)

    async def fetch(self, name: str, value: Any) -> Expr:
        return self._defined(await self._flow.values.fetch(name, value, caller_location()), value)

    async def refresh(self, value: Any) -> None:
        await self._steps.starting.wait_for(value)
        await self._context.refresh(value)

    async def steps(self, body: Callable[..., Awaitable[None]], *arguments: Any) -> None:
        await body(self, *await self._flow.values.arguments(arguments, caller_location()))

    async def pick(self, count: Any, *weights: Any) -> Sequence[int]:
        return await self._injector.pick(Pick(count, tuple(Weighted(each, ()) for each in weights)))

    def repeat_until(self, condition: Any, within: Any) -> AsyncIterator[int]:
        return self._flow.rounds_until(condition, within, caller_location())

    def within(self, seconds: Any) -> AbstractAsyncContextManager[None]:
        return self._flow.within(seconds, caller_location(), is_alone=True)

    async def each(self, values: Any, *, only_checks: bool = False) -> Sequence[Expr]:
        location = caller_location()
        items, text = await self._flow.values.items(values, location), self._loop_text(location)
        if only_checks and isinstance(items, FilteredOut):
            self._recorder.pending.at_least_once(location, text, reason="")
            verdict = Verdict(Result.PASSED, "a filter has left no item to check", text)
            self._recorder.record_expectation(location, text, verdict)
        else:
            self._recorder.pending.loop(location, text, len(items))
        return [NamedValue(each) for each in items]

    def find_largest(self, name: str, values: Any, unit: str = "") -> AsyncIterator[Expr]:
        return self._searches.find_largest(caller_location(), name, values, unit)

    def generated(
        self,
        name: str,
        count: Any,
        *,
        like: Any = None,
        unlike: Any = None,
        python: str | None = None,
    ) -> AsyncIterator[AbstractAsyncContextManager[Expr]]:
        return self._searches.generated(caller_location(), name, count, like, unlike, python)

    async def when(self, condition: Any) -> bool:
        return await self._flow.when(condition)

    def times(self, n: Any) -> Iterator[int]:
        location, count = caller_location(), repetitions(n, self._context.scope())
        self._recorder.pending.loop(location, self._loop_text(location), count)
        return self._steps.rounds(count)

    def _loop_text(self, location: SourceLocation) -> str:
        return self._config.line(location).text.partition(" {")[0]

    # --- expectations --------------------------------------------------------------------------

    async def eventually(self, condition: Any, within: Any, *, xfail: str = "") -> None:
        with self._recorder.in_phase(Phase.CHECK, caller_location()):
            await self._steps.claims.settle_before_check(condition)
            async with self._steps.resting():
                await self._steps.eventually(marked(caller_location(), xfail), condition, within)

    async def stays(self, condition: Any, seconds: Any, *, xfail: str = "") -> None:
        with self._recorder.in_phase(Phase.CHECK, caller_location()):
            await self._steps.claims.settle_before_check(condition)
            async with self._steps.resting():
                await self._steps.stays(marked(caller_location(), xfail), condition, seconds)

    def always(self, condition: Any, *, xfail: str = "") -> Awaitable[None]:
        return self._flow.watch(condition, True, marked(caller_location(), xfail))

    def never(self, condition: Any, *, xfail: str = "") -> Awaitable[None]:
        return self._flow.watch(condition, False, marked(caller_location(), xfail))

    async def abort_when(self, condition: Any) -> None:
        await self._flow.abort_when(condition, caller_location())

    async def expect(
        self, expectation: Any, window: Window | None = None, *, xfail: str = ""
    ) -> None:
        location = marked(caller_location(), xfail)
        is_routine = self._context.is_routine(location)
        with self._recorder.in_phase(Phase.CHECK, location, is_routine=is_routine):
            await self._steps.expect(location, expectation, window, may_postpone=True)

    async def explore(self, machine: StateMachine, steps: Any, *, xfail: str = "") -> None:
        location = marked(caller_location(), xfail)
        count = int(check_limit(limits.REPEATS, number(steps, self._context.scope())))
        await self.settle()
        self._steps.claims.close()
        await self._steps.starting.wait_for_all()
        with self._controls.exploration(location):
            found = await self._explorer.explore(machine, count)
        self._recorder.record_expectation(
            location, f"explore {machine.name} for {count} steps", found.verdict()
        )

    async def explore_together(self, *entries: BlockEntry, seconds: float | None = None) -> None:
        block = ExploreTogether.of(entries, seconds, caller_location())
        await self.settle()
        self._steps.claims.close()
        await self._steps.starting.wait_for_all()
        with self._recorder.in_phase(Phase.TRIALS, block.location):
            await self._overlaps(block, self._definitions)

    async def play(
        self,
        schedule: Schedule,
        client: Client,
        at: Any = None,
        showing: Any = None,
        *,
        xfail: str = "",
    ) -> None:
        location = marked(caller_location(), xfail)
        text = f"play {schedule.name} over {client.name}"
        self._recorder.emit_step(location, text)
        await self.settle()
        self._steps.claims.close()
        await self._steps.starting.wait_for_all()
        verdict = await self._executor.play(schedule, client, at, showing)
        self._recorder.record_expectation(location, text, verdict)
