"""The table of permissions. The shipped Role, the dry run and RBAC errors all read it."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from typing import Literal

from planc_runtime.kubernetes_api import resources as r
from planc_runtime.kubernetes_api.resources import Object, Resource

Feature = Literal[
    "launch", "observe", "faults", "deploy", "drain", "namespace", "metrics", "other_kinds"
]
"""A group of permissions. `launch` is for the user alone; the runner pod gets the others."""
BASIC_FEATURES = frozenset({"launch", "observe", "faults"})
"""The features that every run needs."""


@dataclass(frozen=True)
class Permission:
    feature: Feature
    resource: Resource
    verbs: tuple[str, ...]
    purpose: str
    """Completes the sentence "planc needs it to ..."."""
    cluster_wide: bool = False
    """True if only a ClusterRole can grant it."""


def _row(
    feature: Feature, resource: Resource, verbs: str, purpose: str, *, cluster_wide: bool = False
) -> Permission:
    return Permission(feature, resource, tuple(verbs.split()), purpose, cluster_wide)


OPTIONAL_FEATURES: dict[str, str] = {"faults": "metrics", "deploy": "other_kinds"}
"""The feature that accompanies another one as far as the user has its permissions."""
_MANAGE = "get list watch create patch delete"
_DEPLOYED = (
    r.STATEFUL_SETS,
    r.DEPLOYMENTS,
    r.PODS,
    r.SERVICES,
    r.CONFIG_MAPS,
    r.SECRETS,
    r.SERVICE_ACCOUNTS,
    r.VOLUME_CLAIMS,
    r.JOBS,
    r.DISRUPTION_BUDGETS,
    r.ROLES,
    r.ROLE_BINDINGS,
)
_OTHER_KINDS = (r.INGRESSES, r.AUTOSCALERS, r.NETWORK_POLICIES, r.CRON_JOBS, r.DAEMON_SETS)

PERMISSIONS: tuple[Permission, ...] = (
    _row("launch", r.PODS, "create", "start the runner pod"),
    _row("launch", r.SERVICE_ACCOUNTS, "get create", "give the runner pod an identity"),
    _row("launch", r.ROLES, "create", "give the runner pod its permissions"),
    _row("launch", r.ROLE_BINDINGS, "create", "give the runner pod its permissions"),
    # A Role can grant access to its own namespace object.
    _row("observe", r.NAMESPACES, "get", "read the opt-in label"),
    _row("observe", r.LEASES, "get create update delete", "allow one run per namespace"),
    _row("observe", r.CONFIG_MAPS, "get create update delete", "keep the journal"),
    _row("observe", r.PODS, "get list watch", "find and follow the pods"),
    _row("observe", r.PODS / "log", "get", "collect logs"),
    # A WebSocket upgrade is a GET, and newer servers also check `create`.
    _row("observe", r.PODS / "exec", "get create", "reach the runner pod and the agents"),
    _row("observe", r.STATEFUL_SETS, "get list watch", "find the pods of a cluster"),
    _row("observe", r.DEPLOYMENTS, "get list watch", "find the pods of a cluster"),
    _row("observe", r.REPLICA_SETS, "get list", "find the pods of a Deployment"),
    _row("observe", r.SERVICES, "get list", "find the addresses of Services"),
    _row("observe", r.EVENTS, "list", "show the events in the report"),
    _row("observe", r.SECRETS, "list watch", "remove Secret values from logs and reports"),
    _row("faults", r.PODS / "ephemeralcontainers", "patch", "start the fault agents"),
    _row("faults", r.PODS, "delete", "delete pods"),
    _row("faults", r.PODS / "eviction", "create", "evict pods"),
    _row("faults", r.STATEFUL_SETS, "patch", "start and undo rollouts"),
    _row("faults", r.DEPLOYMENTS, "patch", "start and undo rollouts"),
    *(_row("deploy", each, _MANAGE, "deploy and remove a release") for each in _DEPLOYED),
    *(_row("other_kinds", each, _MANAGE, "deploy a release that has one") for each in _OTHER_KINDS),
    _row("metrics", r.POD_METRICS, "get", "measure the memory of a pod whose image has no `cat`"),
    _row("drain", r.NODES, "get list patch", "cordon and uncordon nodes", cluster_wide=True),
    _row("namespace", r.NAMESPACES, "create", "create the run's namespace", cluster_wide=True),
    _row("namespace", r.NAMESPACES, "delete", "remove the run's namespace"),
)


def permissions_of(features: Collection[str]) -> list[Permission]:
    return [each for each in PERMISSIONS if each.feature in features]


def optional_permissions(features: Collection[str]) -> list[Permission]:
    return permissions_of({own for base, own in OPTIONAL_FEATURES.items() if base in features})


def permission_to_deploy(resource: Resource, kind: str) -> Permission | None:
    """Return the permission for an object of a release, unless every deployment requires it."""
    if str(resource) in map(str, _DEPLOYED):
        return None
    return _row("deploy", resource, _MANAGE, f"deploy the release's {kind}")


def find_permission(verb: str, resource: Resource) -> Permission | None:
    matches = (
        each for each in PERMISSIONS if verb in each.verbs and str(each.resource) == str(resource)
    )
    return next(matches, None)


def rbac_rules(permissions: Iterable[Permission]) -> list[Object]:
    """Return the `rules` of a Role or ClusterRole, with one rule per resource."""
    verbs: dict[Resource, dict[str, None]] = {}
    for each in permissions:
        verbs.setdefault(each.resource, {}).update(dict.fromkeys(each.verbs))
    return [
        {"apiGroups": [resource.group], "resources": [resource.rbac_name], "verbs": list(names)}
        for resource, names in verbs.items()
    ]
