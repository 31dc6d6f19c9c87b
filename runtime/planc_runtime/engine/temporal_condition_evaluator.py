"""Evaluator of the temporal conditions `eventually`, `stays`, `always`, `never` and `wait until`.

Each condition is evaluated again after every observation, and an invariant also whenever a node
starts, ends or pauses. It is undecided if a node is down, there is no leader, or a node reports no
status, and `eventually` then keeps waiting. The looks become a claim, for `judge/conditions.py`.
"""

import asyncio
import contextlib
import contextvars
import itertools
import math
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.calls.fanout import Fanout
from planc_runtime.engine.control_hooks import ControlHooks, InvariantCheck
from planc_runtime.engine.monitor.absences import Absences
from planc_runtime.engine.monitor.condition_sampler import (
    Quiet,
    Sample,
    sample_condition,
    sample_without_requests,
)
from planc_runtime.engine.monitor.status_poller import EARLY_LOOKS, SILENCE_GRACE, Observer
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.patience import PROMPT
from planc_runtime.engine.record.claims import Awaited, Evidence, Extension, Look, Looked, Watched
from planc_runtime.engine.state.eval_context import STEP_NAMES, EvalContext
from planc_runtime.engine.state.node_observation_history import Observations
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.errors import (
    CannotRun,
    Inconclusive,
    Overloaded,
    PlancError,
    StepFailed,
    UserCodeFailed,
)
from planc_runtime.faults.statement_completion_tracker import lasted_enough
from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.exchange import QuotingError, RequestFailed
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.expr import AsyncExpr, Qualified, describe, subexpressions
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.statements.expectations import AWAITS_PROGRESS, LAST_LOOK, judges_load
from planc_runtime.plan.values.evaluation_errors import Missing, WrongItems
from planc_runtime.results.summary import PartSummary, Reason
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_runs import Run
lazy from planc_runtime.engine.calls.target_node_resolver import failing_over
lazy from planc_runtime.engine.judge.conditions import after_bound, ended_early, judge_condition
lazy from planc_runtime.engine.monitor.condition_observation_coverage import (
    describe_visibility,
    unseen_role,
    visible_times,
)
lazy from planc_runtime.engine.monitor.role_readings import describe_roles
lazy from planc_runtime.plan.expressions.empty_lists import checked_nothing, has_quantifier
lazy from planc_runtime.plan.statements.load_conditions import (
    only_counts_requests,
    reads_only_requests,
)
lazy from planc_runtime.plan.statements.rules import POLL_INTERVAL, Attempts, Looks

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.calls.dead_nodes import DeadNodes

_PROGRESS_STEP, _SHORTEST_PAUSE = 0.01, 0.001
"""A wait for a number of requests looks again after this share of the time since its run began.

A short load can end between two polls. This misses the number by about 1%, at any rate.
"""
_PASS, _HOLDS = Quiet(True, shows_values=True), Quiet(True)
_ROUTINE_PASS = Looked(Look(True, ("it holds",)), wanted="")
_REFUSED = "refused"
"""The answer of every attempt that an error has ended. Other words for it are no progress."""

OnMiss = Callable[[Sample], None] | None
"""Gets each attempt of a call that has not ended a wait."""
LoadSpan = tuple[float, float]
"""The start and the end of a load that has just ended."""


class WaitTimedOut(RequestFailed):
    """The condition that a step waited for did not become true in time."""

    is_timeout = True


class WaitUndecided(QuotingError, Inconclusive):
    """The condition that a step waited for could never be evaluated."""

    is_timeout = True


class WaitOverloaded(QuotingError, Overloaded):
    """A wait has timed out, but a busy host may explain that."""


