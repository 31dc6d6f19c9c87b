"""Temporal conditions: `eventually`, `stays`, `always`, `never` and `wait until`.

Each condition is evaluated again after every observation. It is undecided if a node is down, there
is no leader, or a node reports no status: `eventually` then keeps waiting, and `always` and `never`
ignore the observation. The result is inconclusive if fewer than half of the observations decided
the condition, or if it refers to a role that no node ever had.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.calls.fanout import on_each_node
from planc_runtime.engine.monitor import condition_nodes
from planc_runtime.engine.monitor.condition_sample import Sample, is_plain, sample_condition
from planc_runtime.errors import Inconclusive, StepFailed
from planc_runtime.faults.pending_statements import lasted_enough
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.plan.call_conditions import CallCondition
from planc_runtime.plan.expr import describe
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.scope import Missing

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


async def becomes_true(
    condition: Any, within: float, stage: Stage, since: float
) -> tuple[float | None, Sample]:
    """Wait until a condition holds. Return the elapsed seconds, or None, and the last sample."""
    if isinstance(condition, CallCondition):
        return await _retry_call(condition, within, stage, since)
    clock = stage.world.now
    began = clock()
    quiet = False if is_plain(condition) else None
    last = await sample_condition(condition, stage, since, quiet)
    while not last.holds:
        left = began + within - clock()
        if left <= 0:
            return None, await sample_condition(condition, stage, since) if quiet is False else last
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(left):
                await stage.observed()
        last = await sample_condition(condition, stage, since, quiet)
    return clock() - began, last


async def _retry_call(
    condition: CallCondition, within: float, stage: Stage, since: float
) -> tuple[float | None, Sample]:
    """Repeat a call until it has the expected outcome. A call in flight at the deadline is
    dropped.
    """
    began = stage.world.now()
    last = Sample(None, [f"{condition.step.describe()} had not completed"])
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(within):
            while True:
                last = await _sample_call(condition, stage, since)
                if last.holds:
                    return stage.world.now() - began, last
                await asyncio.sleep(_BETWEEN_CALLS)
    return None, last


async def _sample_call(condition: CallCondition, stage: Stage, since: float) -> Sample:
    """Make a call on every node that it names. The condition has to hold on each of them."""
    try:
        looks = await on_each_node(
            condition.step,
            stage,
            lambda step: sample_condition(replace(condition, step=step), stage, since),
        )
    except Inconclusive as nobody:
        return Sample(None, doubts=[nobody.message])
    except StepFailed as nobody:
        if condition.wanted in ("fails", "late"):
            return Sample(None, doubts=[f"the call was never sent: {nobody.message}"])
        return Sample(False, [nobody.message])
    except Missing as missing:
        return Sample(None, [missing.message])
    if len(looks) == 1:
        return next(iter(looks.values()))
    refuted = {node: each for node, each in looks.items() if not each.holds and not each.unseen}
    deciding = refuted or {node: each for node, each in looks.items() if each.unseen} or looks
    return replace(
        next(iter(deciding.values())),
        seen=[f"on {node}: {text}" for node, each in deciding.items() for text in each.seen],
        doubts=[f"on {node}: {text}" for node, each in deciding.items() for text in each.doubts],
    )


async def sample_now(condition: Any, stage: Stage) -> Sample:
    """Poll every node and evaluate a condition, waiting briefly for nodes that do not respond."""
    await stage.observer.look_at_all()
    clock = stage.world.now
    began = clock()
    if isinstance(condition, CallCondition):
        return await _sample_call(condition, stage, began)
    found = await sample_condition(condition, stage, began)
    while found.holds is None and found.doubts and clock() - began < _SILENCE_GRACE:
        await stage.observed()
        found = await sample_condition(condition, stage, began)
    return found


_SILENCE_GRACE = 2.0
"""Seconds to wait for a node that did not respond to a poll."""
_BETWEEN_CALLS = 0.1
"""Seconds between two attempts of a call."""
_AT_ONCE = 0.0005
"""Waits shorter than this many seconds are reported as immediate."""


async def eventually(condition: Any, within: float, stage: Stage) -> Verdict:
    """Check that a condition becomes true in time."""
    began = stage.world.now()
    after, last = await becomes_true(condition, within, stage, began)
    wanted = f"true within {within:g} s: {describe(condition)}"
    if after is not None:
        told = f"true after {after:.3f} s" if after >= _AT_ONCE else "true at once"
        passed = Verdict(Result.PASSED, told, wanted, (), {"value": after, "unit": "s"})
        return require_seen_roles(passed, condition, last.roles, stage)
    if last.unseen:
        return unseen(last, wanted)
    told = f"not true after {within:g} s" + (f": {last.mistake}" if last.mistake else "")
    if excuse := stage.strain.excuse(began):
        told = f"inconclusive: {told}, {excuse}"
        return Verdict(Result.INCONCLUSIVE, told, wanted, evidence(last))
    return Verdict(Result.FAILED, told, wanted, evidence(last))


def unseen(last: Sample, wanted: str) -> Verdict:
    """Return the verdict on a condition that depends on the state of unresponsive nodes."""
    return Verdict(Result.INCONCLUSIVE, f"inconclusive: {last.doubts[0]}", wanted, evidence(last))


def require_seen_roles(
    verdict: Verdict, condition: Any, roles: Iterable[tuple[str, str]], stage: Stage
) -> Verdict:
    """Return the verdict, or inconclusive if the condition refers to a role that no node had."""
    if (idle := condition_nodes.unseen_role(condition, roles, stage)) is None:
        return verdict
    return Verdict(Result.INCONCLUSIVE, f"inconclusive: {idle}", verdict.wanted, verdict.evidence)


def evidence(last: Sample) -> list[str]:
    """Return the observed values of a sample, and the reasons why others are unknown."""
    mistake = [last.mistake] if last.mistake else []
    return list(dict.fromkeys([*mistake, *last.seen, *last.doubts]))


async def stays(
    condition: Any, seconds: float, stage: Stage, cut: Callable[[Verdict], object] | None = None
) -> Verdict:
    """Check that a condition holds from now on for a number of seconds.

    `cut` receives the verdict if the enclosing block ends just before that time is over.
    """
    monitor = InvariantMonitor(condition, True, stage, None)
    wanted = f"true for {seconds:g} s: {describe(condition)}"
    try:
        async with asyncio.timeout(seconds):
            await monitor.watch(until_broken=True)
    except TimeoutError:
        pass
    except asyncio.CancelledError:
        watched = stage.world.now() - monitor.since
        if cut is not None and lasted_enough(watched, seconds):
            verdict = monitor.verdict(wanted)
            cut(replace(verdict, measured=f"{verdict.measured}; watched for {watched:.3f} s"))
        raise
    return monitor.verdict(wanted)


@dataclass(slots=True)
class InvariantMonitor:
    """Monitor that evaluates an `always` or `never` condition after every observation."""

    condition: Any
    wanted: bool
    """True for `always`, False for `never`."""
    stage: Stage
    location: SourceLocation | None
    since: float = field(init=False)
    looks: int = 0
    blind: int = 0
    """The number of observations that were undecided because nodes did not respond."""
    broken: Sample | None = None
    broken_at: float = 0.0
    unknown: Sequence[str] = ()
    roles: dict[tuple[str, str], None] = field(default_factory=dict)
    quiet: bool | None = field(init=False)

    def __post_init__(self) -> None:
        self.since = self.stage.world.now()
        self.quiet = self.wanted if is_plain(self.condition) else None

    async def watch(self, *, until_broken: bool = False) -> None:
        """Evaluate the condition until cancelled. The first violation is kept as the evidence."""
        while True:
            await self.once()
            if self.broken is not None and until_broken:
                return
            await self.stage.observed()

    async def once(self) -> None:
        found = await sample_condition(self.condition, self.stage, self.since, self.quiet)
        self.roles.update(dict.fromkeys(found.roles))
        if found.holds is None:
            self.unknown = evidence(found)
            self.blind += bool(found.doubts)
            return
        self.looks += 1
        if found.holds is not self.wanted and self.broken is None:
            self.broken, self.broken_at = found, self.stage.world.now()

    def verdict(self, wanted: str = "") -> Verdict:
        word = "always" if self.wanted else "never"
        wanted = wanted or f"{word} {describe(self.condition)}"
        if self.broken is not None:
            held = f"it {'did not hold' if self.wanted else 'held'} at {self.broken_at:.3f} s"
            return Verdict(Result.FAILED, held, wanted, self.broken.seen)
        if not self.looks:
            return Verdict(
                Result.INCONCLUSIVE, "the condition could never be evaluated", wanted, self.unknown
            )
        found = condition_nodes.visible_times(self.condition, self.stage, self.since)
        data = {"known": {name: round(share.of_time, 4) for name, share in found.items()}}
        count = f"{self.looks:,} observation{'s' if self.looks > 1 else ''}"
        if self.looks < self.blind:
            told = (
                f"the condition could be evaluated in only {count} of {self.looks + self.blind:,}"
            )
            return Verdict(Result.INCONCLUSIVE, told, wanted, self.unknown, data)
        told = f"true in all of {count}" if self.wanted else f"true in none of {count}"
        told = "; ".join(filter(None, (told, condition_nodes.describe_visibility(found))))
        passed = Verdict(Result.PASSED, told, wanted, (), data if found else {})
        return require_seen_roles(passed, self.condition, self.roles, self.stage)

    def judge(self) -> None:
        """Record the verdict among the scenario's expectations."""
        word = "always" if self.wanted else "never"
        self.stage.judged(self.location, f"{word} {describe(self.condition)}", self.verdict())
