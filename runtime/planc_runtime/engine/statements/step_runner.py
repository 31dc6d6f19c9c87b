"""Execution of single steps and expectations, in a scenario body or inside a block."""

import asyncio
import itertools
import math
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, ExitStack, contextmanager, nullcontext
from dataclasses import replace
from functools import partial
from typing import Any, NamedTuple

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.engine.calls.executor import CallExecutor
from planc_runtime.engine.calls.fanout import Fanout
from planc_runtime.engine.clients.not_found_tracker import is_not_found
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.loads.operation_proof import OperationProof
from planc_runtime.engine.monitor.condition_sampler import Sample
from planc_runtime.engine.nodes.template_rendering import number, render_template
from planc_runtime.engine.record.claims import (
    Awaited,
    Observed,
    Seen,
)
from planc_runtime.engine.record.facts import Judgement
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_notes import RecoveryBound
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.statements.claim_builder import ClaimBuilder, needs_checker
from planc_runtime.engine.statements.expectation_kinds import (
    compares_data,
    concern_of,
    has_property,
    in_window,
    is_invariant,
    limits_errors,
    measures_in,
    recovery_limit,
    strength_of,
)
from planc_runtime.engine.statements.late_effects import LateEffects
from planc_runtime.engine.statements.missed_deadlines import MissedDeadlines
from planc_runtime.engine.statements.open_claims import OpenClaims
from planc_runtime.engine.statements.starting_nodes import StartingNodes
from planc_runtime.engine.summary.load_errors import windows_of_race_errors
from planc_runtime.engine.temporal_condition_evaluator import Conditions
from planc_runtime.errors import UserCodeFailed
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.history.windows import Window, WindowKind
from planc_runtime.interfaces.exchange import RequestFailed, examples_in
from planc_runtime.plan.declarations.requests import NOTHING
from planc_runtime.plan.expressions.call_conditions import UNSENT_HELP, CallCondition
from planc_runtime.plan.expressions.expr import CallResult, Expr, NamedValue, describe, value_of
from planc_runtime.plan.expressions.type_errors import Source
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.statements.cross_service import Agrees, Appears
from planc_runtime.plan.statements.expectations import (
    AcknowledgedWrites,
    HistoryIs,
    LevelsOff,
    NoLogLine,
    judges_load,
)
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_runs import Run
lazy from planc_runtime.engine.calls.target_node_resolver import DEFAULT_NODES
lazy from planc_runtime.engine.calls.unsent_call_detection import why_unsent
lazy from planc_runtime.engine.statements.set_up_diagnosis import SetUpDiagnosis
lazy from planc_runtime.engine.watches.leak_checks import LeakChecks
lazy from planc_runtime.plan.expressions.call_results import (
    AbsentResult,
    DataResult,
    UnsentResult,
    of_several_nodes,
)
lazy from planc_runtime.plan.statements.rules import length_of, time_bound


class _Expectation(NamedTuple):
    location: SourceLocation | None
    expectation: Any
    window: Window | None
    in_block: bool


def _text_of(expectation: Any, window: Window | None) -> str:
    return f"expect {describe(expectation)}" + ("" if window is None else f" {window}")