@dataclass(frozen=True, slots=True)
class Conditions:
    """Evaluator of conditions, at one instant or over time."""

    topology: Topology
    context: EvalContext
    recorder: Recorder
    observations: Observations
    extender: WaitExtender
    observer: Observer
    fanout: Fanout
    controls: ControlHooks
    dead_nodes: Callable[[], DeadNodes]
    is_down_for_good: Callable[[ClusterNode], bool]
    backs_off: bool = False
    """Whether a call is repeated less often as it keeps failing."""
    on_monitor: list[Callable[[InvariantMonitor], None]] = field(default_factory=list)
    watching: list[InvariantMonitor] = field(default_factory=list)
    """The monitors that follow the observations now."""

    async def show_invariants(self) -> None:
        """Let the invariants see what a step has done, which the next one may undo."""
        await self.context.refresh([each.condition for each in self.watching], patient=False)

    def leaves_out(self, condition: Any) -> bool:
        """Return whether this is a stress run, and only the declared load can decide a check."""
        is_left = self.recorder.summary.run is Run.STRESS and judges_load(condition)
        if is_left:
            self.recorder.leave_unmeasured()
        return is_left

    def why_in_vain(self, condition: Any) -> str:
        """Return the dead nodes because of which a false condition stays so, or ""."""
        return self.dead_nodes().of_condition(condition) if self.topology.dead_nodes() else ""

    async def unless_in_vain(
        self, condition: Any, within: float, since: float, on_miss: OnMiss = None
    ) -> tuple[float | None, Sample, str]:
        """Like `becomes_true`, but end early, and say why, if the condition needs a dead node."""
        began, early_end = self.context.now(), asyncio.timeout(None)

        async def end_if_dead() -> None:
            while not self.why_in_vain(condition):
                await self.context.observed()
            # If the exit itself ends the scenario, the missed wait is no second violation.
            self.observer.check_exits()
            await self.context.observed()
            early_end.reschedule(0)

        try:
            async with early_end:
                watcher = asyncio.create_task(end_if_dead())
                try:
                    return *await self.becomes_true(condition, within, since, on_miss), ""
                finally:
                    watcher.cancel()
        except TimeoutError:
            if not early_end.expired():
                raise
        if isinstance(condition, CallCondition):
            last = await self.sample_call(condition, since)
        else:
            last = await sample_condition(condition, self.context, self.observations, since)
        if last.holds:
            return self.context.now() - began, last, ""
        return None, last, self.why_in_vain(condition)

    async def becomes_true(
        self, condition: Any, within: float, since: float, on_miss: OnMiss = None
    ) -> tuple[float | None, Sample]:
        """Wait until a condition holds. Return the elapsed seconds or None, and the last sample."""
        nodes = self.context.nodes_to_poll(condition, over_time=True)
        with self.observations.watching(nodes), self.observer.hurrying(nodes):
            return await self._wait(condition, within, since, on_miss)

    async def _wait(
        self, condition: Any, within: float, since: float, on_miss: OnMiss
    ) -> tuple[float | None, Sample]:
        clock = self.context.now
        began, context = clock(), self.context
        # The evidence of a miss needs another look, which must not send a request.
        fetches = any(isinstance(each, AsyncExpr) for each in subexpressions(condition))
        quiet = None if fetches else Quiet.of(condition, False)
        was_false = had_items = False
        if quiet is not None and quiet.is_plain:
            # The last poll cannot end the wait, but it can show that a fault has been felt.
            earlier = await sample_condition(condition, context, self.observations, since, quiet)
            was_false = earlier.holds is False
        await context.refresh(condition, patient=False)
        if isinstance(condition, CallCondition):
            return await self._retry_call(condition, within, since, on_miss)
        polled = clock()
        last = await sample_condition(condition, context, self.observations, since, quiet)
        if last.holds and not was_false:
            return clock() - polled, last
        follows_progress = _follows_progress(condition)
        while not last.holds:
            was_false = was_false or last.holds is False
            had_items = had_items or last.sees_items
            remaining = began + within - clock()
            if remaining <= 0 or last.is_type_error:
                if quiet is not None:
                    last = await sample_condition(condition, context, self.observations, since)
                return None, last
            if follows_progress:
                since_start = clock() - context.origin()
                remaining = min(remaining, max(_SHORTEST_PAUSE, _PROGRESS_STEP * since_start))
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(remaining):
                    await self.context.observed()
            last = await sample_condition(condition, context, self.observations, since, quiet)
        return clock() - began, _after_misses(last, was_false, had_items)

    async def _retry_call(
        self, condition: CallCondition, within: float, since: float, on_miss: OnMiss
    ) -> tuple[float | None, Sample]:
        """Repeat a call until it has the expected outcome. A call in flight at the deadline is
        dropped.
        """
        began = self.context.now()
        last = Sample(None, [f"{condition.step.describe()} had not completed"])
        every = condition.poll and condition.poll.every
        await self.context.prepare(every)
        clock, scope = self.context.now, self.context.scope()
        early = EARLY_LOOKS[0] if self.topology.world.real_time else POLL_INTERVAL
        attempts = Attempts(
            within, clock, every, scope, first_pause=early, backs_off=self.backs_off
        )
        had_items, refused_since = False, None
        with contextlib.suppress(TimeoutError), failing_over(condition):
            async with asyncio.timeout(within):
                for attempt in itertools.count():
                    sent = clock()
                    last = await self.sample_call(condition, since)
                    if last.holds:
                        last = _after_misses(last, attempt > 0, had_items)
                        return self.context.now() - began, last
                    had_items = had_items or last.sees_items
                    if not _is_refusal(last) or _evidence_of(last, clock() - sent) is Evidence.SLOW:
                        refused_since = None
                    elif refused_since is None:
                        refused_since = clock()
                    last = replace(last, refused_since=refused_since)
                    if last.is_type_error:
                        break
                    if on_miss is not None:
                        on_miss(last)
                    await asyncio.sleep(attempts.pause())
                    if attempts.is_over():
                        break
        return None, last

    async def sample_call(
        self,
        condition: CallCondition,
        since: float,
        wanted: bool = True,
        quiet: Quiet | None = None,
    ) -> Sample:
        """Make a call on every node that it names. The condition has to be `wanted` on each."""

        def sample_one(step: Step) -> Awaitable[Sample]:
            own = condition if step is condition.step else replace(condition, step=step)
            return sample_condition(own, self.context, self.observations, since, quiet)

        try:
            samples = await self.fanout.on_each_node(condition.step, sample_one)
        except Inconclusive as no_target:
            return Sample(None, unknowns=[no_target.message])
        except StepFailed as no_target:
            if condition.wanted in ("fails", "late") and wanted:
                return Sample(None, unknowns=[f"the call was never sent: {no_target.message}"])
            return Sample(False if wanted else None, [no_target.message])
        except WrongItems as mistake:
            raise CannotRun(mistake.as_error_of_plan, help=mistake.help) from None
        except Missing as missing:
            return Sample(None, [missing.message])
        if len(samples) == 1:
            return next(iter(samples.values()))
        refuted = {
            node: each
            for node, each in samples.items()
            if each.holds is not wanted and not each.unseen
        }
        deciding = (
            refuted or {node: each for node, each in samples.items() if each.unseen} or samples
        )
        return replace(
            min(deciding.values(), key=lambda e: (e.is_type_error, not wanted and not e.holds)),
            seen=[f"on {node}: {text}" for node, each in deciding.items() for text in each.seen],
            quotes=[*each.quotes for each in deciding.values()],
            calls=[*each.calls for each in deciding.values()],
            doubt=next((f"on {node}: {e.doubt}" for node, e in deciding.items() if e.doubt), ""),
            vacuous_part=min(each.vacuous_part for each in deciding.values()),
            unknowns=[
                f"on {node}: {text}" for node, each in deciding.items() for text in each.unknowns
            ],
        )

    async def sample_now(self, condition: Any, *, shows_values: bool = True) -> Sample:
        """Poll what a condition reads and evaluate it, waiting briefly for unresponsive nodes.

        Without `shows_values`, a sample that holds has no evidence.
        """
        if nodes := self.context.nodes_to_poll(condition):
            await self.observer.poll_now(nodes)
        clock = self.context.now
        began = clock()
        if isinstance(condition, CallCondition):
            # Only its evidence shows whether a failed call was rejected.
            is_described = shows_values or condition.wanted == "fails"
            return await self.sample_call(condition, began, quiet=None if is_described else _HOLDS)
        quiet = _PASS if shows_values else _HOLDS
        look = partial(sample_condition, condition, self.context, self.observations, began, quiet)
        sample = await look()
        while sample.awaits_nodes and clock() - began < SILENCE_GRACE:
            await self.context.observed()
            sample = await look()
        return sample

    async def look(self, condition: Any) -> Looked:
        """Evaluate a condition now, on each node that its calls name."""
        is_routine = self.context.is_routine_round
        found = await self.sample_now(condition, shows_values=not is_routine)
        self._require_items(condition, found)
        is_pass = is_routine and found.holds and not found.doubt
        if is_pass and not unseen_role(condition, found.roles, self.context, self.observations):
            return _ROUTINE_PASS
        look = look_of(found, is_wanted=bool(found.holds))
        return self._with_roles(Looked(look, wanted=describe(condition)), condition, found)

    async def eventually(self, condition: Any, within: float) -> tuple[Awaited, Sample]:
        """Wait for a condition. Also return the sample of its last look within the bound."""
        began, extension = self.context.now(), None
        with failing_over(condition):
            after, in_time, dead = await self._with_items(condition, within, began)
            last = in_time
            if after is None and not dead:
                extension, last = await self._extend(condition, within, began, last)
        self._require_items(condition, last)
        wanted = f"true within {within:g} s: {describe(condition)}"
        look = look_of(last, is_wanted=after is not None)
        claim = Awaited(within, look, after, dead, extension, wanted=wanted)
        return self._with_roles(claim, condition, in_time), in_time

    async def _with_items(
        self, condition: Any, within: float, began: float
    ) -> tuple[float | None, Sample, str]:
        """Like `unless_in_vain`, but go on while only an empty list makes the condition true."""
        after, last, dead = await self.unless_in_vain(condition, within, began)
        while after is not None and last.vacuous_part:
            left = began + within - self.context.now() - POLL_INTERVAL
            if left <= 0:
                break
            await asyncio.sleep(POLL_INTERVAL)
            is_true, later, dead = await self.unless_in_vain(condition, left, began)
            if later.holds is None:
                return after, last, ""  # The deadline may have cut a call short.
            after, last = None if is_true is None else self.context.now() - began, later
        return after, last, dead

    def _require_items(self, condition: Any, last: Sample) -> None:
        part = last.vacuous_part if last.holds else ""
        _note_items(self.recorder, self.context.location, condition, part)

    def _with_roles[Claim: (Looked, Awaited)](
        self, claim: Claim, condition: Any, last: Sample
    ) -> Claim:
        if last.holds:
            role = unseen_role(condition, last.roles, self.context, self.observations)
            claim = replace(claim, unseen_role=role or "")
        if judge_condition(claim).result is Result.PASSED:
            return claim
        return replace(claim, role_readings=tuple(self._role_readings(condition, last)))

    def _role_readings(self, condition: Any, last: Sample) -> list[str]:
        return role_readings(condition, last.roles, self.context, self.recorder)

    def _explained(self, error: QuotingError, condition: Any, last: Sample) -> QuotingError:
        error.role_readings = self._role_readings(condition, last)
        return error

    async def wait_until(self, condition: Any, within: float, on_miss: OnMiss = None) -> Sample:
        """Wait for a sample that meets a condition. Raises WaitTimedOut, or Inconclusive."""
        began = self.context.now()
        follows_progress = _follows_progress(condition)
        if judges_load(condition) and not follows_progress:
            self.context.view.require_declared_load()
        with failing_over(condition):
            with _with_names({AWAITS_PROGRESS: True} if follows_progress else {}):
                after, last, dead = await self.unless_in_vain(condition, within, began, on_miss)
            if after is not None:
                return last
            if follows_progress:
                self.context.view.require_declared_load()  # No other load has to get that far.
            if dead:
                raise self._explained(_in_vain(last, within, dead), condition, last)
            extension, last = await self._extend(condition, within, began, last)
        if extension is None or extension.evidence is not Evidence.HOLDS:
            raise self._explained(not_in_time(last, within, extension), condition, last)
        self.extender.mention(f"`wait until {describe(condition)}`", within, extension)
        return last

    async def _extend(
        self, condition: Any, within: float, since: float, last: Sample
    ) -> tuple[Extension | None, Sample]:
        """Go on waiting if the host was busy. Return the result and the last sample."""
        if last.is_type_error:
            return None, last

        async def attempt() -> Evidence:
            nonlocal last
            began = self.context.now()
            if isinstance(condition, CallCondition):
                last = await self.sample_call(condition, since)
            else:
                if last.unknowns:
                    # Only the duration of a poll shows whether a node is slow or refuses it.
                    await self.observer.poll_now(self.context.nodes_to_poll(condition))
                last = await sample_condition(condition, self.context, self.observations, since)
            return _evidence_of(last, self.context.now() - began)

        try:
            with self.observations.watching(self.context.nodes_to_poll(condition, over_time=True)):
                extension = await self.extender.extend(
                    since,
                    within,
                    attempt,
                    POLL_INTERVAL,
                    lambda: _REFUSED if _is_refusal(last) else evidence(last),
                    unchanged_since=last.refused_since,
                )
            return extension, last
        except asyncio.CancelledError:
            if cause := self.extender.overload.explain_delay(since):
                text = f"{describe(condition)} was not true after {within:g} s, but {cause}"
                self.recorder.doubt(Reason(kind=ResultKind.OVERLOAD, text=text))
            raise

    async def stays(
        self, condition: Any, seconds: float, cut: Callable[[Watched], object] | None = None
    ) -> Watched:
        """Check that a condition holds from now on for a number of seconds.

        `cut` receives the claim if the enclosing block ends just before that time is over.
        """
        monitor = self.monitor(condition, True, None)
        wanted = f"true for {seconds:g} s: {describe(condition)}"
        await monitor.prepare()
        try:
            if isinstance(monitor, CallMonitor):
                await monitor.watch_for(seconds)
            else:
                async with asyncio.timeout(seconds):
                    await monitor.watch(until_violated=True)
        except TimeoutError:
            await monitor.look_at_load(None)
        except asyncio.CancelledError:
            watched = self.context.now() - monitor.since
            if cut is not None and lasted_enough(watched, seconds):
                monitor.require_items(self.context.location)
                cut(replace(monitor.claim(wanted), cut_after=watched))
            raise
        monitor.require_items(self.context.location)
        return monitor.claim(wanted)

    def load_expired(self, last: Sample, seconds: float, since: float, dead: str) -> PlancError:
        """Return the error of a `run ... until`, whose wait cannot be extended without its load."""
        if dead:
            return self._explained(_in_vain(last, seconds, dead), None, last)
        cause = self.extender.overload.explain_delay(since)
        extension = Extension(Evidence.SLOW, seconds, cause) if cause else None
        return self._explained(not_in_time(last, seconds, extension), None, last)

    def monitor(
        self, condition: Any, wanted: bool, location: SourceLocation | None
    ) -> InvariantMonitor:
        """Return a monitor for `always` if `wanted` is true, and for `never` otherwise."""
        make = (
            partial(CallMonitor, conditions=self)
            if isinstance(condition, CallCondition)
            else InvariantMonitor
        )
        monitor = make(
            condition,
            wanted,
            self.topology,
            self.context,
            self.recorder,
            self.observations,
            self.controls,
            location,
            self.watching,
            Absences(self.topology, self.is_down_for_good),
            is_left_out=self.leaves_out(condition),
        )
        for listener in self.on_monitor:
            listener(monitor)
        return monitor


