"""The checks before a run changes anything: the namespace's opt-in, and the permissions."""

import asyncio
from collections.abc import Mapping, Sequence

from planc.execution.remote.kubernetes.target import Target
from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api import lease
from planc_runtime.kubernetes_api.cleanup import creator_of
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import MissingPermission, missing_permission
from planc_runtime.kubernetes_api.journal import Journal
from planc_runtime.kubernetes_api.permissions import BASIC_FEATURES, Permission
from planc_runtime.kubernetes_api.resources import LEASES, NAMESPACES, Object
from planc_runtime.kubernetes_api.settings import LEASE_NAME, OPT_IN_LABEL

_REMOVAL_SECONDS = 120
_CONCURRENT_REVIEWS = 8


def features_of(target: Target, *, deploys: bool, creates_namespace: bool = False) -> set[str]:
    optional = {"deploy": deploys, "drain": target.allow_drain, "namespace": creates_namespace}
    return {*BASIC_FEATURES, *(name for name, wanted in optional.items() if wanted)}


async def find_namespace(client: Client) -> Object | None:
    """Return the namespace. One that an earlier run is removing is awaited."""
    for _ in range(_REMOVAL_SECONDS):
        found = await client.find(NAMESPACES, client.namespace)
        if found is None or "deletionTimestamp" not in found["metadata"]:
            return found
        if creator_of(found) is None:
            break
        await asyncio.sleep(1)
    raise CannotRun(f"namespace {client.namespace} is being deleted", help="use another namespace")


def require_opt_in(namespace: Object, target: Target) -> None:
    if (namespace["metadata"].get("labels") or {}).get(OPT_IN_LABEL) != "true":
        raise CannotRun(
            f"namespace {target.namespace} of context {target.context} has not opted in to faults",
            help=f"if its pods may be crashed and its data changed: kubectl --context "
            f"{target.context} label namespace {target.namespace} {OPT_IN_LABEL}=true",
        )


async def check_namespace(
    client: Client, namespace: Object | None, target: Target, *, adopts: bool
) -> None:
    """Raise CannotRun unless the run may use the namespace, or create it if it is None."""
    if namespace is None:
        if adopts:
            raise CannotRun(
                f"context {target.context} has no namespace {target.namespace}, "
                "so there are no pods to adopt",
                help="name the namespace of the release, or give the cluster a `chart` or "
                "`manifests` and leave out `--adopt`",
            )
        return
    if (creator := creator_of(namespace)) is not None:
        if (held := await client.find(LEASES, LEASE_NAME)) is not None:
            await lease.require_expired(client, held)
        raise CannotRun(
            f"run {creator} created namespace {target.namespace} and did not remove it",
            help=target.clean_command,
        )
    require_opt_in(namespace, target)


async def require_empty_journal(client: Client, target: Target) -> None:
    if entries := await Journal(client, "").entries():
        raise CannotRun(
            f"run {entries[0].run_id} left changes in namespace {target.namespace}; to undo: "
            + ", ".join(dict.fromkeys(str(entry.undo) for entry in entries)),
            help=target.clean_command,
        )


async def review(client: Client, permissions: Sequence[Permission]) -> dict[Permission, list[str]]:
    """Return each permission with the verbs that the user lacks."""
    limit = asyncio.Semaphore(_CONCURRENT_REVIEWS)

    async def lacking(each: Permission) -> list[str]:
        async with limit:
            return [
                verb
                for verb in each.verbs
                if not await client.allowed(verb, each.resource, cluster_wide=each.cluster_wide)
            ]

    return dict(zip(permissions, await asyncio.gather(*map(lacking, permissions)), strict=True))


def require_permissions(reviewed: Mapping[Permission, list[str]], namespace: str) -> None:
    lacking = list(
        dict.fromkeys((verb, each.resource) for each, verbs in reviewed.items() for verb in verbs)
    )
    if lacking:
        first = missing_permission(*lacking[0], namespace)
        more = f" (and {len(lacking) - 1} more, which `planc run --dry-run` lists)"
        raise MissingPermission(first.message + more * (len(lacking) > 1), help=first.help)
