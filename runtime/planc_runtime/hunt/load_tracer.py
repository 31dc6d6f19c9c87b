"""The interpreter for a run that traces the plan's whole load, a stop and a start.

The scenario has the statements that the trials will have, so their steps come in the same order.
Each `mark "PHASE"` or `mark "PHASE: NODE"` begins a trace at the next statement.
"""

from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from typing import Any

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.statements.run_block import Block
from planc_runtime.hunt.explorer import Explorer
from planc_runtime.hunt.load_selection import PhaseTrace, select_load_points
from planc_runtime.interfaces.io_steps import StepTrace
from planc_runtime.plan.declarations.entities import Suite, Workload
from planc_runtime.plan.statements.actions import Action
from planc_runtime.results.failure_points import Phase


class LoadTracer(Explorer):
    def __init__(self, *parts: Any) -> None:
        super().__init__(*parts)
        self._traces: list[PhaseTrace] = []
        self._next: tuple[Phase, ClusterNode | None] | None = None
        self._open: tuple[Phase, ClusterNode | None, StepTrace, float] | None = None

    def mark(self, name: Any) -> None:
        phase, _, node = str(name).partition(": ")
        if phase in tuple(Phase):
            self._next = Phase(phase), self._probe.node(node)
        else:
            super().mark(name)

    async def do(self, action: Action) -> None:
        await self._change_phase()
        await super().do(action)

    async def wait(self, seconds: Any) -> None:
        await self._change_phase()
        await super().wait(seconds)

    @asynccontextmanager
    async def run(
        self,
        *workloads: Workload | Suite,
        seconds: Any = None,
        rate: Any = None,
        until: Any = None,
        xfail: str = "",
    ) -> AsyncIterator[Block]:
        await self._change_phase()
        async with super().run(*workloads, seconds=seconds, rate=rate, until=until) as block:
            yield block

    async def _change_phase(self) -> None:
        if self._next is None:
            return
        if self._open is not None:
            phase, node, recording, began = self._open
            await recording.close()
            traced = await recording.read()
            steps = [each for each in traced.steps if node is None or each.node == node.machine]
            self._traces.append(PhaseTrace(phase, steps, began))
            self._note_blind_spots(traced, node)
        (phase, node), self._next, self._open = self._next, None, None
        if phase is not Phase.UNTRACED:
            self._open = phase, node, await self._probe.world.trace_steps(), self._context.now()

    def _iterations(self) -> Iterator[int]:
        state, self._is_quick = self._state, True
        if (undecided := (yield from self._iteration())) is not None:
            state.undecided_checks = {each.text: each.measured for each in undecided}
            state.is_verified = True
            state.points = select_load_points(self._traces, self._name_of)
            self._plan_trials()