def _follows_progress(condition: Any) -> bool:
    return judges_load(condition) and only_counts_requests(condition)


@contextlib.contextmanager
def _with_names(names: Mapping[str, Any]) -> Iterator[None]:
    token = STEP_NAMES.set({**STEP_NAMES.get(), **names})
    try:
        yield
    finally:
        STEP_NAMES.reset(token)


def _after_misses(last: Sample, was_false: bool, had_items: bool) -> Sample:
    """A list that has become empty, as a queue does, has been checked."""
    part = "" if had_items else last.vacuous_part
    return replace(last, follows_false=was_false, vacuous_part=part)


def _note_items(
    recorder: Recorder, location: SourceLocation | None, condition: Any, vacuous_part: str
) -> None:
    """Like the body of a loop, the condition in `all` must be evaluated in some execution."""
    reason = vacuous_part and checked_nothing(vacuous_part)
    if has_quantifier(condition):
        # The text of the condition would not do, because it has the values of loop variables.
        recorder.pending.at_least_once(location, recorder.config.line(location).text, reason)


def role_readings(
    condition: Any, roles: Iterable[tuple[str, str]], context: EvalContext, recorder: Recorder
) -> list[str]:
    return describe_roles(condition, roles, context, recorder.config)


def not_in_time(last: Sample, seconds: float, extension: Extension | None) -> QuotingError:
    """Return a failure with the last observed values, or the reason why a wait is inconclusive."""
    seen = "; ".join(evidence(last))
    if last.is_type_error:
        return WaitUndecided(f"the condition could not be evaluated: {seen}", *last.quotes)
    if last.unseen:
        measured = f"the condition could not be evaluated within {seconds:g} s"
        return WaitUndecided(f"{measured}: {seen}", *last.quotes)
    measured = f"the condition did not become true within {seconds:g} s{after_bound(extension)}"
    if extension is not None and extension.evidence is Evidence.SLOW:
        measured = f"inconclusive: {measured}, but {extension.cause}"
        return WaitOverloaded(f"{measured}: {seen}", *last.quotes)
    return WaitTimedOut(f"{measured}: {seen}", *last.quotes)


