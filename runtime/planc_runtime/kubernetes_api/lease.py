"""The Lease that allows one run per namespace. It expires unless its holder renews it."""

import asyncio
import time
from contextlib import suppress
from datetime import UTC, datetime

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import ApiError, Conflict, NotFound
from planc_runtime.kubernetes_api.resources import LEASES, Object
from planc_runtime.kubernetes_api.settings import LEASE_NAME, RUN_LABEL

DURATION = 30
RENEW_SECONDS = 3.0


class LeaseLost(CannotRun):
    def __init__(self) -> None:
        super().__init__(
            f"the run has lost its Lease {LEASE_NAME}",
            help="it was deleted, or the API server was unreachable for too long; run again",
        )


def _now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def lease_object(run_id: str) -> Object:
    return {
        "metadata": {"name": LEASE_NAME, "labels": {RUN_LABEL: run_id}},
        "spec": {
            "holderIdentity": run_id,
            "leaseDurationSeconds": DURATION,
            "acquireTime": _now(),
            "renewTime": _now(),
        },
    }


async def require_expired(client: Client, lease: Object) -> None:
    """Raise CannotRun unless a run holds the Lease and has stopped renewing it."""
    spec, namespace = lease.get("spec") or {}, client.namespace
    if RUN_LABEL not in (lease["metadata"].get("labels") or {}) or not spec.get("renewTime"):
        raise CannotRun(
            f"namespace {namespace} has a Lease {LEASE_NAME} that planc did not create",
            help="remove it, or use another namespace",
        )
    age = datetime.now(UTC) - datetime.fromisoformat(spec["renewTime"])
    if age.total_seconds() > DURATION:
        # This host's clock may be ahead of the holder's, so the Lease must also stay unchanged.
        await asyncio.sleep(3 * RENEW_SECONDS)
        if await client.find(LEASES, LEASE_NAME) in (None, lease):
            return
    raise CannotRun(
        f"namespace {namespace} is in use by run {spec.get('holderIdentity')}, "
        f"since {str(spec.get('acquireTime'))[:19]}Z",
        help=f"wait until it ends, or use another namespace; the Lease of a run that has died "
        f"expires within {DURATION} s",
    )


async def acquire(client: Client, run_id: str) -> str:
    """Create the Lease and return its UID. An expired one is deleted with all that it owns."""
    while True:
        with suppress(Conflict):
            return str((await client.create(LEASES, lease_object(run_id)))["metadata"]["uid"])
        if (lease := await client.find(LEASES, LEASE_NAME)) is not None:
            await require_expired(client, lease)
            uid, version = lease["metadata"]["uid"], lease["metadata"]["resourceVersion"]
            await client.delete(LEASES, LEASE_NAME, uid=uid, resource_version=version)


async def keep(client: Client, uid: str) -> None:
    """Renew the Lease until this task is cancelled. Raises LeaseLost before it could expire."""

    def renew(lease: Object) -> None:
        if lease["metadata"]["uid"] != uid:
            raise LeaseLost
        lease["spec"]["renewTime"] = _now()

    deadline = time.monotonic() + DURATION
    while True:
        began = time.monotonic()
        try:
            async with asyncio.timeout(deadline - began):
                await client.update(LEASES, LEASE_NAME, renew)
            deadline = began + DURATION
        except NotFound, TimeoutError:
            raise LeaseLost from None
        except ApiError:
            if time.monotonic() + RENEW_SECONDS >= deadline:
                raise LeaseLost from None
        await asyncio.sleep(RENEW_SECONDS)
