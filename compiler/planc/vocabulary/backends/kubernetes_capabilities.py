"""Table of the faults and other capabilities that the `kubernetes` backend supports."""

from planc.vocabulary.backends.capability_types import CAPABILITIES, Backend, Mode
from planc_vocabulary.fault_definition import Support, approximate, exact, impossible

_RELEASES = "the cluster needs `statefulset`, `deployment` or `selector`"
_QUEUE = "an agent in the pod takes the packets from the kernel and {}"

_SUPPORT: dict[str, Support] = {
    **dict.fromkeys(CAPABILITIES, impossible("the agent in a pod does not implement it")),
    "crash": exact("SIGKILL to the processes of the container; the pod and its volumes stay"),
    "stop": exact("SIGTERM to the container, then SIGKILL after its grace period"),
    "restart": approximate(
        "a new container starts in the same pod, and keeps only its volumes; in a release, "
        "kubelet's back-off delays it, by up to five minutes after many restarts"
    ),
    "pause": exact("all threads of the container are stopped"),
    "signal": exact("the signal goes to the first process of the container"),
    "crash_child": impossible("the runner pod cannot see the processes of other pods"),
    "probe": impossible("the runner pod cannot see the processes of other pods"),
    "delete_pod": exact("the pod is deleted with its own grace period", _RELEASES),
    "evict": exact("the eviction API, which respects disruption budgets", _RELEASES),
    "drain": approximate(
        "the Kubernetes node is cordoned, but only the scenario's own pods are evicted from it; "
        f"it needs `--allow-drain`; {_RELEASES}"
    ),
    "rollout": exact("the StatefulSet or Deployment replaces its pods", _RELEASES),
    "partition": exact("packet filters at both ends of a link, which also hold through Services"),
    "slow": exact(_QUEUE.format("delays them")),
    "drop": exact(_QUEUE.format("drops a share of them")),
    "duplicate": exact(_QUEUE.format("sends a share of them twice")),
    "reorder": exact(_QUEUE.format("holds a share of them back")),
    "limit": exact(_QUEUE.format("releases them at the rate")),
    "refuse": exact("new connections are answered with a reset"),
    "cut": exact("open connections are reset"),
    "on_port": exact("the packet filters match the port"),
    "at_step": impossible("planc does not intercept the system calls of a pod"),
    "corrupt": impossible("a pod does not verify checksums, so it would accept damaged data"),
    "retransmit": impossible("the TCP settings of a pod are read-only"),
    "ipv6": impossible("a node has only the primary address of its pod"),
    "file_view": impossible("a pod has files of its own"),
    "multicast": impossible("most pod networks do not carry it"),
}

KUBERNETES = Backend(
    "kubernetes",
    "one pod per node, on a Kubernetes cluster",
    # The requirements concern the cluster, and `planc run --dry-run` checks them.
    (Mode("kubernetes", "pods, with an agent in each", "nothing", _SUPPORT),),
)
