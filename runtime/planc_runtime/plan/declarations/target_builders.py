"""Builder functions with which generated test modules declare the pods and release of a cluster."""

from collections.abc import Mapping, Sequence
from typing import Any

from planc_runtime.interfaces.targets import Pods, PodsKind, Release


def pods(kind: PodsKind, name: Any, container: Any = None) -> Pods:
    """Declare the StatefulSet, Deployment or label selector whose pods are a cluster's nodes."""
    return Pods(kind, name, container)


def release(
    *,
    chart: str | None = None,
    name: Any = None,
    manifests: Sequence[str] = (),
    values_files: Sequence[str] = (),
    values: Mapping[str, Any] | None = None,
) -> Release:
    """Declare the Helm chart or the manifests that deploy a cluster."""
    return Release(chart, name, tuple(manifests), tuple(values_files), values or {})
