"""One run of a flow, as a generator that does no I/O.

It keeps the position and the names, sends the calls, and turns a missing value into an outcome.
What the other statements mean is in `plan.statements.rules`, which a scenario follows too.
"""

from collections.abc import Callable, Container, Generator, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from planc_runtime.clients.flows import flow_outcomes as outcomes
from planc_runtime.clients.flows.flow_outcomes import with_extra
from planc_runtime.clients.flows.flow_results import READ_ONLY
from planc_runtime.clients.spec import Arguments, CallStep, FlowSpec, OperationSpec, Poll
from planc_runtime.errors import CannotRun, Inconclusive, PlancError, StepFailed
from planc_runtime.history.operation_kinds import (
    CHECKPOINTS,
    MISSED_BLOCK,
    PASSED,
    RETRY_MARKS,
    STOPPED_AT,
    VACUOUS,
    WITNESS,
)
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import SUCCEEDED, ReplyClass
from planc_runtime.plan.declarations.flows import (
    FlowCall,
    FlowDuring,
    FlowEnd,
    FlowExpect,
    FlowFor,
    FlowHead,
    FlowLet,
    FlowPick,
    FlowStep,
    FlowUntil,
    FlowWait,
    FlowWhen,
    FlowWithin,
)
from planc_runtime.plan.expressions.expr import Expr, NamedValue, describe, held_of
from planc_runtime.plan.expressions.truth import is_true
from planc_runtime.plan.statements import rules
from planc_runtime.plan.statements.rules import Attempts, Looks, Rounds, TimeBound
from planc_runtime.plan.values.cell_texts import named_arguments
from planc_runtime.plan.values.evaluation_errors import Missing, WrongData, WrongItems, WrongType
from planc_runtime.plan.values.nodeset import FilteredOut
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_range_checks import GrowthCheck
from planc_vocabulary.scenario_facts import VALUE_FIELD
lazy from planc_runtime.clients.flows.checkpoints import Checkpoint
lazy from planc_runtime.plan.expressions.empty_lists import sees_items, vacuous_part
lazy from planc_runtime.plan.expressions.loop_items import require_parts
lazy from planc_runtime.plan.expressions.value_diff import evidence_lines

_CONTINUES = SUCCEEDED | {ReplyClass.REDIRECTED}
_UNREADABLE = (LookupError, TypeError, ValueError, ArithmeticError)
_MISTAKES = (WrongType, WrongItems)


class _Limit(NamedTuple):
    """The deadline of a `within` block that the flow is in."""

    deadline: TimeBound
    head: int
    exit: int


Action = tuple[CallStep, Arguments] | float
"""A request to send, whose reply the generator expects, or a pause in seconds."""
Steps = Generator[Action, Any, Reply]


def flow_steps(
    operation: OperationSpec, flow: FlowSpec, args: Sequence[Any], clock: Callable[[], float]
) -> Steps:
    """Yield the actions of one run of a flow, and return its reply."""
    names = named_arguments(operation.parameters, args)
    return FlowRun(operation, flow, names, clock).through(range(len(flow.declared.steps)))


