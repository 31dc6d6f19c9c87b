"""The end of a run: undoing its journal, and removing the objects that it created.

The runner pod does this when the command ends or dies, the command does it if the pod was lost,
and `planc kubernetes clean` does it if both were. Every step can be repeated.
"""

from contextlib import suppress

from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import ApiError, Forbidden
from planc_runtime.kubernetes_api.journal import Journal
from planc_runtime.kubernetes_api.resources import CLUSTER_ROLES, LEASES, NAMESPACES, Object
from planc_runtime.kubernetes_api.settings import LEASE_NAME, RUN_LABEL, RunSettings

CREATED_ANNOTATION = "planc.dev/created-namespace"
"""Its value is the namespace's own name, so a copy of the manifest does not count as a run's."""


def drain_role_name(namespace: str) -> str:
    return f"planc-drain-{namespace}"


def creator_of(namespace: Object) -> str | None:
    """Return the id of the run that created a namespace, if one did."""
    metadata = namespace["metadata"]
    if (metadata.get("annotations") or {}).get(CREATED_ANNOTATION) != metadata["name"]:
        return None
    run_id: str | None = (metadata.get("labels") or {}).get(RUN_LABEL)
    return run_id


async def undo_journal(client: Client, run_id: str | None) -> list[str]:
    """Undo the entries of a run, or of all runs. Return a message for each that remains."""
    journal, problems = Journal(client, run_id or ""), []
    try:
        entries = await journal.entries()
    except ApiError as error:
        return [error.message]
    for entry in entries:
        try:
            if run_id in (None, entry.run_id):
                await journal.undo(entry)
        except ApiError as error:
            problems.append(f"cannot {entry.undo}: {error.message}")
    return problems


async def find_drain_role(client: Client) -> Object | None:
    """Return the ClusterRole for drains if a run created it, and not an administrator."""
    with suppress(Forbidden):
        role = await client.find(CLUSTER_ROLES, drain_role_name(client.namespace))
        if role is not None and RUN_LABEL in (role["metadata"].get("labels") or {}):
            return role
    return None


async def end_run(client: Client, settings: RunSettings) -> list[str]:
    """Undo and remove everything of a run. Return a message for each step that failed."""
    problems = await undo_journal(client, settings.run_id)
    try:
        role = await find_drain_role(client) if settings.allow_drain else None
        if role is not None and settings.created(role):
            metadata = role["metadata"]
            await client.delete(CLUSTER_ROLES, metadata["name"], uid=metadata["uid"])
        # Either deletion revokes the runner pod's permissions, so only one is made, and last.
        # The namespace stays while its journal has an entry, which may be a cordon.
        owned = settings.owns_namespace and not problems
        namespace = await client.find(NAMESPACES, settings.namespace) if owned else None
        if namespace is not None and creator_of(namespace) == settings.run_id:
            await client.delete(NAMESPACES, settings.namespace, uid=namespace["metadata"]["uid"])
        elif settings.lease_uid:
            await client.delete(LEASES, LEASE_NAME, uid=settings.lease_uid)
    except ApiError as error:
        problems.append(error.message)
    return problems
