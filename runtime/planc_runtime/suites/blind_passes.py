"""Check that a test command which has passed could also have failed.

k6 without thresholds, or any command behind a pipe, exits with 0 whatever the cluster does. Unless
the scenario's own executions decide, the command runs once more against a broken stub, and on
private files. That comes last, because the command may also change other clusters.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.overload.patience import Patience
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.interfaces.backend import IsolatesFiles
from planc_runtime.suites.command import SuiteCommand
from planc_runtime.suites.execution import Execution
from planc_runtime.suites.stub import Breakage, Stub

_FACTOR, _MARGIN = 1.5, 3.0
"""A command that takes this much longer than before is retrying, so it has noticed the errors."""
_PROVOKED = 2
"""Without a fault, this many server errors may be what a test has asked for."""


@dataclass(frozen=True, slots=True)
class BlindPass:
    """An execution that passed although its cluster did not work, or that may have done so."""

    execution: Execution
    circumstance: str
    obstacle: str = ""
    """What has failed the execution instead of the cluster, which makes it inconclusive."""


@dataclass(slots=True)
class BlindPassCheck:
    command: SuiteCommand
    overload: OverloadMonitor
    executions: Sequence[Execution]
    """All of the scenario."""
    passes: Callable[[Execution], bool]
    """Whether an execution's status and tests would have been accepted."""
    recorder: Recorder
    faults: ActiveFaults
    _tried: set[Breakage] = field(default_factory=set)
    _proof: BlindPass | None = None

    async def blind_pass(self) -> BlindPass | None:
        """Return why the passes of the command prove nothing, if so. Raises CannotStub."""
        self._proof = self._proof or self._observed() or await self._provoked()
        return self._proof

    async def _provoked(self) -> BlindPass | None:
        for wanted in (each for each in self._needed() if each not in self._tried):
            self._tried.add(wanted)
            earlier = self._hindrances()
            execution, stub = await self.against(wanted)
            if self.passes(execution):
                return BlindPass(execution, f"against {stub}")
            if hindrances := self._hindrances() - earlier:
                return BlindPass(execution, f"against {stub}", min(hindrances))
            if execution.status is not None and not (stub.was_reached or stub.has_broken):
                obstacle = "on private files, it failed before it connected"
                return BlindPass(execution, f"against {stub}", obstacle)
            if execution.status is None:
                self.recorder.remark(
                    f"{self.command.suite.name} was still running after "
                    f"{execution.end - execution.start:.0f} s against {stub}, "
                    "so planc assumes that it retries and would fail"
                )
        return None

    def _hindrances(self) -> set[str]:
        """Return what may have failed the command instead of the stub."""
        world = self.command.topology.world
        return set(world.hindrances() if isinstance(world, IsolatesFiles) else ())

    async def against(
        self, breakage: Breakage, *, may_relay: bool = True
    ) -> tuple[Execution, Stub]:
        """Execute the command against a stub, and return the stub that has decided."""
        seconds = _FACTOR * max(each.end - each.start for each in self._passed) + _MARGIN

        def is_overdue(start: float) -> bool:
            return Patience(self.overload, start, seconds).is_over(self.command.context.now())

        stub = Stub(self.command.own_nodes, breakage, self._relayed(breakage) * may_relay)
        execution = await self.command.execute(is_overdue, stub)
        if self.passes(execution) and not stub.has_broken:
            # The command only connects, or has needed fewer requests this time.
            return await self.against(Breakage.REFUSALS, may_relay=False)
        return execution, stub

    def _relayed(self, breakage: Breakage) -> int:
        """Return how many requests succeed, if the command has passed despite later errors.

        Otherwise a strict first step, such as a login or a wait for the service, would hide that
        the command overlooks the rest.
        """
        for traffic in (each.traffic for each in self._passed):
            half = (traffic.answers + 1) // 2
            if breakage is Breakage.REFUSALS and traffic.is_answered and traffic.ends_unanswered:
                return half
            errors = sum(traffic.statuses[each] for each in traffic.server_errors)
            if breakage is Breakage.ERRORS and errors > (0 if self.faults.all else _PROVOKED):
                return min(half, traffic.answers_before_error)
        return 0

    @property
    def _passed(self) -> list[Execution]:
        return [each for each in self.executions if self.passes(each)] or [*self.executions]

    def _observed(self) -> BlindPass | None:
        cluster = self.command.suite.on.name
        expects_answers = any(each.traffic.is_answered for each in self.executions)
        for each in filter(self.passes, reversed(self.executions)):
            traffic = each.traffic
            if traffic.has_only_errors:
                return BlindPass(each, f"while {cluster} answered only with the status 500")
            is_unserved = traffic.contact is None or (expects_answers and not traffic.is_answered)
            if traffic.is_exact and traffic.use_of().spans and is_unserved:
                return BlindPass(each, f"while {cluster} answered none of its requests")
        return None

    def _needed(self) -> list[Breakage]:
        passed = [each.traffic for each in self._passed]
        # An earlier failure may have come from a refusal, while the command overlooks statuses.
        knows_statuses = all(each.is_exact and not each.server_errors for each in passed)
        knows_statuses &= not any(node.tls for node in self.command.own_nodes)
        has_failed = any(e.traffic.exchanges and not self.passes(e) for e in self.executions)
        needed = [] if has_failed and knows_statuses else [Breakage.ERRORS]
        if any(each.is_answered and each.ends_unanswered for each in passed):
            needed.append(Breakage.REFUSALS)
        return needed
