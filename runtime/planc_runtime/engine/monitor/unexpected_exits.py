"""Detection of nodes that exit unexpectedly, and of the circumstances of each exit."""

import contextlib
import signal
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.record.entries import ExitCircumstances, NearbyFault, ObservedExit
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.fault_periods import end_of
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.faults.process_faults import while_down
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.external_nodes import ExitCause, ExternalNode
from planc_runtime.interfaces.fault_evidence import InjectionStatus, installed
from planc_runtime.interfaces.node import NodeState
from planc_runtime.results.summary import ExitSummary
from planc_vocabulary.implied_checks import exit_permission
lazy from planc_runtime.checkers.log_traceback_parser import exception_name
lazy from planc_runtime.engine.judge.exits import GRACE_PERIOD, cause_of
lazy from planc_runtime.engine.nodes.log_tail import LogEnd, excerpt, last_lines, read_end

_SYMPTOM_LINES = 15
"""The lines in which an exception names the symptom. Saved findings depend on this number."""
SHUTDOWN_PERIOD = 15.0
"""Seconds in which a server may notice the death of a child, and shut its other children down."""
_SIGNALS = {each.value: each.name for each in signal.Signals}


@dataclass(frozen=True, slots=True)
class NodeExit:
    node: str
    description: str
    """The exit status, and the time at which the exit was detected."""
    cause: str
    """The part of the plan that caused or allows the exit. Empty if there is none."""
    log: str
    """The path of the node's log."""
    last: tuple[str, ...]
    """The last lines of its log."""
    circumstances: ExitCircumstances
    restarted: bool = False
    """True if the node's restart policy starts it again."""
    symptom: str = ""
    """The name of the signal or the exception that ended it, if that is known."""
    status: int | None = None
    reason: str = ""
    """The exception that ended it, or else its first fatal line or its last message."""
    started: float = 0.0

    @property
    def at(self) -> float:
        return self.circumstances.at

    def observed(self) -> ObservedExit:
        return ObservedExit(
            self.node, self.circumstances, self.symptom, self.description, self.log, self.last
        )

    def summary(self) -> ExitSummary:
        return ExitSummary(
            node=self.node,
            at=self.at,
            started=self.started,
            status=self.status,
            cause=self.cause,
            reason=self.reason,
            last_lines=list(self.last),
        )

    @property
    def headline(self) -> str:
        cause = f" ({self.cause})" if self.cause else ""
        return f"node {self.node} {self.description}{cause}; its log is {self.log}"

    def __str__(self) -> str:
        shown = "".join(f"\n    {line}" for line in self.last)
        lines = f"; the last lines:{shown}" if shown else ", which is empty"
        return self.headline + lines