def _in_vain(last: Sample, seconds: float, dead: str) -> QuotingError:
    return not_in_time(replace(last, seen=[*last.seen, ended_early(dead)]), seconds, None)


def _evidence_of(sample: Sample, seconds: float) -> Evidence:
    """Return what a sample shows that took some seconds."""
    if sample.holds:
        return Evidence.HOLDS
    if any(call.late for call in sample.calls):
        return Evidence.SLOW
    # A successful response with wrong data is wrong however long it took.
    has_data = bool(sample.calls) and all(call.ok for call in sample.calls)
    return Evidence.WRONG if has_data or seconds < PROMPT else Evidence.SLOW


def _is_refusal(sample: Sample) -> bool:
    return bool(sample.calls) and not any(call.ok for call in sample.calls)


def look_of(sample: Sample, *, is_wanted: bool = False) -> Look:
    """Nobody reads the requests of a look that `is_wanted`, so they are not quoted."""
    return Look(
        sample.holds,
        tuple(sample.seen),
        tuple(evidence(sample)),
        sample.unknowns[0] if sample.unseen else "",
        sample.condition_error,
        sample.is_type_error,
        sample.doubt,
        () if is_wanted and not sample.doubt else sample.examples,
    )


def evidence(last: Sample) -> list[str]:
    """Return the observed values of a sample, and the reasons why others are unknown."""
    condition_error = [last.condition_error] if last.condition_error else []
    return list(dict.fromkeys([*condition_error, *last.seen, *last.unknowns]))


