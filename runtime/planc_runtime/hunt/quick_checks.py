"""An interpreter that spends no more time on invariants across services than they need.

`appears` and `agrees with` otherwise watch for their whole bound, because a duplicate may still
follow. Here a check first waits until it holds, and is then watched for `Options.watch` seconds.
When trials share a cluster, the checks of the later ones do the watching.
"""

import asyncio
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.watches.cross_service_checks import CrossServiceChecks
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.expressions.expr import describe
from planc_runtime.plan.location import SourceLocation, caller_location, marked
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.plan.statements.cross_service import Agrees, Appears
from planc_vocabulary.result_kinds import DUPLICATED, ResultKind

_FIRST_PAUSE, _LONGEST_PAUSE = 0.02, 0.5
_SHORTEST_WATCH = 1.0
"""Seconds in which a balancer is read often enough to reach each replica."""
_BRIEF_BOUND = 2.0
"""Seconds for what one read cannot do: to repeat a request, or to see that a difference stays."""
_CURABLE = frozenset({"missing", "still present", "differs"})
"""The violations that more time can undo."""


@dataclass(frozen=True, slots=True, eq=False)
class HeldCheck:
    """A check that holds now, and that a late duplicate can fail until a time."""

    location: SourceLocation
    expectation: Appears | Agrees
    verdict: Verdict
    until: float


class QuickChecks(Interpreter):
    def __init__(
        self, watch: float | None, cross_service_checks: CrossServiceChecks, *parts: Any
    ) -> None:
        super().__init__(*parts)
        self._watch = watch
        """The most seconds for which an invariant across services is watched once it holds."""
        self._cross_service_checks = cross_service_checks
        self._waited_until = 0.0
        """The time until which a check last had to wait."""

    async def expect(
        self, expectation: Any, window: Window | None = None, *, xfail: str = ""
    ) -> None:
        await self._expect(marked(caller_location(), xfail), expectation, window)

    async def _expect(
        self, location: SourceLocation, expectation: Any, window: Window | None
    ) -> None:
        line, watch = self._config.line(location), self._watch
        is_quick = self._is_quick_at(line)
        if not isinstance(expectation, Appears | Agrees) or not (is_quick or watch is not None):
            return await self._steps.expect(location, expectation, window)
        since, bound = self._context.now(), self._bound_of(expectation)
        verdict = await self._wait_until_it_holds(line, expectation, since + bound)
        if verdict.result is not Result.PASSED:
            if is_quick:
                self._on_last_verdict(verdict, since)
            return self._record(location, expectation, verdict)
        until = min(since + bound, self._context.now() + (bound if watch is None else watch))
        check = HeldCheck(location, expectation, verdict, until)
        if is_quick:
            return self._leave_to_later_checks(check)
        return await self._watch_to_end(check)

    async def _wait_until_it_holds(
        self, line: PlanLine, wanted: Appears | Agrees, deadline: float
    ) -> Verdict:
        now, pause, checks = self._context.now, _FIRST_PAUSE, self._cross_service_checks
        since = now()
        is_over = self._is_over if self._is_quick_at(line) else self._has_no_patience
        while True:
            is_dead = bool(checks.dead_source(wanted))
            verdict = await self._attempt(wanted)
            if verdict.result is Result.PASSED or is_dead or _is_settled(wanted, verdict):
                return verdict
            if self._is_hopeless(line, verdict):
                return verdict
            if is_over(since, deadline):
                return await self._at_bound(wanted, verdict, now() - since)
            await asyncio.sleep(min(pause, deadline - now()) if now() < deadline else pause)
            self._waited_until = now()
            pause = min(2 * pause, _LONGEST_PAUSE)

    async def _attempt(self, wanted: Appears | Agrees) -> Verdict:
        checks = self._cross_service_checks
        verdict = await checks.check_now(wanted)
        if verdict.kind is ResultKind.NO_REPEAT:
            return await checks.check(self._brief(wanted))
        if isinstance(wanted, Appears) and _violations(verdict) >= {DUPLICATED, "missing"}:
            # What has not arrived yet is not lost, and must not delay the news of a duplicate.
            only_duplicates = await checks.check_now(replace(wanted, times="at most once"))
            return only_duplicates if only_duplicates.result is Result.FAILED else verdict
        return verdict

    async def _at_bound(self, wanted: Appears | Agrees, last: Verdict, waited: float) -> Verdict:
        """Two sources that keep changing may differ in each read, although no difference stays."""
        if isinstance(wanted, Appears) or last.result is not Result.FAILED:
            return last
        verdict = await self._cross_service_checks.check(self._brief(wanted))
        measured = f"{verdict.measured}, after {waited:.0f} s without an agreement"
        return replace(verdict, measured=measured)

    async def _watch_to_end(self, check: HeldCheck) -> None:
        """Watch a check for the rest of its time, and record its verdict."""
        wanted, verdict, checks = check.expectation, check.verdict, self._cross_service_checks
        if may_fail_later(wanted):
            bound = self._bound_of(wanted)
            rest = min(bound, max(check.until - self._context.now(), _SHORTEST_WATCH))
            verdict = await checks.check(replace(wanted, within=rest))
            is_open = verdict.result is not Result.PASSED and not _is_settled(wanted, verdict)
            if is_open and rest < bound:
                # Only the whole bound can tell a loss from a delay.
                verdict = await checks.check(wanted)
        self._record(check.location, wanted, verdict)

    def _record(self, location: SourceLocation, wanted: Appears | Agrees, verdict: Verdict) -> None:
        self._recorder.record_expectation(location, f"expect {describe(wanted)}", verdict)

    def _bound_of(self, wanted: Appears | Agrees) -> float:
        return number(wanted.within, self._context.scope())

    def _brief(self, wanted: Appears | Agrees) -> Appears | Agrees:
        return replace(wanted, within=min(self._bound_of(wanted), _BRIEF_BOUND))

    def _has_no_patience(self, since: float, deadline: float) -> bool:
        """A busy host gets the time that it has lost, so that a violation needs no excuse."""
        patience = self._cross_service_checks.extender.patience(since, deadline - since)
        return patience.is_over(self._context.now())

    # --- what the interpreters of shared clusters override ----------------------------------------

    def _is_quick_at(self, line: PlanLine) -> bool:
        """Return whether later checks in the same cluster will see a late duplicate."""
        return False

    def _leave_to_later_checks(self, check: HeldCheck) -> None:
        """Observe a check that holds, and that `_is_quick_at` has spared from its watch."""

    def _is_over(self, since: float, deadline: float) -> bool:
        return self._has_no_patience(since, deadline)

    def _on_last_verdict(self, verdict: Verdict, since: float) -> None:
        """Observe the verdict of a check that began at a time, and that has not come to hold."""

    def _is_hopeless(self, line: PlanLine, verdict: Verdict) -> bool:
        """Return whether more time cannot make a check pass."""
        return False


def may_fail_later(wanted: Appears | Agrees) -> bool:
    return not (isinstance(wanted, Appears) and wanted.only_awaits)


def _violations(verdict: Verdict) -> set[str]:
    return {kind for kind, count in verdict.data.get("violations", {}).items() if count}


def _is_settled(wanted: Appears | Agrees, verdict: Verdict) -> bool:
    """Return whether no later read can change a verdict."""
    if verdict.result is Result.FAILED:
        return _violations(verdict).isdisjoint(_CURABLE)
    # Only a load adds acknowledged operations, but any row can show that an id is comparable.
    return verdict.kind is ResultKind.VACUOUS and isinstance(wanted, Appears) and not wanted.never