class StepRunner:
    def __init__(
        self,
        context: EvalContext,
        recorder: Recorder,
        oplog: OperationLog,
        phases: RunPhases,
        faults: ActiveFaults,
        controls: ControlHooks,
        fanout: Fanout,
        executor: CallExecutor,
        conditions: Conditions,
        builder: ClaimBuilder,
        missed_deadlines: MissedDeadlines,
        new_leak_checks: Callable[[], LeakChecks],
        late_effects: LateEffects,
        proof: OperationProof,
        diagnosis: Callable[[], SetUpDiagnosis],
        claims: OpenClaims,
        starting: StartingNodes,
    ) -> None:
        self.claims = claims
        self.starting = starting
        self._diagnosis = diagnosis
        self._proof = proof
        self.late_effects = late_effects
        self._new_leak_checks = new_leak_checks
        self._leak_checks: LeakChecks | None = None
        self._context = context
        self._waits = itertools.count()
        self._recorder = recorder
        self._oplog = oplog
        self._phases = phases
        self._faults = faults
        self._controls = controls
        self._fanout = fanout
        self._executor = executor
        self._conditions = conditions
        self._builder = builder
        self._missed_deadlines = missed_deadlines
        self._symptoms = missed_deadlines.symptoms
        self.thresholds: set[int] = set()
        """The claims that `find largest` may exceed without failing the scenario."""

    async def take(self, step: Step, *, in_block: bool) -> None:
        """Execute a step that is an action. `in_block` says that waiting would delay others."""
        if self._phases.load_since is not None:
            if (taken := self._recorder.config.strategy.step_under_load(step)) is None:
                self._recorder.remark(f"`{step.describe()}` was not checked")
                return
            step = taken
        options = dict(step.options)
        match step.kind:
            case "call" if DEFAULT_NODES.get():
                # Outside of `after ready`, a call may be the very thing that a scenario tests.
                with self._advising(CallCondition(step, "ok")):
                    await self.request(step, must=True)
            case "call" | "http" | "exec":
                await self.request(step, must=True)
            case "python":
                reference, *args = step.arguments
                await self.python(reference, args)
            case "wait":
                await self.wait(step.arguments[0])
            case "wait_until":
                await self.wait_until(step.arguments[0], options["within"])
            case "mark":
                await self._context.prepare(step)
                self.mark(step.arguments[0])
            case "eventually":
                await self.eventually(
                    step.location, step.arguments[0], options["within"], in_block=in_block
                )
            case "stays":
                await self.stays(step.location, step.arguments[0], options["seconds"])
            case "expect":
                await self.expect(
                    step.location, step.arguments[0], options["window"], in_block=in_block
                )

    def rounds(self, count: int) -> Iterator[int]:
        """Yield the rounds of a `repeat`, including those that a `levels off` in it needs."""
        taken_before = self._leak_checks.taken if self._leak_checks else 0
        yield from range(count)
        if self._leak_checks:
            yield from self._leak_checks.extra_rounds(count, taken_before)

    async def end_body(self) -> None:
        """Complete what must precede the healing at the end of the scenario."""
        await self.claims.settle()
        self.claims.close_if_overtaken()
        await self.late_effects.finish()
        for monitor in self._conditions.watching:
            monitor.keep_absences()

    def finish(self, *, completed: bool) -> None:
        """Record the verdicts that had to wait for the end of the body."""
        self.late_effects.close()
        if self._leak_checks and completed:
            self._leak_checks.finish()
        elif self._leak_checks:
            self._leak_checks.abandon()

    def resting(self) -> AbstractAsyncContextManager[None]:
        """Surround a line during which the scenario only waits. See `Observer.resting`."""
        # The name of a role must move as soon as its holder changes.
        has_moving_names = bool(self._conditions.topology.moving_names)
        return nullcontext() if has_moving_names else self._conditions.observer.resting()

    async def wait(self, seconds: Any) -> None:
        await self.claims.settle()
        rng = self._context.rng("wait", next(self._waits))
        await self._context.prepare(seconds)
        length = length_of(seconds, self._context.scope(), rng)
        self._context.allow_time(length)
        await asyncio.sleep(length)

    def mark(self, name: Any) -> None:
        mark_name = render_template(name, self._context.scope())
        self._phases.marks[mark_name] = self._context.now()
        self._recorder.emit("mark", name=mark_name)

    async def python(self, reference: str, args: Sequence[Any]) -> Any:
        await self.claims.settle()
        self.claims.close()
        self.late_effects.note_step(None)
        step = Step("python", (reference, *args))
        await self.starting.wait_for(step)
        await self._context.refresh(step)
        result = await self._executor.python(reference, args)
        await self._show_invariants()
        return result

    async def _show_invariants(self) -> None:
        if not self._phases.is_in_block:
            await self._conditions.show_invariants()

    async def request(self, step: Step, *, must: bool) -> Expr:
        """Execute a `call`, `http` or `exec` step on every node that it names."""
        async with self.claims.requesting(step):
            return await self._request(step, must=must)

    async def _request(self, step: Step, *, must: bool) -> Expr:
        self.late_effects.note_step(step)
        await self.starting.wait_for(step)
        await self._context.refresh(step)
        with (
            self._context.executing(step.location),
            self._controls.calls_of(step.location, examined=not must),
        ):
            answers = await self._fanout.on_each_node(step, partial(self._request_one, must=must))
        await self._show_invariants()
        return answers[""] if "" in answers else of_several_nodes(answers.values(), step.location)

    async def _request_one(self, step: Step, *, must: bool) -> Expr:
        first, *rest = step.arguments
        if step.kind == "exec":
            result, latency, quote = await self._executor.exec(first, step.options["on"], must=must)
            # The latency is not part of the value, so that two results can be equal.
            metadata = {"latency": latency}
            return CallResult(result, None, step.location, metadata, quotes=(quote,))
        if step.kind == "http":
            options = {"headers": None, "json": NOTHING, "body": None, "timeout": None}
            response, quote = await self._executor.http(
                first, rest[0], **{**options, **step.options}, must=must
            )
            return NamedValue(
                response, None, step.location, quotes=(quote,), source=Source.EXCHANGE
            )
        on, origin = step.options["on"], step.options.get("origin")
        reply = await self._executor.call(first, rest[0], rest[1:], on, must=must, origin=origin)
        fields, call = reply.call_fields, f"the earlier `{step.describe()}`"
        if why := why_unsent(first, reply, self._faults):
            pending, text = self._recorder.pending, step.describe()
            entry = pending.omit(
                step.location, text, f"`{text}` was never sent: {why}; {UNSENT_HELP}"
            )
            acknowledge = partial(pending.discard, entry)
            return UnsentResult(
                None, None, step.location, fields, call=call, acknowledge=acknowledge
            )
        quotes = (partial(exchange_of, reply),)
        if is_not_found(first, rest[0], reply):
            assume = partial(self._executor.assume_absent, first, rest[0], reply)
            return AbsentResult(None, None, step.location, fields, assume=assume, quotes=quotes)
        is_data = reply.value is not None and first.operations[rest[0]].meaning.verb == "read"
        return (DataResult if is_data else CallResult)(
            reply.value, None, step.location, fields, call=call, quotes=quotes
        )

    async def wait_until(self, condition: Any, within: Any) -> Sample:
        await self._context.prepare(within)
        seconds = time_bound(within, self._context.scope())
        self._context.allow_time(seconds)
        await self.claims.settle()
        self.late_effects.note_calls_in(condition)
        async with (
            self.claims.requesting(condition),
            self._symptoms.limiting(None, condition, seconds),
        ):
            with self._context.executing(describe(condition)), self._advising(condition):
                on_miss = None
                if self._conditions.topology.world.real_time:
                    on_miss = self._diagnosis().slow_wait_reporter(condition, seconds)
                last = await self._conditions.wait_until(condition, seconds, on_miss)
        self._symptoms.forget(condition)
        return last

    @contextmanager
    def _advising(self, condition: object) -> Iterator[None]:
        """Add advice to the error of a block that waits for a call, or that needs its success."""
        try:
            yield
        except RequestFailed as error:
            error.help = error.help or self._diagnosis().advice(condition, examples_in(error))
            raise

    async def eventually(
        self,
        location: SourceLocation | None,
        condition: Any,
        within: Any,
        *,
        in_block: bool = False,
    ) -> None:
        if self._conditions.leaves_out(condition):
            return
        await self._context.prepare(within)
        seconds = time_bound(within, self._context.scope())
        self._context.allow_time(seconds)
        statement_text = f"eventually within {seconds:g}s {describe(condition)}"
        part = self._recorder.part

        def record(claim: Observed) -> Finding:
            if isinstance(claim, Awaited) and (incident := self._faults.last_incident()):
                claim = replace(claim, incident=incident)
            with self._recorder.in_part(part):
                return self._recorder.record_at_once(
                    location, statement_text, claim, Concern.LIVENESS
                )

        may_wait = not in_block and self._recorder.config.strategy.awaits_late_effects
        async with self.claims.requesting(condition):
            with self._context.executing(location), self._controls.check(location, condition):
                async with self._symptoms.limiting(location, condition, seconds):
                    check = self.late_effects.eventually(
                        location, condition, seconds, record, may_wait=may_wait
                    )
                    claim = await self._checked(location, check)
                finding = record(claim)
        self._symptoms.note(condition, seconds, finding)
        if finding.verdict.result is Result.FAILED:
            self._missed_deadlines.add(finding, condition, seconds)

    async def stays(self, location: SourceLocation | None, condition: Any, seconds: Any) -> None:
        if self._conditions.leaves_out(condition):
            await self.wait(seconds)
            return
        await self.starting.wait_for(condition)
        await self._context.prepare(seconds)
        length = length_of(seconds, self._context.scope())
        self._context.allow_time(length)

        def record(claim: Observed) -> None:
            text = f"stays for {length:g}s {describe(condition)}"
            self._recorder.record_at_once(location, text, claim)

        async with self.claims.requesting(condition):
            with self._context.executing(location), self._controls.check(location, condition):
                check = self._conditions.stays(condition, length, cut=record)
                record(await self._checked(location, check))

    async def expect(
        self,
        location: SourceLocation | None,
        expectation: Any,
        window: Window | None,
        *,
        in_block: bool = False,
        may_postpone: bool = False,
    ) -> None:
        """State a claim. With `may_postpone`, the caller settles the claims before it acts."""
        await self.claims.settle_before_check(expectation)
        self.claims.close_if_overtaken()
        self.late_effects.note_calls_in(expectation)
        self._note_judgement(expectation)
        if isinstance(expectation, LevelsOff):
            self._leak_checks = self._leak_checks or self._new_leak_checks()
            # Waiting would shift the timeline of a block.
            await self._leak_checks.sample(location, expectation, may_wait=not in_block)
        elif self._recorder.summary.run is Run.STRESS and judges_load(expectation):
            await self._leave_to_declared_run(location, expectation, window)
        else:
            self._recorder.record_strength(location, strength_of(expectation))
            if not self._controls.can_skip(expectation):
                line = _Expectation(location, expectation, window, in_block)
                await self._state(line, may_postpone=may_postpone)
        await self.claims.after_expectation()

    async def verdict_on(self, expectation: Any, window: Window | None = None) -> Verdict:
        """Judge an expectation at once, without giving the scenario a result."""
        return await self.claims.verdict_on(await self._builder.claim_of(expectation, window))

    def _note_judgement(self, expectation: Any) -> None:
        """Record that the measures of an expectation judge the runs that have ended."""
        if self._phases.blocks and not self._phases.is_in_block:
            for each in measures_in(expectation):
                workload, of_nodes = each.on.name if each.on else None, each.target is not None
                self._recorder.run_results.append(Judgement(self._phases.now(), workload, of_nodes))

    async def _leave_to_declared_run(
        self, location: SourceLocation | None, expectation: Any, window: Window | None
    ) -> None:
        self._recorder.leave_unmeasured()
        await self._check_race_errors(location, expectation, window)
        if self._recorder.may_defer:
            self._note_recovery_bound(location, expectation, window)

    async def _state(self, line: _Expectation, *, may_postpone: bool) -> None:
        location, expectation, window, _ = line
        bound = await self._prepare(location, expectation)
        earlier = {name: len(each.history) for name, each in self._oplog.call_histories.items()}
        text = self._recorder.config.line(location).text or _text_of(expectation, window)
        with self._context.executing(location), ExitStack() as attributed:
            # A control learns what a check requires when that check has its result.
            if not (is_of_history := has_property(expectation)):
                attributed.enter_context(self._controls.check(location, expectation, window))
            try:
                claim = await self._builder.claim_of(expectation, window)
            except UserCodeFailed as error:
                claim = Seen(self._failed_assertion(location, error))
            stated = self._recorder.state(location, text, claim, concern_of(expectation))
            if self._is_threshold(expectation, earlier):
                self.thresholds.add(stated)
            if not is_of_history:
                finding = await self.claims.examine(stated, location, claim)

        async def examine() -> None:
            with self._controls.check(location, expectation, window):
                await self.claims.examine(stated, location, claim)

        if not is_of_history:
            self._symptoms.note(expectation, bound, finding)
            await self._follow_up(line, finding)
        elif may_postpone and self.claims.may_postpone():
            self.claims.postpone(examine)
        else:
            await examine()

    async def _prepare(self, location: SourceLocation | None, expectation: Any) -> float:
        """Wait for what an expectation needs, and return the seconds for which it may watch."""
        if isinstance(expectation, HistoryIs | AcknowledgedWrites):
            await self._proof.require()
        if needs_checker(expectation):  # A plain condition polls by itself.
            await self._context.refresh(expectation)
        else:
            await self.starting.wait_for(expectation)
        await self._builder.log_checks.prepare(expectation)
        is_awaited = isinstance(expectation, Appears | Agrees)
        bound = number(expectation.within, self._context.scope()) if is_awaited else 0.0
        self._context.allow_time(bound)
        if ending := self._symptoms.ending(location, expectation, bound):
            present = await self._builder.cross_service_checks().check_now(expectation)
            if present.result is Result.FAILED:
                raise ending
        return bound

    async def _follow_up(self, line: _Expectation, finding: Finding) -> None:
        (location, expectation, window, in_block), verdict = line, finding.verdict
        if isinstance(expectation, NoLogLine) and verdict.result is Result.PASSED and not in_block:
            repeat = self._builder.log_checks.repetition(expectation, window)
            self.claims.add_log_check(finding.number, location, repeat)
        if isinstance(expectation, CallCondition):
            self.claims.close_log_checks()
            await self._show_invariants()
        if verdict.result is Result.INCONCLUSIVE and "bounds" in verdict.data:
            self._note_recovery_bound(location, expectation, window)
        is_quiet = not (self._faults.all or self._phases.blocks or self._phases.load_since)
        if verdict.result is Result.PASSED and is_quiet:
            # Later, the order of a node's exceptions no longer tells whose they are.
            self._oplog.server_errors.accept_latest()

    def _is_threshold(self, expectation: Any, earlier: Mapping[str, int]) -> bool:
        """`earlier` has the number of calls to each cluster before the expectation."""
        if self._phases.since == -math.inf or is_invariant(expectation):
            return False
        calls = [
            *each.history.operations[earlier.get(name, 0) :]
            for name, each in self._oplog.call_histories.items()
        ]
        return not compares_data(expectation, calls)

    def _note_recovery_bound(
        self, location: SourceLocation | None, expectation: Any, window: Window | None
    ) -> None:
        """Leave an open limit to the check of lasting errors, if exceeding it fails the run."""
        is_binding = self._phases.since == -math.inf and not self._recorder.known_bug_at(location)
        if not (is_binding and (found := recovery_limit(expectation))):
            return
        (measure, limit), scope = found, self._context.scope()
        if (measure.window or window or Window()).kind is not WindowKind.BETWEEN:
            bound = RecoveryBound(
                number(limit, scope),
                self._recorder.line_of(location),
                self._context.now(),
                None if measure.on is None else measure.on.name,
                None if measure.of is None else str(value_of(measure.of, scope)),
            )
            self._recorder.notes.recovery_bounds.append(bound)

    async def _checked(
        self, location: SourceLocation | None, check: Awaitable[Observed]
    ) -> Observed:
        try:
            return await check
        except UserCodeFailed as error:
            return Seen(self._failed_assertion(location, error))

    def _failed_assertion(self, location: SourceLocation | None, error: UserCodeFailed) -> Verdict:
        """A failed `assert` in a check's Python ends the scenario, unless it is a known bug."""
        error.is_check = not error.exception
        if error.is_check and self._recorder.known_bug_at(location):
            return Verdict(Result.FAILED, error.message)
        raise error

    async def _check_race_errors(
        self, location: SourceLocation | None, expectation: Any, window: Window | None
    ) -> None:
        """Hold a stress run to a limit on errors, if its errors are wrong under any load."""
        if self._phases.load_since is not None or not limits_errors(expectation):
            return
        for kind in windows_of_race_errors(self._oplog, self._phases, self._faults):
            verdict = await self.verdict_on(expectation, window)
            if verdict.result is Result.FAILED and self._faults.all:
                # The errors that no fault explains must suffice.
                verdict = await self.verdict_on(in_window(expectation, Window(kind)))
            if verdict.result is not Result.FAILED:
                continue
            cause = "the errors began when requests overlapped, and the service turned none away"
            evidence = [cause, *verdict.evidence]
            verdict = replace(verdict, evidence=evidence, kind=ResultKind.RACE_ERRORS)
            text = f"expect {describe(expectation)}"
            self._recorder.record_expectation(location, text, verdict, Concern.SERVICE)
            return
