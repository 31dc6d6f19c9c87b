"""What the interpreters that continue an `Exploration` have in common."""

from collections.abc import Generator, Iterator, Mapping
from pathlib import Path
from typing import Any

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.record.entries import Withdrawn
from planc_runtime.engine.recovery.check import Recovery
from planc_runtime.errors import NotSupported
from planc_runtime.faults.capability_checks import require
from planc_runtime.history.verdict import Result
from planc_runtime.hunt.point_probe import PointProbe
from planc_runtime.hunt.quick_checks import QuickChecks
from planc_runtime.hunt.trial_planning import plan_trials
from planc_runtime.interfaces.io_steps import TracedSteps, Unseen, WatchesSteps
from planc_runtime.plan.location import caller_location
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.results.failure_points import Exploration
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.io_steps import AT_STEP

_UNSEEN_FILES = (Unseen.MAPPED_FILE, Unseen.NATIVE_IO)


class Explorer(QuickChecks):
    def __init__(self, probe: PointProbe, recovery: Recovery, path: Path, *parts: Any) -> None:
        super().__init__(*parts)
        self._probe = probe
        self._recovery = recovery
        self._path = path
        self._state = Exploration.read(self._path)
        self._is_quick = False
        self._mapping: set[str] = set()

    async def launch(self, parameters: Mapping[str, Any]) -> None:
        self._require_steps()
        await super().launch(parameters)

    def _require_steps(self) -> None:
        world = self._probe.topology.world
        if not isinstance(world, WatchesSteps) or AT_STEP not in world.capabilities:
            raise NotSupported(world.name, "trace the steps of nodes")

    def times(self, n: Any) -> Iterator[int]:
        if self._config.line(caller_location()).number != self._state.assignment.loop_line:
            return iter(range(int(number(n, self._context.scope()))))
        return self._iterations()

    def _iterations(self) -> Iterator[int]:
        raise NotImplementedError

    def _iteration(self) -> Generator[int, None, list[ExpectationSummary] | None]:
        """Run the loop's body once, and return what `_undecided` does."""
        self._state.rounds, self._state.has_shortened_wait = self._state.rounds + 1, False
        self._state.write(self._path)
        yield 0
        return self._undecided()

    def _undecided(self) -> list[ExpectationSummary] | None:
        """Return the iteration's inconclusive checks, or None if one failed."""
        self._probe.check_exits()
        if self._recorder.end_scenario is None:
            return None
        run_results, results = self._recorder.run_results, self._recorder.results
        run_results.append(Withdrawn(tuple(each.number for each in run_results.findings)))
        return [each for each in results if each.result is Result.INCONCLUSIVE]

    def _is_quick_at(self, line: PlanLine) -> bool:
        return self._is_quick

    def _name_of(self, host: str) -> str:
        """Return the name that a plan uses for a host."""
        nodes = ((name, self._probe.node(name)) for name in self._state.assignment.faults)
        return next((name for name, node in nodes if node and node.machine == host), host)

    def _plan_trials(self) -> None:
        state = self._state
        assignment = state.assignment.model_copy(update={"faults": self._supported_faults()})
        state.trials = plan_trials(state.points, assignment, self._mapping)
        state.is_traced = True
        state.write(self._path)

    def _supported_faults(self) -> dict[str, list[str]]:
        faults, lacking = self._state.assignment.faults, set[str]()
        for kind in sorted({kind for kinds in faults.values() for kind in kinds}):
            try:
                require(kind, self._probe.topology.world)
            except NotSupported as error:
                lacking.add(kind)
                self._state.blind_spots.append(error.message)
        return {node: [e for e in kinds if e not in lacking] for node, kinds in faults.items()}

    def _note_blind_spots(self, traced: TracedSteps, node: ClusterNode | None) -> None:
        state = self._state
        spots = [str(e) for e in traced.blind_spots if node is None or e.node == node.machine]
        spots += ["the steps that did not fit into a trace"] if traced.truncated else []
        state.blind_spots = list(dict.fromkeys([*state.blind_spots, *spots]))
        unseen = (each for each in traced.blind_spots if each.kind in _UNSEEN_FILES)
        self._mapping |= {self._name_of(each.node) for each in unseen}
