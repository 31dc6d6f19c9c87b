"""Interpreter for the statements of a scenario body. See `plan.scenario.Scenario`."""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from functools import partial
from typing import TYPE_CHECKING, Any

from planc_runtime.engine import conditions
from planc_runtime.engine.calls.executor import CallExecutor
from planc_runtime.engine.calls.fanout import on_each_node
from planc_runtime.engine.calls.outcomes import ending_of
from planc_runtime.engine.calls.unsent import why_unsent
from planc_runtime.engine.clients.absent_keys import is_not_found
from planc_runtime.engine.conditions import InvariantMonitor
from planc_runtime.engine.inputs.generator_client import generator_request
from planc_runtime.engine.nodes.templates import number, render_template
from planc_runtime.engine.state_machine_explorer import explore
from planc_runtime.engine.statements.find_largest import LargestSearch
from planc_runtime.engine.statements.generated_values import Trials
from planc_runtime.engine.statements.run_block import Block, block
from planc_runtime.engine.verdicts.evaluator import evaluate_expectation
from planc_runtime.engine.verdicts.expectation_kinds import compares_data, concern_of, is_invariant
from planc_runtime.engine.waits import not_in_time
from planc_runtime.errors import Inconclusive, StepFailed
from planc_runtime.history.verdict import Concern
from planc_runtime.history.windows import Window
from planc_runtime.plan import declarations
from planc_runtime.plan.actions import Action, Step
from planc_runtime.plan.call_conditions import UNSENT_HELP
from planc_runtime.plan.call_results import AbsentResult, DataResult, MultiNodeResult, UnsentResult
from planc_runtime.plan.entities import (
    Client,
    Cluster,
    Nodes,
    NormalLinks,
    Schedule,
    StateMachine,
    Workload,
)
from planc_runtime.plan.expr import CallResult, Expr, NamedValue, describe, evaluate, value_of
from planc_runtime.plan.limit_checks import check_limit
from planc_runtime.plan.location import SourceLocation, caller_location, result_is_assigned
from planc_runtime.plan.nodeset import NodeSet
from planc_runtime.plan.requests import NOTHING
from planc_runtime.plan.scope import Missing
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary import limits

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