@dataclass(eq=False, slots=True)
class InvariantMonitor:
    """Monitor that evaluates an `always` or `never` condition after every observation."""

    condition: Any
    wanted: bool
    """True for `always`, False for `never`."""
    topology: Topology
    context: EvalContext
    recorder: Recorder
    observations: Observations
    controls: ControlHooks
    location: SourceLocation | None
    watching: list[InvariantMonitor]
    """See `Conditions`."""
    absences: Absences
    is_left_out: bool = field(default=False, kw_only=True)
    """Whether only another run decides it."""
    doubt: str = field(default="", kw_only=True)
    """An observation in which a measure may have violated the condition."""
    since: float = field(init=False)
    part: PartSummary | None = field(init=False)
    _first_look: asyncio.Future[None] | None = None
    samples: int = 0
    unobserved: int = 0
    """The number of observations that were undecided because nodes did not respond."""
    violation: Sample | None = None
    violated_at: float = 0.0
    mistyped: Sample | None = None
    """The first observation with a type error."""
    roles_at_violation: Sequence[str] = ()
    unknown: Sequence[str] = ()
    qualified: Sequence[Qualified] = ()
    roles: dict[tuple[str, str], None] = field(default_factory=dict)
    vacuous_part: str | None = None
    """See `Sample`. It is "" once an observation has had items, and None before the first."""
    quiet: Quiet = field(init=False)

    def __post_init__(self) -> None:
        self.since = self.context.now()
        self.part = self.recorder.part
        self.quiet = Quiet.of(self.condition, self.wanted)

    async def prepare(self) -> None:
        """Poll what the condition reads, so that `watch` does not begin with an earlier state."""
        await self.context.refresh(self.condition, patient=False)
        self.since = self.context.now()

    def start(self) -> tuple[asyncio.Task[None], Awaitable[None]]:
        """Prepare and watch in a new task. Also return the wait for the first observation."""

        async def prepare_and_watch() -> None:
            try:
                await self.prepare()
                await self.watch()
            finally:
                self._end_first_look()

        self._first_look = first_look = asyncio.get_running_loop().create_future()
        return asyncio.create_task(prepare_and_watch()), first_look

    def _end_first_look(self) -> None:
        if self._first_look is not None and not self._first_look.done():
            self._first_look.set_result(None)

    async def watch(self, *, until_violated: bool = False) -> None:
        """Evaluate the condition until cancelled. The first violation is kept as the evidence."""
        with self._looking_at_changes(), self._polling():
            while True:
                await self.once()
                if self.violation is not None and until_violated:
                    return
                if not until_violated:
                    await self.controls.invariant_observed(self, last=False)
                await self.context.observed()

    def _polling(self) -> contextlib.AbstractContextManager[None]:
        nodes = self.context.nodes_to_poll(self.condition, over_time=True)
        return self.observations.watching(nodes)

    @contextlib.contextmanager
    def _looking_at_changes(self) -> Iterator[None]:
        """Evaluate the condition at each change of a node, since a restart can fit between two
        polls.
        """
        task, variables = asyncio.current_task(), contextvars.copy_context()
        assert task is not None
        cancellations = task.cancelling()

        def look(by_poll: bool) -> None:
            # A poll wakes this task, unless it waits for a request of the condition.
            is_woken = by_poll and self.quiet.is_plain
            # A block heals its faults as soon as it has cancelled this task.
            if not is_woken and task.cancelling() == cancellations:
                variables.run(self.look)

        self.observations.on_change.append(look)
        self.watching.append(self)
        try:
            yield
        finally:
            self.observations.on_change.remove(look)
            self.watching.remove(self)

    def look(self) -> None:
        """Look for a violation in the current state. It is not counted as an observation."""
        if self.violation is None and not self.is_left_out:
            found = sample_without_requests(
                self.condition, self.context, self.observations, self.since, self.quiet
            )
            self._keep_violation(found.of_running_nodes())

    def keep_absences(self) -> None:
        """Remember the nodes that are still down, before the end of the scenario starts them."""
        if self.is_left_out:
            return
        found = sample_without_requests(self.condition, self.context, self.observations, self.since)
        # A condition that needs a request has only its latest observation.
        if not found.unknowns:
            self.absences.note(found, self.since, self.context.now())
        self.absences.finish()

    def look_at_roles(self) -> None:
        """See `Invariant`."""
        if self.violation is None:
            for node in self.topology.nodes():
                self.observations.record_role(node)
            self.look()

    def _keep_violation(self, sample: Sample) -> None:
        if sample.is_type_error:
            self.mistyped = self.mistyped or sample
            return
        is_violated = sample.holds is (not self.wanted) or bool(sample.condition_error)
        if is_violated and self.violation is None:
            self.violation, self.violated_at = sample, self.context.now()
            self.roles_at_violation = self._role_readings(sample.roles)
            # A `stays` has no location here, and is recorded at once.
            if self.location is not None:
                verdict = judge_condition(self.claim())
                self.recorder.announce(self.location, verdict.wanted, verdict.measured)

    async def finish(self, load: LoadSpan | None = None) -> None:
        """Evaluate the condition at its end, while `watch` still runs."""
        await self.context.refresh(self.condition, patient=False)
        await self._look_afresh(load)
        await self.controls.invariant_observed(self, last=True)

    async def look_at_load(self, load: LoadSpan | None) -> None:
        """Evaluate a condition on the load, whose measures may be a second old otherwise."""
        if judges_load(self.condition):
            await self._look_afresh(load)

    async def look_at_late_responses(self, load: LoadSpan) -> None:
        """Judge the requests that were in flight when a load ended, which are its slowest."""
        # The faults of the block are healed by now, so the nodes are no longer as they were.
        if judges_load(self.condition) and reads_only_requests(self.condition):
            await self._look_afresh(load)

    async def _look_afresh(self, load: LoadSpan | None) -> None:
        with _with_names({LAST_LOOK: load}):
            await self.once()

    async def sample(self) -> Sample:
        found = await sample_condition(
            self.condition, self.context, self.observations, self.since, self.quiet
        )
        self.absences.note(found, self.since, self.context.now())
        return found.of_running_nodes()

    async def once(self) -> None:
        if self.is_left_out:
            self._end_first_look()
            return
        try:
            sample = await self.sample()
        except UserCodeFailed as error:
            # A failed `assert` ends the scenario, unless it is a known bug.
            if error.exception or not self.recorder.known_bug_at(self.location):
                raise
            sample = Sample(not self.wanted, [error.message])
        self._end_first_look()
        self.roles.update(dict.fromkeys(sample.roles))
        self.qualified = sample.qualified or self.qualified
        if sample.holds is None:
            self.unknown = evidence(sample)
            self.unobserved += bool(sample.unknowns)
            self.doubt = self.doubt or (sample.doubt if sample.lacks_measure else "")
        else:
            self.samples += 1
            if self.vacuous_part != "":
                self.vacuous_part = sample.vacuous_part
                # One observation with items is enough, so the later ones need not look for them.
                self.quiet = self.quiet._replace(may_quantify=bool(sample.vacuous_part))
        self._keep_violation(sample)
        if self.violation is not None and not self.recorder.known_bug_at(self.location):
            self.recorder.check_failed(self.location)

    def _role_readings(self, roles: Iterable[tuple[str, str]]) -> list[str]:
        return role_readings(self.condition, roles, self.context, self.recorder)

    def claim(self, wanted: str = "") -> Watched:
        """Return what the looks so far have seen."""
        keyword = "always" if self.wanted else "never"
        claim = Watched(
            self.wanted,
            self.samples,
            self.unobserved,
            look_of(self.violation) if self.violation else None,
            self.violated_at,
            look_of(self.mistyped) if self.mistyped else None,
            tuple(self.unknown),
            self.doubt,
            self.absences.doubt,
            next((each.doubt for each in self.qualified if each.doubt), ""),
            wanted=wanted or f"{keyword} {describe(self.condition)}",
            role_readings=tuple(self.roles_at_violation),
        )
        if self.violation is not None:
            return claim
        if self.samples and self.mistyped is None:
            claim = self._with_visibility(claim)
        if judge_condition(claim).result is Result.PASSED:
            return claim
        return replace(claim, role_readings=tuple(self._role_readings(self.roles)))

    def _with_visibility(self, claim: Watched) -> Watched:
        condition, context, observations = self.condition, self.context, self.observations
        times = visible_times(condition, self.topology, context, observations, self.since)
        return replace(
            claim,
            known={name: round(share.of_time, 4) for name, share in times.items()},
            visibility=describe_visibility(times),
            unseen_role=unseen_role(condition, self.roles, context, observations) or "",
        )

    def require_items(self, location: SourceLocation | None) -> None:
        part = self.vacuous_part if self.violation is None else ""
        _note_items(self.recorder, location, self.condition, part or "")

    def record_verdict(self) -> None:
        """Record the verdict among the scenario's expectations."""
        if self.is_left_out:
            return
        self.require_items(self.location)
        keyword = "always" if self.wanted else "never"
        with (
            self.recorder.in_part(self.part),
            self.controls.check(self.location, InvariantCheck(self.condition)),
        ):
            self.recorder.record_at_once(
                self.location, f"{keyword} {describe(self.condition)}", self.claim()
            )


