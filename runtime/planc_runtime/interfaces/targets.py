"""Data types for clusters whose nodes planc does not start itself, and the protocols of pod faults.

A generated module may put expressions in the fields of these types. The engine evaluates them
before a world sees them.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal, Protocol, runtime_checkable

from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import Evidence

PodsKind = Literal["statefulset", "deployment", "selector"]
POD_VARIABLES = {"name": "PLANC_POD_NAME", "ip": "PLANC_POD_IP"}
"""The variables for `{node.name}` and `{node.ip}` in a planted bug, written as `$(VARIABLE)`."""


@dataclass(frozen=True, slots=True)
class Pods:
    """The pods that are the nodes of a cluster. The command line names their namespace."""

    kind: PodsKind
    name: Any
    """The name of the StatefulSet or Deployment, or the text of the label selector."""
    container: Any = None
    """The container that runs the service. None selects the pod's default container."""


@dataclass(frozen=True, slots=True)
class Release:
    """The manifests or the Helm chart from which a cluster is deployed.

    Paths are relative to the project root in a generated module, and absolute for a world.
    """

    chart: str | None = None
    """A chart directory or archive."""
    name: Any = None
    """The name of the Helm release. A world always receives one."""
    manifests: tuple[str, ...] = ()
    """Files, and directories of .yaml, .yml and .json files."""
    values_files: tuple[str, ...] = ()
    values: Mapping[str, Any] = field(default_factory=dict)
    """Nested JSON data that overrides the values files. Parameters and planted bugs are applied."""
    env: Mapping[str, str] = field(default_factory=dict)
    """Variables that a planted bug or an upgrade sets in the service's container."""
    args: tuple[str, ...] = ()
    """Arguments that a planted bug appends to those of the service's container."""


@dataclass(frozen=True, slots=True)
class ClusterTarget:
    """The evaluated description of a cluster that a world deploys or adopts."""

    cluster: str
    nodes: tuple[str, ...]
    """The host names of the nodes. A different number of pods is an error (CannotRun)."""
    ports: Mapping[str, int]
    pods: Pods | None = None
    release: Release | None = None
    """None if the pods must already exist. A run that adopts its release ignores this field."""
    addresses: tuple[str, ...] = ()
    """One `HOST` or `HOST:PORT` for each node. Only the backend `external` uses them."""
    root: Path = Path()
    """The project root."""
    fault_targets: Mapping[str, Sequence[str]] = field(default_factory=dict)
    """The clusters and nodes (`CLUSTER.NODE`) to which a kind of fault is confined, if it is."""


@dataclass(frozen=True, slots=True)
class PodChange:
    """The new version that a rollout installs. Without any field, the pods are only replaced."""

    image: str | None = None
    env: Mapping[str, str] = field(default_factory=dict)
    release: Release | None = None
    """The release with its new values, if they differ from the current ones."""


@runtime_checkable
class ManagesPods(Protocol):
    """The capabilities delete_pod, evict and drain.

    Each method returns when the old pod is gone. Healing returns when the container of its
    replacement runs. A request that the API server refuses, such as an eviction that a disruption
    budget forbids, gives `skipped` evidence.
    """

    async def delete_pod(self, node: str) -> FaultHandle: ...

    async def evict(self, node: str) -> FaultHandle: ...

    async def drain(self, node: str) -> FaultHandle:
        """Cordon the Kubernetes node that runs a pod, and evict the scenario's pods from it.

        Healing uncordons it.
        """

    def colocated(self, node: str) -> Sequence[str]:
        """Return the nodes whose pods share a Kubernetes node with this one, including itself."""


@runtime_checkable
class RollsOut(Protocol):
    """The capability `rollout`."""

    async def roll_out(self, nodes: Sequence[str], change: PodChange) -> Evidence:
        """Replace the pods of one cluster through their controller, and wait until all are ready.

        `nodes` are all nodes of the cluster. Raises NotSupported if no controller can do it.
        """


@runtime_checkable
class InjectsThroughHooks(Protocol):
    """A world that cannot act on its nodes, so that the plan's hooks crash, stop and pause them.

    Its own methods for these faults only record the state of a node.
    """

    injects_through_hooks: bool


@runtime_checkable
class SharesData(Protocol):
    """A world whose nodes may hold data from earlier runs, so that keys must be unique."""

    @property
    def shares_data(self) -> bool:
        """True for an adopted release and for addresses. It must not change during a scenario."""


def shares_data(world: object) -> bool:
    return isinstance(world, SharesData) and world.shares_data


@runtime_checkable
class NamesSystems(Protocol):
    """A world whose nodes outlive it, so that a later scenario can meet them again."""

    running_systems: set[str]
    """The servers or sets of pods that it has attached and did not start. The set only grows."""
