"""The resource types of the Kubernetes API that planc uses, and their URL paths."""

from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import quote

Object = dict[str, Any]
"""A Kubernetes object in its JSON form."""


@dataclass(frozen=True)
class Resource:
    """A resource type, or one of its subresources."""

    api_version: str
    plural: str
    namespaced: bool = True
    subresource: str = ""

    def __truediv__(self, subresource: str) -> Resource:
        return replace(self, subresource=subresource)

    @property
    def group(self) -> str:
        return self.api_version.rpartition("/")[0]

    @property
    def rbac_name(self) -> str:
        """The name in the `resources` of a Role, such as `pods/exec`."""
        return f"{self.plural}/{self.subresource}" if self.subresource else self.plural

    def __str__(self) -> str:
        name = f"{self.plural}.{self.group}" if self.group else self.plural
        return f"{name}/{self.subresource}" if self.subresource else name

    def path(self, namespace: str, name: str = "") -> str:
        scope = ["namespaces", namespace] if self.namespaced else []
        parts = [*scope, self.plural, name, self.subresource]
        if any(part in (".", "..") for part in parts):
            raise ValueError(f"{name!r} is not the name of a Kubernetes object")
        return "/".join([group_path(self.api_version), *(quote(p, safe="") for p in parts if p)])


def group_path(api_version: str) -> str:
    return f"/apis/{api_version}" if "/" in api_version else f"/api/{api_version}"


PODS = Resource("v1", "pods")
SERVICES = Resource("v1", "services")
CONFIG_MAPS = Resource("v1", "configmaps")
SECRETS = Resource("v1", "secrets")
EVENTS = Resource("v1", "events")
SERVICE_ACCOUNTS = Resource("v1", "serviceaccounts")
VOLUME_CLAIMS = Resource("v1", "persistentvolumeclaims")
NAMESPACES = Resource("v1", "namespaces", namespaced=False)
NODES = Resource("v1", "nodes", namespaced=False)
STATEFUL_SETS = Resource("apps/v1", "statefulsets")
DEPLOYMENTS = Resource("apps/v1", "deployments")
REPLICA_SETS = Resource("apps/v1", "replicasets")
JOBS = Resource("batch/v1", "jobs")
DISRUPTION_BUDGETS = Resource("policy/v1", "poddisruptionbudgets")
CRON_JOBS = Resource("batch/v1", "cronjobs")
DAEMON_SETS = Resource("apps/v1", "daemonsets")
AUTOSCALERS = Resource("autoscaling/v2", "horizontalpodautoscalers")
INGRESSES = Resource("networking.k8s.io/v1", "ingresses")
NETWORK_POLICIES = Resource("networking.k8s.io/v1", "networkpolicies")
POD_METRICS = Resource("metrics.k8s.io/v1beta1", "pods")
LEASES = Resource("coordination.k8s.io/v1", "leases")
ROLES = Resource("rbac.authorization.k8s.io/v1", "roles")
ROLE_BINDINGS = Resource("rbac.authorization.k8s.io/v1", "rolebindings")
CLUSTER_ROLES = Resource("rbac.authorization.k8s.io/v1", "clusterroles", namespaced=False)
CLUSTER_ROLE_BINDINGS = Resource(
    "rbac.authorization.k8s.io/v1", "clusterrolebindings", namespaced=False
)
ACCESS_REVIEWS = Resource("authorization.k8s.io/v1", "selfsubjectaccessreviews", namespaced=False)
