"""The runner's side of process faults and link faults in pods."""

from planc_runtime.backends.kubernetes.faults.pod_faults import PodFaults

__all__ = ["PodFaults"]
