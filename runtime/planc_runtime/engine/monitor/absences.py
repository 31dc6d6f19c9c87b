"""Record of how long an invariant has lacked the status of nodes.

An invariant spans a crash. If the node does not return, though, the observations before the crash
say nothing about the rest of the time.
"""

from collections.abc import Callable
from dataclasses import dataclass, field

from planc_runtime.engine.monitor.condition_sampler import Sample
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults

_ADVICE = "end the fault earlier, or check only the nodes in `running(...)`"


def is_down_for_good(phases: RunPhases, faults: ActiveFaults, node: ClusterNode) -> bool:
    """Return whether neither the end of a block nor a restart policy will bring a node back."""
    if not phases.is_in_block:
        return not node.restarting
    return any(e.is_permanent and e.record.end is None and node in e.nodes for e in faults.all)


@dataclass(slots=True)
class Absences:
    topology: Topology
    is_down_for_good: Callable[[ClusterNode], bool]
    doubt: str = ""
    """Why the invariant cannot pass if it ends with the latest observation."""
    _is_final: bool = False
    _down_since: dict[ClusterNode, float] = field(default_factory=dict)
    _silent_since: float | None = None

    def note(self, sample: Sample, began: float, now: float) -> None:
        """Take an observation of an invariant that `began` at some time."""
        if self._is_final:
            return
        nodes = self.topology.nodes() if sample.down else ()
        down = (each for each in nodes if each.display_name in sample.down and not each.running)
        self._down_since = {node: self._down_since.get(node, now) for node in down}
        if sample.holds is not None or not sample.unknowns:
            self._silent_since = None
        elif self._silent_since is None:
            self._silent_since = now
        self.doubt = self._doubt(sample, middle=(began + now) / 2)

    def finish(self) -> None:
        """Ignore later observations. The latest may be older than the return of its nodes."""
        if self._down_since and all(node.running for node in self._down_since):
            self.doubt = ""
        self._is_final = True

    def _doubt(self, last: Sample, middle: float) -> str:
        for node, since in self._down_since.items():
            if since < middle or self.is_down_for_good(node):
                state = f"{node.display_name} was {node.state.value}"
                return f"{state} from {since:.3f} s to the end, and was not checked; {_ADVICE}"
        if (silent := self._silent_since) is not None and silent < middle:
            return f"the condition had no value from {silent:.3f} s to the end: {last.unknowns[0]}"
        return ""