class Interpreter:
    """The `Scenario` that a running body receives."""

    def __init__(self, stage: Stage) -> None:
        self._stage = stage
        self._steps = CallExecutor(stage)
        self._monitors: list[tuple[InvariantMonitor, asyncio.Task[None]]] = []
        self._performer = stage.performer()
        self._thresholds: list[ExpectationSummary] = []
        """The expectations that `find largest` may exceed without failing the scenario."""
        stage.step_taker = self.take
        stage.step_asker = partial(ending_of, self._steps, stage=stage)

    async def judge_monitors(self) -> None:
        """Evaluate the `always` and `never` statements one last time and record their verdicts."""
        for monitor, task in self._monitors:
            await monitor.once()
            task.cancel()
            monitor.judge()
        await asyncio.gather(*(task for _, task in self._monitors), return_exceptions=True)
        self._monitors.clear()

    async def close(self) -> None:
        for _, task in self._monitors:
            task.cancel()
        await self._steps.close()

    # --- blocks --------------------------------------------------------------------------------

    def run(
        self, *workloads: Workload, seconds: Any = None, rate: Any = None, until: Any = None
    ) -> AbstractAsyncContextManager[Block]:
        return block(self._stage, workloads, seconds, rate, until)

    def over(self, seconds: Any) -> AbstractAsyncContextManager[Block]:
        return block(self._stage, (), seconds, None)

    async def do(self, action: Action) -> None:
        self._tell(action.location or caller_location(), action.describe())
        await self._performer.perform(action)

    # --- steps ---------------------------------------------------------------------------------

    async def call(
        self, client: Client, op: str, *args: Any, on: Any = None, origin: Any = None
    ) -> Expr:
        location = caller_location()
        self._tell(location, f"call {client.name}.{op}")
        step = Step("call", (client, op, *args), {"on": on, "origin": origin}, location)
        return await self._ask(step, must=not result_is_assigned())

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
    ) -> Expr:
        location = caller_location()
        self._tell(location, f"http {describe(method)} {describe(url)}")
        options = {"headers": headers, "json": json, "body": body, "timeout": timeout}
        step = Step("http", (method, url), {**options, "origin": origin}, location)
        return await self._ask(step, must=not result_is_assigned())

    async def exec(self, text: Any, on: Any = None) -> Expr:
        location = caller_location()
        self._tell(location, f"exec {describe(text)}")
        return await self._ask(
            Step("exec", (text,), {"on": on}, location), must=not result_is_assigned()
        )

    async def python(self, ref: str, *args: Any) -> Expr:
        location = caller_location()
        self._tell(location, f"python {ref}")
        return _known(await self._steps.python(ref, args), location)

    async def cluster(
        self,
        name: str,
        *members: Nodes,
        set: Mapping[str, Any] | None = None,
        links: NormalLinks | None = None,
        retransmit: Any = None,
        after_ready: Callable[[Expr], Any] | None = None,
    ) -> Cluster:
        made = declarations.cluster(
            name, *members, set=set, links=links, retransmit=retransmit, after_ready=after_ready
        )
        await self._stage.bring_up(made)
        return made

    async def wait(self, seconds: Any) -> None:
        await asyncio.sleep(check_limit(limits.DURATION, number(seconds, self._stage.scope())))

    async def wait_until(self, condition: Any, within: Any) -> None:
        self._tell(caller_location(), f"wait until {describe(condition)}")
        await self._wait_until(condition, within)

    def mark(self, name: Any) -> None:
        word = render_template(name, self._stage.scope())
        self._stage.marks[word] = self._stage.world.now()
        self._stage.tell("mark", name=word)

    def let(self, name: str, value: Any) -> Expr:
        """Bind a name to the current value: `let old = leader(store)` keeps referring to that
        node.
        """
        try:
            return NamedValue(
                value_of(value, self._stage.scope(self._stage.rng("let", name))), name
            )
        except Missing as nothing:
            raise StepFailed(f"{describe(value)} has no value: {nothing}") from None

    async def each(self, values: Any) -> Sequence[Expr]:
        location = caller_location()
        found = await evaluate(values, self._stage.scope())
        items = [
            NamedValue(v) for v in (found.one_by_one() if isinstance(found, NodeSet) else found)
        ]
        self._stage.agenda.loop(location, self._loop_text(location), len(items))
        return items

    def find_largest(self, name: str, values: Any, unit: str = "") -> AsyncIterator[Expr]:
        return LargestSearch(self._stage, caller_location(), name, values, unit, self._thresholds)

    def generated(
        self,
        name: str,
        count: Any,
        *,
        like: Any = None,
        unlike: Any = None,
        python: str | None = None,
    ) -> AsyncIterator[AbstractAsyncContextManager[Expr]]:
        scope = self._stage.scope()
        wanted: dict[str, Any] = {
            "seed": self._stage.seed,
            "count": int(check_limit(limits.GENERATED, number(count, scope))),
        }
        wanted |= generator_request(declarations.generator_spec(like, unlike, python), self._stage)
        return Trials(self._stage, caller_location(), name, wanted)

    async def when(self, condition: Any) -> bool:
        found = await conditions.sample_now(condition, self._stage)
        if found.holds is None:
            told = "; ".join(conditions.evidence(found))
            raise (Inconclusive if found.unseen else StepFailed)(
                f"the condition of `when` could not be evaluated: {told}"
            )
        return found.holds

    def times(self, n: Any) -> Iterator[int]:
        location, count = (
            caller_location(),
            check_limit(limits.REPEATS, int(value_of(n, self._stage.scope()))),
        )
        self._stage.agenda.loop(location, self._loop_text(location), count)
        return iter(range(count))

    def _loop_text(self, location: SourceLocation) -> str:
        return self._stage.line(location).text.partition(" {")[0]

    # --- expectations --------------------------------------------------------------------------

    async def eventually(self, condition: Any, within: Any) -> None:
        await self._eventually(caller_location(), condition, within)

    async def stays(self, condition: Any, seconds: Any) -> None:
        await self._stays(caller_location(), condition, seconds)

    def always(self, condition: Any) -> None:
        self._watch(InvariantMonitor(condition, True, self._stage, caller_location()))

    def never(self, condition: Any) -> None:
        self._watch(InvariantMonitor(condition, False, self._stage, caller_location()))

    async def expect(self, expectation: Any, window: Window | None = None) -> None:
        await self._expect(caller_location(), expectation, window)

    async def explore(self, machine: StateMachine, steps: Any) -> None:
        location = caller_location()
        count = int(check_limit(limits.REPEATS, number(steps, self._stage.scope())))
        with self._stage.controls.exploration(location):
            found = await explore(machine, count, self._stage, self._steps)
        self._stage.judged(location, f"explore {machine.name} for {count} steps", found.verdict())

    async def play(
        self, schedule: Schedule, client: Client, at: Any = None, showing: Any = None
    ) -> None:
        location = caller_location()
        words = f"play {schedule.name} over {client.name}"
        self._tell(location, words)
        verdict = await self._steps.play(schedule, client, at, showing)
        self._stage.judged(location, words, verdict)

    # --- steps as actions ----------------------------------------------------------------------

    async def take(self, step: Step) -> None:
        """Execute a step that appears in a block or a fault declaration."""
        options = dict(step.options)
        match step.kind:
            case "call" | "http" | "exec":
                await self._ask(step, must=True)
            case "python":
                reference, *args = step.arguments
                await self._steps.python(reference, args)
            case "wait":
                await self.wait(step.arguments[0])
            case "wait_until":
                await self._wait_until(step.arguments[0], options["within"])
            case "mark":
                self.mark(step.arguments[0])
            case "eventually":
                await self._eventually(step.location, step.arguments[0], options["within"])
            case "stays":
                await self._stays(step.location, step.arguments[0], options["seconds"])
            case "expect":
                await self._expect(step.location, step.arguments[0], options["window"])

    async def _ask(self, step: Step, *, must: bool) -> Expr:
        """Execute a `call`, `http` or `exec` step on every node that it names."""
        with self._stage.controls.calls_of(step.location, examined=not must):
            answers = await on_each_node(step, self._stage, partial(self._ask_one, must=must))
        if len(answers) == 1:
            return next(iter(answers.values()))
        return MultiNodeResult(None, None, step.location, answers)

    async def _ask_one(self, step: Step, *, must: bool) -> Expr:
        first, *rest = step.arguments
        if step.kind == "exec":
            return _known(
                await self._steps.exec(first, step.options["on"], must=must), step.location
            )
        if step.kind == "http":
            options = {"headers": None, "json": NOTHING, "body": None, "timeout": None}
            found = await self._steps.http(first, rest[0], **{**options, **step.options}, must=must)
            return _known(found, step.location)
        on, origin = step.options["on"], step.options.get("origin")
        reply = await self._steps.call(first, rest[0], rest[1:], on, must=must, origin=origin)
        beside = {**reply.fields, "outcome": reply.outcome.value, "error": reply.error}
        if why := why_unsent(first, reply, self._stage):
            agenda, text = self._stage.agenda, step.describe()
            entry = agenda.omit(
                step.location, text, f"`{text}` was never sent: {why}; {UNSENT_HELP}"
            )
            acknowledge = partial(agenda.discard, entry)
            return UnsentResult(None, None, step.location, beside, acknowledge=acknowledge)
        if is_not_found(first, rest[0], reply):
            assume = partial(self._steps.assume_absent, first, rest[0], reply)
            return AbsentResult(None, None, step.location, beside, assume=assume)
        is_data = reply.value is not None and first.operations[rest[0]].meaning.verb == "read"
        return (DataResult if is_data else CallResult)(reply.value, None, step.location, beside)

    async def _wait_until(self, condition: Any, within: Any) -> None:
        seconds = check_limit(limits.TIME_BOUND, number(within, self._stage.scope()))
        since = self._stage.world.now()
        after, last = await conditions.becomes_true(condition, seconds, self._stage, since)
        if after is None:
            raise not_in_time(last, seconds, since, self._stage)

    async def _eventually(
        self, location: SourceLocation | None, condition: Any, within: Any
    ) -> None:
        seconds = check_limit(limits.TIME_BOUND, number(within, self._stage.scope()))
        words = f"eventually within {seconds:g}s {describe(condition)}"
        with self._stage.controls.check(location, condition):
            verdict = await conditions.eventually(condition, seconds, self._stage)
            self._stage.judged(location, words, verdict, Concern.LIVENESS)

    async def _stays(self, location: SourceLocation | None, condition: Any, seconds: Any) -> None:
        length = check_limit(limits.DURATION, number(seconds, self._stage.scope()))
        record = partial(
            self._stage.judged, location, f"stays for {length:g}s {describe(condition)}"
        )
        with self._stage.controls.check(location, condition):
            record(await conditions.stays(condition, length, self._stage, cut=record))

    async def _expect(
        self, location: SourceLocation | None, expectation: Any, window: Window | None
    ) -> None:
        if self._stage.controls.can_skip(expectation):
            return
        words = f"expect {describe(expectation)}"
        words = words if window is None else f"{words} {window}"
        earlier = {name: len(each.history) for name, each in self._stage.called.items()}
        with self._stage.controls.check(location, expectation, window):
            verdict = await evaluate_expectation(expectation, window, self._stage)
            self._stage.judged(location, words, verdict, concern_of(expectation))
        if self._stage.since == -math.inf or is_invariant(expectation):
            return
        calls = [
            operation
            for name, each in self._stage.called.items()
            for operation in each.history.operations[earlier.get(name, 0) :]
        ]
        if not compares_data(expectation, calls):
            self._thresholds.append(self._stage.summary.expectations[-1])

    def _watch(self, monitor: InvariantMonitor) -> None:
        self._monitors.append((monitor, asyncio.create_task(monitor.watch())))

    def _tell(self, location: SourceLocation, text: str) -> None:
        self._stage.tell("step", line=str(self._stage.line(location)), text=text)


def _known(value: Any, location: SourceLocation | None) -> Expr:
    return NamedValue(value, None, location)