class UnexpectedExits:
    """Recorder of the exits that planc did not request, at most one per incarnation."""

    def __init__(self, config: ScenarioConfig, world: World, faults: ActiveFaults) -> None:
        self._config = config
        self._world = world
        self._faults = faults
        self._seen: set[tuple[ClusterNode, int]] = set()
        self._explained: dict[Path, int] = {}
        """The size of each log at its node's last exit."""
        self._forgotten: set[ActiveFault] = set()
        self.all: list[NodeExit] = []
        self.on_violation: Callable[[bool], None] = lambda _: None
        """Called for each exit that nothing in the plan explains, with `_started_under_fault`."""
        self.announce: Callable[[str], None] = lambda _: None
        """Called with the description of such an exit."""

    def check(self, node: ClusterNode, *, is_starting: bool = False) -> None:
        if node.running:
            return
        key = (node, node.starts)
        if node.state is not NodeState.CRASHED or node.killed or key in self._seen:
            return
        self._seen.add(key)
        node.forget()
        exit_text = f"exited unexpectedly, with {describe_exit(node.node.exit_status)}"
        policy = node.service.restart
        if policy.limit is not None and node.node.exit_status and not node.restarting:
            exit_text += f", and had used up its {policy.limit} restarts"
        circumstances = self._circumstances(node)
        if not node.restarting and (fault := self._child_crash(node)):
            exit_text = f"exited with {describe_exit(node.node.exit_status)}"
            circumstances = replace(circumstances, lost_child=fault.record.name)
            if not is_starting:
                evidence = installed(f"{node.display_name} {exit_text} in response")
                self._faults.enter_crash(fault, node, while_down(node, evidence))
        if not (cause := cause_of(circumstances)):
            self.on_violation(self._started_under_fault(node))
        node.emit_state(f"{exit_text}: {cause}" if cause else exit_text)
        description = f"{exit_text} (seen at {self._world.now():.3f} s)"
        if node.node.exit_status == 0 and not cause and not node.service.ports:
            description += "; a program that runs to completion needs the setting `job`"
        log = node.save_log()
        status = node.node.exit_status
        end = self._read_end(log)
        raised = end.exception if status else ""
        if raised:
            description += f": {raised}"
        elif status and end.fatal_line:
            description += f"; its log reports: {end.fatal_line}"
        if status and end.message and not raised:
            description += f"; its last message: {end.message}"
        reason = raised or (end.fatal_line if status else "") or end.message
        if not cause:
            self.announce(f"{node.display_name} {description}")
        symptom = (
            _SIGNALS.get(-(status or 0))
            or exception_name([raised])
            or exception_name(last_lines(log, _SYMPTOM_LINES))
        )
        self.all.append(
            NodeExit(
                node.display_name, description, cause, str(log), end.lines or tuple(excerpt(log)),
                circumstances, node.restarting, symptom, status, reason,
                node.restarts.since,
            )
        )  # fmt: skip

    def _started_under_fault(self, node: ClusterNode) -> bool:
        """Return whether an incarnation began while a fault was active on other nodes."""
        return any(
            each.record.start < node.restarts.since < end_of(each)
            for each in self._faults.all
            if each.is_disturbance and node not in each.nodes
        )

    def forget_healed_faults(self) -> None:
        """Keep the faults of one test from explaining an exit in the next on the same cluster."""
        self._forgotten = {each for each in self._faults.all if each.record.end is not None}

    def _newest_faults(self) -> list[ActiveFault]:
        return [each for each in reversed(self._faults.all) if each not in self._forgotten]

    def _read_end(self, log: Path) -> LogEnd:
        """Read the end of a node's log, ignoring the output before its previous exit."""
        end = read_end(log, self._config.root, self._explained.get(log, 0))
        with contextlib.suppress(OSError):
            self._explained[log] = log.stat().st_size
        return end

    def check_child_crashes(self) -> None:
        """Check the nodes that may have exited because they lost a child."""
        hit = [*e.nodes for e in self._faults.all if e.kind == "crash_child"]
        for node in hit:
            if isinstance(node, ClusterNode):
                self.check(node)

    def _child_crash(self, node: ClusterNode) -> ActiveFault | None:
        """Return the recent `crash child` of this incarnation that explains its exit."""
        now, period = self._world.now(), SHUTDOWN_PERIOD
        for fault in self._newest_faults():
            record = fault.record
            if record.hold is InjectionStatus.SKIPPED or fault.cause or fault.kind == "start":
                continue
            if fault.kind != "crash_child":
                # An exit under a later fault must not hide behind the death of a child.
                period = GRACE_PERIOD
            elif _has_hit(fault, node) and record.start >= node.restarts.since:
                return fault if record.end is None or now <= record.end + period else None
        return None

    def _circumstances(self, node: ClusterNode) -> ExitCircumstances:
        now = self._world.now()
        if node.service.job is not None and not node.restarting:
            return ExitCircumstances(now)
        if setting := exit_permission(
            node.service.name,
            restart=node.service.restart.when if node.restarting else "no",
            is_mortal=node.service.mortal,
            in_mortal=self._config.declaration.mortal,
        ):
            return ExitCircumstances(now, setting)
        own = [each for each in self._newest_faults() if node in each.nodes]
        by_probe = isinstance(node.node, ExternalNode) and node.node.exit_cause is ExitCause.PROBE
        faults = (
            NearbyFault(each.record.name, each.kind, each.record.end, each in own)
            for each in (reversed(self._faults.all) if by_probe else own)
            if each.record.hold is not InjectionStatus.SKIPPED
        )
        return ExitCircumstances(now, faults=tuple(faults), is_by_probe=by_probe)


def _has_hit(fault: ActiveFault, node: ClusterNode) -> bool:
    # While it is being applied, a fault has one handle for all its nodes.
    return node in fault.nodes and not any(
        target is node and handle.evidence.hold is InjectionStatus.SKIPPED
        for target, handle in zip(fault.nodes, fault.handles, strict=False)
    )


def describe_exit(status: int | None) -> str:
    """Describe an exit status, with the name of the signal if there was one."""
    if status is None:
        return "an unknown status"
    if status >= 0:
        return f"exit status {status}"
    try:
        return f"signal {-status} ({signal.Signals(-status).name})"
    except ValueError:
        return f"signal {-status}"
