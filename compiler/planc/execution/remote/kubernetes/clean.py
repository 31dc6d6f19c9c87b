"""Clean-up after a run whose command and runner pod were both lost."""

import asyncio
from collections.abc import Callable
from dataclasses import replace

from planc.execution.remote.kubernetes import preflight
from planc.execution.remote.kubernetes.provisioning import new_settings
from planc.execution.remote.kubernetes.target import Target
from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api import lease
from planc_runtime.kubernetes_api.cleanup import (
    creator_of,
    end_run,
    find_drain_role,
    undo_journal,
)
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.journal import Journal
from planc_runtime.kubernetes_api.resources import CLUSTER_ROLES, LEASES, NAMESPACES
from planc_runtime.kubernetes_api.settings import LEASE_NAME


async def clean(target: Target, log: Callable[[str], None], *, dry_run: bool) -> None:
    """Undo the journal and remove what runs have left. Raises CannotRun if a run is active."""
    async with await Client.from_context(target.context, target.namespace) as client:
        namespace = await client.find(NAMESPACES, target.namespace)
        exists = namespace is not None and "deletionTimestamp" not in namespace["metadata"]
        creator = creator_of(namespace) if namespace and exists else None
        held = await client.find(LEASES, LEASE_NAME) if exists else None
        entries = await Journal(client, "").entries() if exists else []
        if namespace is not None and entries and creator is None:
            preflight.require_opt_in(namespace, target)
        if held is not None and dry_run:
            await lease.require_expired(client, held)
        role = await find_drain_role(client)
        steps = [str(entry.undo) for entry in entries]
        steps += [f"delete the objects of run {held['spec'].get('holderIdentity')}"] if held else []
        steps += [f"delete ClusterRole {role['metadata']['name']}"] if role else []
        steps += [f"delete namespace {target.namespace}"] if creator else []
        if not dry_run and steps:
            if exists:
                await _clean_namespace(client, target, creator)
            if role is not None:
                metadata = role["metadata"]
                await client.delete(CLUSTER_ROLES, metadata["name"], uid=metadata["uid"])
    for step in dict.fromkeys(steps):
        log(f"{'would' if dry_run else 'done:'} {step}")
    if not steps:
        log(f"namespace {target.namespace} has nothing to clean up")


async def _clean_namespace(client: Client, target: Target, creator: str | None) -> None:
    settings = new_settings(target)
    settings = replace(settings, run_id=creator or settings.run_id)
    # Holding the Lease keeps a new run out, and taking it deletes what the old one owned.
    uid = await lease.acquire(client, settings.run_id)
    renewal = asyncio.create_task(lease.keep(client, uid))
    try:
        problems = await undo_journal(client, None)
    finally:
        renewal.cancel()
    owns = creator is not None and not problems
    problems += await end_run(client, replace(settings, lease_uid=uid, owns_namespace=owns))
    if problems:
        raise CannotRun(
            "; ".join(dict.fromkeys(problems)),
            help="repeat the command as a user who has the permission",
        )
