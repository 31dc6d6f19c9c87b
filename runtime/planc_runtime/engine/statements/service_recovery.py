"""The implicit expectation of a scenario with the tag `serves-again`, which hunts write.

A service that answers every request with an error has lost nothing that a check could see, so the
checks pass or are inconclusive. Here, each request must work again once the faults are healed.
"""

from __future__ import annotations

import asyncio
import contextlib
import math
from dataclasses import dataclass

from planc_runtime.engine.calls.source_reader import SourceReader
from planc_runtime.engine.nodes.log_tail import excerpt
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.overload.patience import Patience, recovery_bound
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.statements.run_block import BlockRunner
from planc_runtime.engine.verdicts.lasting_errors import MAY_BLOCK, TEXT
from planc_runtime.errors import CannotRun, Inconclusive, StepFailed
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import count_requests
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.interfaces.reply_class import UNANSWERED, ReplyClass
from planc_runtime.plan.entities import Workload
from planc_vocabulary.additions import Added
from planc_vocabulary.hunt_faults import SERVES_AGAIN
from planc_vocabulary.result_kinds import ResultKind

_SHORTEST, _BURST, _PAUSE = 3.0, 0.5, 0.2
_BROKEN = UNANSWERED | {ReplyClass.ERROR, ReplyClass.SHED, ReplyClass.LOGIN_FAILED}


@dataclass(frozen=True, slots=True)
class ServiceRecovery:
    config: ScenarioConfig
    topology: Topology
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    overload: OverloadMonitor
    waiter: StartWaiter
    blocks: BlockRunner
    sources: SourceReader
    ignored: frozenset[str] = frozenset()
    """The names of the workloads that must not be repeated."""

    @property
    def is_all_working(self) -> bool:
        """Whether every operation and query of the run has worked at some time."""
        return not (self._broken(-math.inf, None) or self.sources.failing)

    async def check(self, *, only_proven: bool = False) -> None:
        """Repeat the requests that have not worked since the faults, and record if one stays so.

        A request that has never worked counts only after a fault at a step, which may precede its
        first attempt, and not with `only_proven`.
        """
        for suite in self.blocks.suites.values():
            if not any(e.result is Result.FAILED for e in self.recorder.summary.expectations):
                await suite.check_recovery()
        if not self._applies():
            return None
        records, now = [each.record for each in self.faults.all], self.phases.now
        healed = self._healed_at()
        is_proof_needed = only_proven or not self.faults.at_steps()
        proven = max(each.start for each in records) if is_proof_needed else None
        if not (self._broken(healed, proven) or self._failing_queries(proven)):
            return None
        began = now()
        for node in (each for each in self.topology.nodes() if each.running):
            with contextlib.suppress(CannotRun):
                await self.waiter.wait_ready(node)
        bound = recovery_bound(len(self.topology.nodes()))
        patience = Patience(self.overload, now(), max(_SHORTEST, bound - (began - healed)))
        while error := await self._try_again(healed, proven):
            if not self._applies():
                return None
            if patience.is_over(now()):
                return self._fail(f"{now() - healed:.0f} s after the last fault, {error}")
            await asyncio.sleep(_PAUSE)
        return None

    def seconds_taken(self, waited_until: float) -> float:
        """Return the time from the last heal until requests stopped failing and the checks held."""
        healed = self._healed_at()
        waited_until = max([waited_until, *(e.recovered_at for e in self.blocks.suites.values())])
        later = [o for o in self.oplog.history if o.workload and o.invoked >= healed]
        last_error = max((o.invoked for o in later if o.reply_class in _BROKEN), default=None)
        if last_error is None:
            return max(0.0, waited_until - healed)
        served = (o.completed for o in later if o.invoked > last_error and o.completed)
        return max(min(served, default=last_error), waited_until) - healed

    def _healed_at(self) -> float:
        records = (each.record for each in self.faults.all)
        return max((each.start if each.end is None else each.end for each in records), default=0.0)

    def _applies(self) -> bool:
        declaration, nodes = self.config.declaration, self.topology.nodes()
        is_wanted = SERVES_AGAIN in (*declaration.plan.tags, *declaration.tags)
        has_failed = any(e.result is Result.FAILED for e in self.recorder.summary.expectations)
        # Another check judges an exit.
        has_exited = any(e.starts and not (e.running or e.restarting or e.completed) for e in nodes)
        return is_wanted and bool(self.faults.all) and not (has_failed or has_exited)

    async def _try_again(self, healed: float, proven: float | None) -> str:
        """Repeat each broken request. Return how one of them still fails, or ""."""
        earlier = len(self.oplog.history)
        for workload in dict.fromkeys(each for each, _ in self._broken(healed, proven)):
            seconds = _BURST if workload.operations is None else None
            # A workload whose values have run out cannot be repeated.
            with contextlib.suppress(StepFailed, Inconclusive):
                async with self.blocks.block([workload], seconds, None):
                    pass
        probes = self.oplog.history.operations[earlier:]
        self.config.added[Added.RECOVERY_PROBE] += count_requests(probes)
        for query in self._failing_queries(proven):
            await self.sources.read(self.sources.failing[query].step)
        # A rare operation of a mix may not have been sent again.
        errors = [
            f"`{last.f}` still ends with {last.error or last.outcome.value}"
            for _, last in self._broken(healed, proven)
            if last.invoked >= healed
        ]
        errors += [self.sources.failing[each].reason for each in self._failing_queries(proven)]
        return next(iter(errors), "")

    def _broken(self, since: float, proven: float | None) -> list[tuple[Workload, Operation]]:
        """Return the last attempt of each operation that has not worked since a time.

        With `proven`, it must have worked before that time.
        """
        wanted = (each for each in self.phases.workloads if each.name not in self.ignored)
        loads = {each.name: each for each in wanted if self._reaches_server(each)}
        last: dict[object, tuple[Workload, Operation]] = {}
        before, after = set[object](), set[object]()
        for each in self.oplog.history:
            workload = loads.get(each.workload)
            declared = workload.client.operations.get(each.f) if workload else None
            if workload is None or declared is None or declared.meaning.verb in MAY_BLOCK:
                continue
            key = workload.on.name, workload.client, each.f
            last[key] = workload, each
            if each.completed is not None and each.reply_class not in _BROKEN:
                before.update([key] if proven is not None and each.invoked < proven else ())
                after.update([key] if each.invoked >= since else ())
        return [v for k, v in last.items() if k not in after and (proven is None or k in before)]

    def _reaches_server(self, workload: Workload) -> bool:
        """A node that has become a follower may refuse every request, and so may a chosen node."""
        nodes = self.topology.nodes_of(workload.on.name)
        has_leader = len(nodes) > 1 and any("leader" in each.service.roles for each in nodes)
        return not has_leader or (workload.client.route == "leader" and workload.nodes is None)

    def _failing_queries(self, proven: float | None) -> list[str]:
        return [e for e in self.sources.failing if proven is None or e in self.sources.answered]

    def _fail(self, measured: str) -> None:
        logs = ((node.name, excerpt(node.save_log())) for node in self.topology.nodes())
        evidence = [f"the log of {name} ends with: {lines[-1]}" for name, lines in logs if lines]
        wanted = f"each request works after the faults, because of the tag `{SERVES_AGAIN}`"
        verdict = Verdict(Result.FAILED, measured, wanted, evidence, kind=ResultKind.NOT_SERVING)
        self.recorder.record_expectation(None, TEXT, verdict, Concern.LIVENESS)