@dataclass(slots=True)
class FlowRun:
    """The state of one run. The method for a step returns the next position, or the last reply."""

    operation: OperationSpec
    flow: FlowSpec
    names: dict[str, Any]
    clock: Callable[[], float]
    position: int = 0
    _scope: Scope = field(init=False)
    _node: str | None = None
    _changed: bool = False
    _retry_marks: dict[str, bool] = field(default_factory=dict)
    _unconfirmed: Reply | None = None
    _rounds: dict[int, Rounds] = field(default_factory=dict)
    _looks: dict[int, Looks] = field(default_factory=dict)
    _limits: tuple[_Limit, ...] = ()
    _growth: dict[str, GrowthCheck] = field(default_factory=dict)
    _passed: set[int] = field(default_factory=set)
    _vacuous: dict[int, str] = field(default_factory=dict)
    """The `vacuous_part` of each `expect`, which stays empty once a round has had items."""

    def through(self, positions: Container[int]) -> Steps:
        """Run until the flow stops, or its next step is not at one of these positions."""
        passed, saved, checkpoints = self._passed, {}, self.flow.checkpoints
        steps, calls, previous = self.flow.declared.steps, self.flow.calls, -1
        self._scope = self._scope_of(self.names)
        result: int | Reply
        while (position := self.position) in positions:
            # A loop is resumed from its beginning, so the jump to its next round saves nothing.
            if checkpoints and position in checkpoints and position > previous:
                saved[position] = Checkpoint(dict(self.names))
            step = steps[position]
            try:
                if position in calls:
                    result = yield from self._call(calls[position])
                elif isinstance(step, FlowWait):
                    yield rules.length_of(step.seconds, self._scope, self.flow.rng)
                    result = position + 1
                elif isinstance(step, FlowUntil):
                    result = yield from self._next_round(step)
                elif isinstance(step, FlowDuring):
                    result = yield from self._next_look(step)
                else:
                    result = self._compute(step)
            except _MISTAKES as mistake:
                raise _error_of_plan(mistake, step) from None
            except _UNREADABLE as problem:
                result = self._unreadable(problem, step)
            if self._limits:
                result = self._unless_late(result)
            if isinstance(result, Reply):
                reply = with_extra(result, {STOPPED_AT: position})
                break
            passed.add(position)
            previous, self.position = position, result
        else:
            reply = outcomes.completed(self.operation, self.names, self._node, self._unconfirmed)
        if self._retry_marks:
            reply = with_extra(reply, self._retry_marks)
        if vacuous := [[at, part] for at, part in self._vacuous.items() if part]:
            reply = with_extra(reply, {VACUOUS: vacuous})
        if checkpoints is None:
            return reply
        return with_extra(reply, {PASSED: sorted(passed), CHECKPOINTS: saved})

    def _scope_of(self, names: dict[str, Any]) -> Scope:
        outer = self.flow.scope
        return Scope(names, outer.view, strict_types=True, warn=outer.warn)

    def _unreadable(self, problem: Exception, step: FlowStep) -> Reply:
        # A missing value is like a request that failed. A wrong type fails, as in a scenario.
        if isinstance(problem, WrongData) and not self.flow.declared.decides_a_check(self.position):
            raise _located(StepFailed(f"in a flow, {problem.message}"), step) from None
        match step:
            case FlowCall():
                return outcomes.unreadable(problem, step.operation, self._node)
            case FlowWait():
                return outcomes.unreadable(problem, describe(step.seconds), self._node)
            case FlowLet() | FlowHead():
                reply = outcomes.unreadable(problem, describe(step.value), self._node)
                return with_extra(reply, {WITNESS: str(problem)})
        raise problem

    def _unless_late(self, result: int | Reply) -> int | Reply:
        """Stop a flow that has missed the deadline of a block. A false `expect` says more."""
        late = min(self._limits, key=lambda each: each.deadline.end)
        if isinstance(result, int):
            self._limits = tuple(each for each in self._limits if result < each.exit)
        elif WITNESS in (result.extra or ()):
            return result
        if not late.deadline.is_missed():
            return result
        # The request that has stopped the flow may have taken effect.
        self._changed |= isinstance(result, Reply) and result.outcome is Outcome.UNKNOWN
        text = f"a block did not end within {late.deadline.seconds:g} s"
        reply = outcomes.missed(text, self._node, self._changed)
        return with_extra(reply, {MISSED_BLOCK: late.head})

    # --- calls

    def _call(self, step: CallStep) -> Generator[Action, Any, int | Reply]:
        operation, request = self.operation, (step, step.arguments(self.names))
        began = self.clock() if step.use.fields else 0.0
        if step.poll is not None:
            within = rules.time_bound(step.poll.within, self._scope)
            reply, held = yield from self._poll(request, step.poll, within)
            self._keep_retry_marks(reply)
            if not held:
                return outcomes.gave_up(operation, step, within, reply, self._changed)
            is_error = step.use.is_checked and reply.reply_class not in _CONTINUES
            self._unconfirmed = None
        else:
            reply = yield request
            if reply.extra:
                self._keep_retry_marks(reply)
            is_error = reply.outcome is not Outcome.OK and reply.reply_class not in _CONTINUES
            if is_error and not step.use.goes_on_after(reply):
                is_first = not self.position
                return outcomes.stopped(operation, step, reply, self._changed, first=is_first)
            if step.use.is_checked and (reply.outcome is Outcome.FAIL or not step.changes):
                pass  # A check that has changed nothing says nothing about the flow's own effect.
            elif step.changes:
                self._changed = True
                self._unconfirmed = (
                    outcomes.unconfirmed(reply, self.flow) if reply.fields or is_error else None
                )
            elif step.name is not None and operation.verb in READ_ONLY:
                # A response such as 304 has no value, which does not mean that the key has none.
                self._unconfirmed = None if reply.outcome is Outcome.OK else reply
        self._node = reply.node
        if step.name is not None:
            latency = self.clock() - began if step.use.fields else 0.0
            self._name(step.name, step.use.named(step.name, reply, latency, is_error=is_error))
        return self.position + 1

    def _poll(
        self, request: tuple[CallStep, Arguments], poll: Poll, within: float
    ) -> Generator[Action, Any, tuple[Reply, bool]]:
        """Return the last reply, and whether the condition held in time."""
        step, attempts = request[0], Attempts(within, self.clock, poll.every, self._scope)
        had_items, vacuous = False, None
        while True:
            sent = self.clock()
            reply: Reply = yield request
            self._changed |= step.changes and reply.outcome is not Outcome.FAIL
            # A flow cannot drop its request as a scenario does. Without a time, it asks just once.
            if within and attempts.is_missed():
                return vacuous or reply, vacuous is not None
            scope = self._scope_after(step, poll, reply, self.clock() - sent)
            holds = scope is not None and _holds_yet(poll.until, scope)
            is_final = holds
            if poll.needs_items and scope is not None:
                had_items = had_items or (not holds and sees_items(poll.until, scope))
                is_final = holds and (had_items or not vacuous_part(poll.until, scope))
            if not is_final and (pause := attempts.pause()):
                yield pause
            if is_final or attempts.is_over():
                if had_items:
                    # A list that has become empty, as a queue does, has been checked.
                    self._vacuous[self.position + 1] = ""
                return reply, holds
            vacuous = reply if holds else None

    def _scope_after(self, step: CallStep, poll: Poll, reply: Reply, took: float) -> Scope | None:
        """Return the scope of a poll's condition, or None for an error that cannot meet it."""
        is_heeded = reply.reply_class in _CONTINUES or reply.fields.get("status") in poll.statuses
        if not (is_heeded or step.use.goes_on_after(reply)):
            return None
        visible = {VALUE_FIELD: reply.value, **reply.fields, **self.names}
        if step.name is not None:
            visible[step.name] = step.use.named(step.name, reply, took, is_error=not is_heeded)
        return self._scope_of(visible)

    def _keep_retry_marks(self, reply: Reply) -> None:
        self._retry_marks |= {mark: True for mark in RETRY_MARKS if mark in (reply.extra or ())}

    # --- other statements

    def _compute(self, step: FlowStep) -> int | Reply:
        scope, following = self._scope, self.position + 1
        match step:
            case FlowExpect():
                return self._check(step.condition)
            case FlowLet():
                value = rules.with_origin(held_of(step.value, scope), step.name, step.value, scope)
                if step.name in self.names:
                    self._growth.setdefault(step.name, GrowthCheck()).check(value.known)
                self._name(step.name, value)
            case FlowEnd():
                for name in step.names:
                    self.names.pop(name, None)
                # Only a sample of a scenario reads these, and a long loop would collect many.
                scope.replaced.clear()
                return step.next
            case FlowWhen():
                return following if is_true(step.value, scope) else step.exit
            case FlowFor():
                return self._next_value(step)
            case FlowWithin():
                deadline = TimeBound(rules.time_bound(step.value, scope), self.clock)
                self._limits += (_Limit(deadline, self.position, step.exit),)
        return following

    def _name(self, name: str, value: Any) -> None:
        if "," in name:
            require_parts(name, value, self._scope)
        self.names[name] = value

    def _check(self, condition: Any) -> int | Reply:
        try:
            values = None if is_true(condition, self._scope) else self._evidence(condition)
        except _MISTAKES:
            raise
        except Missing as missing:
            values = missing.message
        if values is not None:
            return outcomes.violated(describe(condition), values, self._node)
        if self.flow.has_quantifier and self._vacuous.get(self.position) != "":
            self._vacuous[self.position] = vacuous_part(condition, self._scope)
        return self.position + 1

    def _evidence(self, condition: Any) -> str:
        if not isinstance(condition, Expr):
            return "false"
        return ", ".join(evidence_lines(condition, Scope(self.names, self._scope.view)))

    def _next_value(self, step: FlowFor) -> int:
        # The progress is kept under a name that no plan can write, so that a checkpoint has it.
        progress = f"loop {self.position}"
        values, index = self.names.pop(progress, None) or (self._values_of(step), 0)
        if isinstance(values, FilteredOut):
            self._passed.update(self.flow.declared.checks_of_loop(self.position))
        if index == len(values):
            return step.exit
        self.names[progress] = values, index + 1
        if step.name is not None:
            item = values[index]
            self._name(step.name, item if type(item) is NamedValue else NamedValue(item))
        return self.position + 1

    def _values_of(self, step: FlowFor) -> Sequence[Any]:
        if isinstance(step, FlowPick):
            return rules.picked(step.value, step.weights, self._scope, self.flow.rng)
        if step.name is None:
            return range(rules.repetitions(step.value, self._scope))
        return rules.loop_values(step.value, self._scope)

    def _next_round(self, step: FlowUntil) -> Generator[Action, Any, int | Reply]:
        if rounds := self._rounds.pop(self.position, None):
            yield rounds.pause()
        else:
            rounds = Rounds(rules.time_bound(step.within, self._scope), self.clock)
        if _holds_yet(step.value, self._scope):
            return step.exit
        if rounds.begin_next():
            self._rounds[self.position] = rounds
            return self.position + 1
        text = f"`{describe(step.value)}` did not hold within {rounds.seconds:g} s"
        return outcomes.missed(text, self._node, self._changed)

    def _next_look(self, step: FlowDuring) -> Generator[Action, Any, int]:
        if (looks := self._looks.pop(self.position, None)) is None:
            looks = Looks(rules.length_of(step.value, self._scope), self.clock)
        elif (pause := looks.pause()) is None:
            return step.exit
        else:
            yield pause
        self._looks[self.position] = looks
        return self.position + 1


def _holds_yet(condition: Any, scope: Scope) -> bool:
    try:
        return is_true(condition, scope)
    except _MISTAKES:
        raise
    except _UNREADABLE:
        return False  # A pending result often lacks the fields of a finished one.


def _error_of_plan(mistake: WrongType | WrongItems, step: FlowStep) -> PlancError:
    """A mistake ends the scenario. If it only stopped the flow, it would count as an error."""
    error: PlancError
    if isinstance(mistake, WrongItems):
        error = CannotRun(mistake.as_error_of_plan, help=mistake.help)
    else:
        error = Inconclusive(f"the plan has a mistake in a flow: {mistake.message}")
    return _located(error, step)


def _located(error: PlancError, step: FlowStep) -> PlancError:
    if isinstance(step, FlowCall | FlowExpect | FlowWait | FlowUntil | FlowWithin):
        error.location = step.location
    return error
