"""Check that a test command that ran as load passes again after the faults."""

import math
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import takewhile
from typing import cast

from planc_runtime.engine.overload.patience import recovery_bound
from planc_runtime.engine.record.recovery import (
    Untestable,
)
from planc_runtime.engine.recovery.circumstances import (
    Circumstances,
    later_restart,
)
from planc_runtime.engine.recovery.healing import Healing, WaitReady, has_exited, wait_for_nodes
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.retries import Retries, Schedule
from planc_runtime.errors import CannotRun
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.interfaces.suites import RunsSuite
from planc_runtime.suites.execution import Execution
from planc_runtime.suites.runner import SuiteRunner
from planc_runtime.suites.verification import verify_passes
from planc_vocabulary.recovery_exemptions import Checked
from planc_vocabulary.result_kinds import LEFT_OUT

_ATTEMPTS, _ATTEMPTS_IF_HUNG = 5, 3
"""The failures in a row that tell a lasting one from a flaky test. A hang is slow to repeat."""
_PASSES = 2
"""The passes in a row that tell a recovery from one good moment."""
_FIRST_PAUSE, _LONGEST_PAUSE = 0.1, 2.0
"""Retries slow down, because a hunt starts no other cluster while they keep the host busy."""


@dataclass(slots=True)
class SuiteRecovery:
    recorder: Recorder
    circumstances: Circumstances
    retries: Retries
    wait_ready: WaitReady
    recovered_at: float = 0.0
    """The start of the execution that completed the latest recovery, unless it was immediate."""
    _suites: dict[SuiteRunner, None] = field(default_factory=dict)
    _judged_faults: dict[SuiteRunner, int] = field(default_factory=dict)
    _pending: set[SuiteRunner] = field(default_factory=set)
    """The commands that have yet to pass after their latest load."""

    async def after_block(self, suite: RunsSuite) -> None:
        """Judge the executions of a block. Recovery waits if a fault outlasts the block."""
        suite = cast("SuiteRunner", suite)  # The engine hands back what `open_suite` gave it.
        healing = self._healing(suite)
        self._suites[suite] = None
        if not await suite.conclude(healing.faults, self._system_size(suite)):
            return
        self._judged_faults.setdefault(suite, 0)
        self._pending.add(suite)
        self._mention_restarts(suite, healing)
        is_down = any(map(has_exited, self.circumstances.healings.topology.nodes()))
        if not is_down and healing.healed_at < math.inf:
            await self._check(suite)

    async def check(self) -> None:
        for suite in self._judged_faults:
            if not self.recorder.has_failed:
                await self._check(suite)

    async def verify_passes(self) -> None:
        """Withdraw the passes of commands that cannot fail."""
        if self._suites:
            has_clients = bool(self.circumstances.phases.workloads)
            await verify_passes(self._suites, self.recorder, has_clients=has_clients)

    def _healing(self, suite: SuiteRunner) -> Healing:
        return self.circumstances.healings.of(suite.cluster)

    def _system_size(self, suite: SuiteRunner) -> int:
        healings = self.circumstances.healings
        return healings.size_of(healings.system_of(suite.cluster))

    async def _check(self, suite: SuiteRunner) -> None:
        """Repeat a command until it passes, and record the verdict."""
        healings = self.circumstances.healings
        has_new_faults = suite.is_load and len(healings.faults.all) > self._judged_faults[suite]
        if suite.has_failed or not (
            suite in self._pending or (suite.judges_each_test and has_new_faults)
        ):
            return None
        self._pending.discard(suite)
        self._judged_faults[suite] = len(healings.faults.all)
        nodes = healings.topology.nodes_of(suite.cluster)
        upstream = self.circumstances.of_nodes(nodes, Checked.COMMAND, with_workers=True)
        if self.circumstances.skips(upstream, suite.name):
            return None
        healed = min(self._healing(suite).healed_at, self.retries.now())
        missed = await self._missed_since(suite, healed)
        last = suite.executions[-1]
        if missed:
            after = f"{self.retries.now() - healed:.0f} s after the last fault"
            after += f", when {dead}" if (dead := healings.topology.all_dead(nodes)) else ""
            verdict = suite.failure(last, f"{after}, ", missed)
            verdict = await self._controlled(suite, verdict) if suite.judges_each_test else verdict
        else:
            verdict = suite.verdict_without_failures(last)
        if suite.baseline.left_out and verdict.result is Result.PASSED:
            failing = Untestable("tests fail", suite.baseline.left_out_names)
            self.circumstances.leave_unchecked(failing, f"some tests of {suite.name}")
        data = {**verdict.data, LEFT_OUT: [*suite.baseline.left_out.items()]}
        return suite.record(replace(verdict, data=data), suite.site(Concern.LIVENESS))

    async def _missed_since(self, suite: SuiteRunner, healed: float) -> set[str]:
        """Return the tests that fail at the end of the load, and then until the bound."""
        topology, missed = self.circumstances.healings.topology, set[str]()

        def since_heal() -> list[Execution]:
            return [each for each in suite.executions if each.start >= healed]

        async def attempt() -> bool:
            nonlocal missed
            failed = suite.missed_in(await suite.execute())
            # A hunt tolerates flaky tests, so it needs each to pass, but not all at once.
            missed = failed & missed if missed and suite.is_judged_by_test else failed
            if not (missed or _has_held(suite, since_heal())):
                missed = suite.missed_in(await suite.execute())
            return bool(missed) or suite.overlooks_errors(suite.executions[-1])

        if done := since_heal():
            missed = suite.missed_in(done[-1])
        else:
            await wait_for_nodes(topology, self.wait_ready)
        if missed or not _has_held(suite, done) or suite.overlooks_errors(done[-1]):
            is_hung = suite.executions and suite.executions[-1].status is None
            attempts = _ATTEMPTS_IF_HUNG if is_hung else _ATTEMPTS
            bound = recovery_bound(self._system_size(suite))
            schedule = Schedule(bound, _FIRST_PAUSE, _LONGEST_PAUSE, attempts)
            nodes = topology.nodes_of(suite.cluster)
            await self.retries.lasting(
                attempt, schedule, healed, lambda _: topology.all_dead(nodes)
            )
        done = since_heal()
        passes = list(takewhile(lambda each: not suite.missed_in(each), reversed(done)))
        if len(passes) < len(done):
            self.recovered_at = (passes or done)[-1].start
        return missed

    def _mention_restarts(self, suite: SuiteRunner, healing: Healing) -> None:
        for healed, restart in healing.later_restarts():
            start = restart.record.start
            between = [each for each in suite.executions if healed <= each.start < each.end < start]
            if between and suite.missed_in(between[-1]):
                subject = f"{suite.name} from an earlier fault"
                return self.circumstances.leave_unchecked(later_restart(restart), subject)
        return None

    async def _controlled(self, suite: SuiteRunner, failure: Verdict) -> Verdict:
        """Tell a stuck service from a test that trips over its own leftover data."""
        callers = [
            each
            for each in self.circumstances.healings.topology.nodes()
            if each.running and each.declaration is not None
            if each.cluster == suite.cluster or each.declaration.depends
        ]
        last = suite.executions[-1]
        if not suite.was_interrupted or last.status is None or last.traffic.contact is None:
            return failure
        for node in callers:
            await node.kill()
        with suppress(CannotRun):
            for node in callers:
                await node.start()
                await self.wait_ready(node)
        restart = f"a restart of {', '.join(dict.fromkeys(each.cluster for each in callers))}"
        before = last.misses(suite.baseline.required) or last.failed
        for _ in range(_ATTEMPTS):
            execution = await suite.execute()
            if before & execution.passed or not suite.missed_in(execution):
                return replace(failure, measured=f"{failure.measured}; {restart} helps")
        doubt = f"an interrupted test may have left data behind, since {restart} does not help"
        return last.verdict(Result.INCONCLUSIVE, f"{doubt}: {failure.measured}", before)


def _has_held(suite: SuiteRunner, since_heal: list[Execution]) -> bool:
    """Return whether passes are a recovery. A hunt runs the command again after its next fault."""
    passes = 1 if suite.judges_each_test or not suite.faults.all else _PASSES
    last = since_heal[-passes:]
    return len(last) == passes and (suite.is_judged_by_test or not any(map(suite.missed_in, last)))
