"""The runner's side of the faults in pods: of processes, of links, and through the API.

The compiler lists the nodes that each kind of fault can reach in the scenario's `fault_targets`,
and their pods get agents in advance. Any other pod gets its agent with its first fault.
"""

from planc_runtime.backends.kubernetes.faults.pod_faults import PodFaults

__all__ = ["PodFaults"]