@dataclass(eq=False, slots=True)
class CallMonitor(InvariantMonitor):
    """Monitor that repeats a call, instead of following the observations of nodes."""

    conditions: Conditions = field(kw_only=True)

    async def watch(self, *, until_violated: bool = False) -> None:
        await self.watch_for(math.inf)

    async def watch_for(self, seconds: float) -> None:
        """Repeat the call until it violates the condition or the time is over.

        The last call is awaited. Dropping it would let a node pass that has stopped responding.
        """
        looks = Looks(seconds, self.context.now)
        with self._polling():
            await self.once()
            while self.violation is None and (pause := looks.pause()) is not None:
                await asyncio.sleep(pause)
                await self.once()

    async def sample(self) -> Sample:
        condition, wanted = self.condition, self.wanted
        # `never CALL` needs the same evidence of a rejection as `always CALL fails`.
        is_inverted = not wanted and condition.wanted == "ok"
        if is_inverted:
            condition, wanted = replace(condition, wanted="fails"), True
        found = await self.conditions.sample_call(condition, self.context.now(), wanted)
        found = found.of_running_nodes()
        if wanted and found.holds and found.doubt:
            return Sample(None, found.seen, [found.doubt])
        if found.is_type_error:
            return found
        if found.holds is None:
            # A response without the fields of `has` violates a requirement, as it fails `expect`.
            if wanted and not found.unknowns:
                return replace(found, holds=is_inverted, seen=evidence(found))
            return replace(found, unknowns=found.unknowns or evidence(found))
        return replace(found, holds=found.holds is not is_inverted)
