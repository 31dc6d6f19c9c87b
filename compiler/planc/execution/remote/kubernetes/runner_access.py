"""The permissions that a run requires of its user, and those that it passes on to the runner pod.

The runner creates the objects of a release, so it needs the user's permissions for their kinds. The
run and the dry run both use this review, so that they agree.
"""

from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass

from planc.execution.remote.kubernetes import preflight
from planc.execution.remote.kubernetes.plan_usage import PlanUsage
from planc.execution.remote.kubernetes.release_objects import release_objects
from planc.execution.remote.kubernetes.static_values import NotStatic
from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.permissions import (
    Permission,
    optional_permissions,
    permission_to_deploy,
    permissions_of,
    rbac_rules,
)
from planc_runtime.kubernetes_api.resources import CLUSTER_ROLES, Object


@dataclass(frozen=True)
class Access:
    missing_verbs: dict[Permission, list[str]]
    """The verbs that the user lacks, for each permission that the run requires."""
    more_rules: list[Object]
    """The rules of the runner's Role beyond those of the features."""


async def review_access(client: Client, features: Collection[str], usage: PlanUsage) -> Access:
    objects = await _objects_of(client, usage)
    kinds = []
    for version, kind in dict.fromkeys((each["apiVersion"], each["kind"]) for each in objects):
        with suppress(CannotRun):
            resource = await client.resource_of(version, kind)
            if resource.namespaced and (permission := permission_to_deploy(resource, kind)):
                kinds.append(permission)
    missing = await preflight.review(client, [*permissions_of(features), *kinds])
    # These serve the releases that only the runner can render, and the versions of upgrades.
    missing_optional = await preflight.review(client, optional_permissions(features))
    granted = [
        permission
        for permission in (*kinds, *missing_optional)
        if not missing.get(permission) and not missing_optional.get(permission)
    ]
    return Access(missing, [*rbac_rules(granted), *await _delegated_rules(client, objects)])


async def _objects_of(client: Client, usage: PlanUsage) -> list[Object]:
    """Return the objects that can be rendered here. The scenario reports a release's errors."""
    clusters = dict.fromkeys(
        (each, scenario.plan) for scenario in usage.scenarios for each in scenario.deployed
    )
    objects = []
    for cluster, plan in clusters:
        with suppress(NotStatic, CannotRun):
            objects += await release_objects(client, usage.root, plan, cluster)
    return objects


async def _delegated_rules(client: Client, objects: list[Object]) -> list[Object]:
    """Return what a release grants to its pods. Only a holder of a permission may grant it."""
    rules = [rule for e in objects if e["kind"] == "Role" for rule in e.get("rules") or ()]
    roles = (each.get("roleRef") or {} for each in objects if each["kind"] == "RoleBinding")
    bound = sorted({each.get("name", "") for each in roles if each.get("kind") == "ClusterRole"})
    if bound and await client.allowed("bind", CLUSTER_ROLES):
        named = {"resources": [CLUSTER_ROLES.plural], "resourceNames": bound}
        rules.append({"apiGroups": [CLUSTER_ROLES.group], **named, "verbs": ["bind"]})
    return rules
