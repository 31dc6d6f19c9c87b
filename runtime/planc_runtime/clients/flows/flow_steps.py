"""The steps of a flow and the rules for its outcome, as a generator that does no I/O.

A flow ends `fail` only if none of its requests can have taken effect.
"""

from collections.abc import Callable, Container, Generator, Sequence
from dataclasses import dataclass, field
from math import inf
from typing import Any, NamedTuple

from planc_runtime.clients.flows.flow_names import checkpoint
from planc_runtime.clients.flows.flow_results import READ_ONLY
from planc_runtime.clients.outcome import ACCEPTED, build_reply, class_of_unreadable
from planc_runtime.clients.spec import (
    Arguments,
    BoundStep,
    CallStep,
    CheckStep,
    DuringStep,
    EndStep,
    FlowSpec,
    ForStep,
    HeadStep,
    LetStep,
    OperationSpec,
    PauseStep,
    Scope,
    Seconds,
    UntilStep,
    WhenStep,
    WithinStep,
)
from planc_runtime.history.http_not_found import CREATING_VERBS
from planc_runtime.history.operation_kinds import (
    CHECKPOINTS,
    EXPECT,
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
from planc_runtime.plan.values.cell_texts import named_arguments
from planc_runtime.plan.values.nodeset import FilteredOut
from planc_runtime.plan.values.scope import response_name
from planc_runtime.plan.values.value_range_checks import GrowthCheck
from planc_vocabulary.operation_verbs import VERBS
from planc_vocabulary.scenario_facts import VALUE_FIELD

_CONTINUES = SUCCEEDED | {ReplyClass.REDIRECTED}
_NO_KEY = (ReplyClass.NOT_FOUND, ReplyClass.ABSENT)
_ACCEPTED = Reply(Outcome.UNKNOWN, error="202", error_class=ReplyClass.ACCEPTED)
_UNREADABLE = (LookupError, TypeError, ValueError, ArithmeticError)
_ROUND_PAUSE = 0.001
"""Lets time pass and other clients run, even if a round of `repeat until` sends nothing."""
_ROUNDING = 1e-6


class _Limit(NamedTuple):
    """The deadline of a `within` block that the flow is in."""

    deadline: float
    seconds: float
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
    return FlowRun(operation, flow, names, clock).through(range(len(flow.steps)))


@dataclass(slots=True)
class FlowRun:
    """The state of one run. The method for a step returns the next position, or the last reply."""

    operation: OperationSpec
    flow: FlowSpec
    names: dict[str, Any]
    clock: Callable[[], float]
    position: int = 0
    _node: str | None = None
    _changed: bool = False
    _retry_marks: dict[str, bool] = field(default_factory=dict)
    _unconfirmed: Reply | None = None
    _loop_times: dict[int, tuple[float, float]] = field(default_factory=dict)
    """The end and the seconds of each running loop that has a time."""
    _limits: tuple[_Limit, ...] = ()
    _growth: dict[str, GrowthCheck] = field(default_factory=dict)
    _passed: set[int] = field(default_factory=set)
    _vacuous: dict[int, str] = field(default_factory=dict)
    """The `vacuous_part` of each `expect`, which stays empty once a round has had items."""

    def through(self, positions: Container[int]) -> Steps:
        """Run until the flow stops, or its next step is not at one of these positions."""
        passed, saved, checkpoints = self._passed, {}, self.flow.checkpoints
        previous = -1
        result: int | Reply
        while (position := self.position) in positions:
            # A loop is resumed from its beginning, so the jump to its next round saves nothing.
            if checkpoints and position in checkpoints and position > previous:
                saved[position] = checkpoint(self.names)
            if isinstance(step := self.flow.steps[position], CallStep):
                result = yield from self._call(step)
            elif isinstance(step, PauseStep):
                result = yield from self._pause(step)
            else:
                if position < previous:
                    yield from self._pause_between_rounds(step)
                result = self._compute(step)
            if self._limits:
                result = self._unless_late(result)
            if isinstance(result, Reply):
                reply = _with_extra(result, {STOPPED_AT: position})
                break
            passed.add(position)
            previous, self.position = position, result
        else:
            reply = _completed(self.operation, self.names, self._node, self._unconfirmed)
        if self._retry_marks:
            reply = _with_extra(reply, self._retry_marks)
        if vacuous := [[at, part] for at, part in self._vacuous.items() if part]:
            reply = _with_extra(reply, {VACUOUS: vacuous})
        if checkpoints is None:
            return reply
        return _with_extra(reply, {PASSED: sorted(passed), CHECKPOINTS: list(saved.items())})

    def _pause(self, step: PauseStep) -> Generator[Action, Any, int | Reply]:
        try:
            seconds = step.seconds(self.names)
        except _UNREADABLE as problem:
            return self._unreadable(problem, step.text)
        yield seconds
        return self.position + 1

    def _pause_between_rounds(self, head: BoundStep) -> Generator[Action, Any]:
        if isinstance(head, UntilStep):
            yield _ROUND_PAUSE
        elif isinstance(head, DuringStep) and self.position in self._loop_times:
            end, _ = self._loop_times[self.position]
            yield max(0.0, min(head.every, end - self.clock()))

    def _unless_late(self, result: int | Reply) -> int | Reply:
        """Stop a flow that has missed the deadline of a block. A false `expect` says more."""
        late = min(self._limits)
        if isinstance(result, int):
            self._limits = tuple(each for each in self._limits if result < each.exit)
        elif WITNESS in (result.extra or ()):
            return result
        if self.clock() <= late.deadline + _ROUNDING:
            return result
        # The request that has stopped the flow may have taken effect.
        self._changed |= isinstance(result, Reply) and result.outcome is Outcome.UNKNOWN
        reply = self._missed(f"a block did not end within {late.seconds:g} s")
        return _with_extra(reply, {MISSED_BLOCK: late.head})

    def _missed(self, text: str) -> Reply:
        outcome = Outcome.UNKNOWN if self._changed else Outcome.FAIL
        return Reply(outcome, None, f"timeout: {text}", self._node, {}, ReplyClass.MISSED_DEADLINE)

    def _call(self, step: CallStep) -> Generator[Action, Any, int | Reply]:
        operation = self.operation
        try:
            request = step, step.arguments(self.names)
            times = step.poll and (step.poll.every(self.names), step.poll.within(self.names))
        except _UNREADABLE as problem:
            return self._unreadable(problem, step.operation)
        is_error = False
        began = self.clock() if step.use.fields else 0.0
        if times:
            reply, held, effect = yield from _poll(request, *times, self.names, self.clock)
            self._changed = self._changed or effect
            self._keep_retry_marks(reply)
            if not held:
                return _gave_up(operation, step, times[1], reply, self._changed)
            is_error = step.use.is_checked and reply.reply_class not in _CONTINUES
            self._unconfirmed = None
        else:
            reply = yield request
            self._keep_retry_marks(reply)
            is_error = reply.outcome is not Outcome.OK and reply.reply_class not in _CONTINUES
            if is_error and not step.use.goes_on_after(reply):
                return _stopped(operation, step, reply, self._changed, first=not self.position)
            if step.use.is_checked and (reply.outcome is Outcome.FAIL or not step.changes):
                pass  # A check that has changed nothing says nothing about the flow's own effect.
            elif step.changes:
                self._changed = True
                self._unconfirmed = (
                    _unconfirmed(reply, self.flow) if reply.fields or is_error else None
                )
            elif step.name is not None and operation.verb in READ_ONLY:
                # A response such as 304 has no value, which does not mean that the key has none.
                self._unconfirmed = None if reply.outcome is Outcome.OK else reply
        self._node = reply.node
        if step.name is not None:
            latency = self.clock() - began if step.use.fields else 0.0
            self._assign(step.name, step.use.named(step.name, reply, latency, is_error=is_error))
        return self.position + 1

    def _assign(self, name: str, value: Any) -> None:
        # A flow that goes on from a checkpoint has the name's earlier response beside it.
        self.names.pop(response_name(name), None)
        self.names[name] = value

    def _keep_retry_marks(self, reply: Reply) -> None:
        if reply.extra:
            self._retry_marks |= {mark: True for mark in RETRY_MARKS if mark in reply.extra}

    def _compute(self, step: CheckStep | LetStep | HeadStep | EndStep) -> int | Reply:
        following = self.position + 1
        if isinstance(step, CheckStep):
            if (values := step.violation(self.names)) is not None:
                return _violated(step, values, self._node)
            if step.vacuous_part and self._vacuous.get(self.position) != "":
                self._vacuous[self.position] = step.vacuous_part(self.names)
            return following
        if isinstance(step, EndStep):
            for name in step.names:
                self.names.pop(name, None)
                self.names.pop(response_name(name), None)
            return step.next
        try:
            match step:
                case LetStep():
                    value = step.value(self.names)
                    if step.name in self.names:
                        self._growth.setdefault(step.name, GrowthCheck()).check(value.known)
                    self._assign(step.name, value)
                    return following
                case WhenStep():
                    return following if step.holds(self.names) else step.exit
                case ForStep():
                    return self._next_value(step)
                case UntilStep():
                    return self._next_round(step)
                case DuringStep():
                    return self._next_observation(step)
                case WithinStep():
                    seconds = step.seconds(self.names)
                    limit = _Limit(self.clock() + seconds, seconds, self.position, step.exit)
                    self._limits += (limit,)
                    return following
        except _UNREADABLE as problem:
            return _with_extra(self._unreadable(problem, step.text), {WITNESS: str(problem)})

    def _next_value(self, step: ForStep) -> int:
        # The progress is kept under a name that no plan can write, so that a checkpoint has it.
        progress = f"loop {self.position}"
        values, index = self.names.pop(progress, None) or (step.values(self.names), 0)
        if isinstance(values.items, FilteredOut):
            self._passed.update(step.checks)
        if index == len(values.items):
            return step.exit
        self.names[progress] = values, index + 1
        if step.name is not None:
            self._assign(step.name, values.named(index))
        return self.position + 1

    def _time_of_loop(self, duration: Seconds) -> tuple[float, float]:
        if self.position not in self._loop_times:
            seconds = duration(self.names)
            self._loop_times[self.position] = self.clock() + seconds, seconds
        return self._loop_times[self.position]

    def _next_round(self, step: UntilStep) -> int | Reply:
        deadline, seconds = self._time_of_loop(step.within)
        if _holds_yet(step.holds, self.names):
            del self._loop_times[self.position]
            return step.exit
        if self.clock() < deadline:
            return self.position + 1
        return self._missed(f"`{step.text}` did not hold within {seconds:g} s")

    def _next_observation(self, step: DuringStep) -> int:
        """The round that begins when the time is over is the last one."""
        end, seconds = self._time_of_loop(step.seconds)
        if end == -inf:
            del self._loop_times[self.position]
            return step.exit
        if self.clock() >= end - _ROUNDING:
            self._loop_times[self.position] = -inf, seconds
        return self.position + 1

    def _unreadable(self, problem: Exception, reader: str) -> Reply:
        error = f"cannot read the answer: {problem}, for `{reader}`"
        return Reply(Outcome.UNKNOWN, None, error, self._node, {}, class_of_unreadable(problem))


def _with_extra(reply: Reply, extra: dict[str, Any]) -> Reply:
    reply.extra = {**(reply.extra or {}), **extra}
    return reply


def _violated(step: CheckStep, values: str, node: str | None) -> Reply:
    error, extra = (
        f"expectation failed: {step.text}: {values}",
        {EXPECT: step.text, WITNESS: values},
    )
    return Reply(Outcome.UNKNOWN, None, error, node, {}, ReplyClass.VIOLATED, extra)


def _unconfirmed(reply: Reply, flow: FlowSpec) -> Reply | None:
    """Return a reply if it does not prove that its request has taken effect."""
    if reply.outcome is not Outcome.OK:
        return reply
    return _ACCEPTED if reply.fields.get("status") == ACCEPTED and not flow.accepts_202 else None


def _poll(
    request: tuple[CallStep, Arguments],
    every: float,
    within: float,
    names: Scope,
    clock: Callable[[], float],
) -> Generator[Action, Any, tuple[Reply, bool, bool]]:
    """Return the last reply, whether the condition held, and whether data may have changed."""
    step, deadline, changed = request[0], clock() + within, False
    poll = step.poll
    assert poll is not None
    while True:
        sent = clock()
        reply: Reply = yield request
        changed = changed or (step.changes and reply.outcome is not Outcome.FAIL)
        status = reply.fields.get("status")
        is_heeded = reply.reply_class in _CONTINUES or status in poll.statuses
        if is_heeded or step.use.goes_on_after(reply):
            visible = {VALUE_FIELD: reply.value, **reply.fields, **names}
            if step.name is not None:
                latency = clock() - sent
                visible[step.name] = step.use.named(
                    step.name, reply, latency, is_error=not is_heeded
                )
                visible.pop(response_name(step.name), None)
            if _holds_yet(poll.until, visible):
                return reply, True, changed
        if (left := deadline - clock()) <= 0:
            return reply, False, changed
        yield min(every, left)


def _holds_yet(condition: Callable[[Scope], bool], names: Scope) -> bool:
    try:
        return condition(names)
    except _UNREADABLE:
        return False  # A pending result often lacks the fields of a finished one.


def _gave_up(
    operation: OperationSpec, step: CallStep, within: float, last: Reply, changed: bool
) -> Reply:
    error = f"timeout: `{step.operation}` did not meet its condition within {within:g} s"
    error += f" (last error: {last.error})" if last.error else ""
    found = ReplyClass.MISSED_DEADLINE
    is_missing = (last.error_class or last.reply_class) in _NO_KEY
    if is_missing and operation.verb == "read" and _concerns_key(operation, step):
        found = ReplyClass.NEVER_FOUND
    outcome = Outcome.UNKNOWN if changed else Outcome.FAIL
    return Reply(outcome, error=error, node=last.node, error_class=found)


def _stopped(
    operation: OperationSpec, step: CallStep, reply: Reply, changed: bool, *, first: bool
) -> Reply:
    """Return the reply of a flow that a request has stopped. It has the class of that request."""
    found = reply.reply_class
    bare = first and found is not ReplyClass.NOT_FOUND
    error = reply.error if bare else f"{reply.error}: in `{step.operation}`"
    if found is ReplyClass.NOT_FOUND and not _can_be_absent(operation, step, changed):
        found = ReplyClass.DENIED
    outcome = Outcome.UNKNOWN if changed else reply.outcome
    return Reply(outcome, None, error, reply.node, reply.fields, found, reply.extra)


def _can_be_absent(operation: OperationSpec, step: CallStep, changed: bool) -> bool:
    """Return whether a step that found nothing can mean that the flow's key does not exist."""
    if not _concerns_key(operation, step):
        return False
    if operation.verb in CREATING_VERBS:
        return step.changes
    # Any other flow that misses something after a change has probably lost its own data.
    return operation.verb in VERBS or not changed


def _concerns_key(operation: OperationSpec, step: CallStep) -> bool:
    return step.has_arguments or not operation.parameters


def _completed(
    operation: OperationSpec, names: Scope, node: str | None, unconfirmed: Reply | None
) -> Reply:
    reply = build_reply(operation, Outcome.OK, names, {})
    reply.node = node
    if unconfirmed and reply.outcome is Outcome.OK and operation.verb in VERBS:
        found = unconfirmed.reply_class
        if found is not ReplyClass.ACCEPTED or operation.verb != "enqueue":
            reply.outcome, reply.error = Outcome.UNKNOWN, unconfirmed.error
            reply.error_class = found
    return reply
