"""Creation of a run's namespace, Lease, service account and runner pod."""

import asyncio
import secrets
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from planc.execution.remote.kubernetes import manifests, preflight
from planc.execution.remote.kubernetes.plan_usage import PlanUsage
from planc.execution.remote.kubernetes.runner_access import review_access
from planc.execution.remote.kubernetes.target import Target
from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api import lease
from planc_runtime.kubernetes_api import resources as r
from planc_runtime.kubernetes_api.cleanup import find_drain_role
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import Conflict, Forbidden, NotFound
from planc_runtime.kubernetes_api.resources import Object
from planc_runtime.kubernetes_api.settings import RUN_LABEL, RunSettings

START_SECONDS = 300
"""The time for scheduling the runner pod and pulling its image."""
_GARBAGE_SECONDS = 60
_IMAGE_ERRORS = ("ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName")
_BUILD = (
    "build it with `planc kubernetes image`, and push it to a registry that the cluster can use"
)


def new_settings(target: Target) -> RunSettings:
    run_id = secrets.token_hex(4)
    return RunSettings(
        namespace=target.namespace,
        run_id=run_id,
        image=target.image,
        image_pull_policy="Always" if target.image.endswith(":latest") else "IfNotPresent",
        image_pull_secret=target.image_pull_secret.rpartition("/")[2],
        adopt=target.adopt,
        allow_drain=target.allow_drain,
        allow_host_access=target.allow_host_access,
        runner_pod=f"planc-runner-{run_id}",
    )


class Provisioner:
    """Creates the objects. `settings` always describes those that exist, for the clean-up."""

    def __init__(
        self, client: Client, target: Target, usage: PlanUsage, log: Callable[[str], None]
    ) -> None:
        self._client = client
        self._target = target
        self._usage = usage
        self._log = log
        self.settings = new_settings(target)

    async def claim_namespace(self) -> None:
        """Check everything that can be checked, create the namespace and take its Lease."""
        client, target = self._client, self._target
        namespace = await preflight.find_namespace(client)
        await preflight.check_namespace(client, namespace, target, adopts=self._usage.adopts)
        self._features = preflight.features_of(
            target, deploys=self._usage.deploys, creates_namespace=namespace is None
        )
        self._access = await review_access(client, self._features, self._usage)
        preflight.require_permissions(self._access.missing_verbs, client.namespace)
        if namespace is None:
            self.settings = replace(self.settings, owns_namespace=True)
            await client.create(r.NAMESPACES, manifests.namespace(self.settings))
            self._log(f"created namespace {target.namespace}, which this run removes at its end")
        uid = await lease.acquire(client, self.settings.run_id)
        self.settings = replace(self.settings, lease_uid=uid)
        await preflight.require_empty_journal(client, target)

    async def start_pod(self) -> Object:
        client, settings = self._client, self.settings
        await self._create_service_account()
        role, binding = manifests.runner_role(settings, self._features, self._access.more_rules)
        await client.create(r.ROLES, role)
        await client.create(r.ROLE_BINDINGS, binding)
        if settings.owns_namespace:
            with suppress(Forbidden, NotFound):
                await client.create(r.ROLE_BINDINGS, manifests.admin_binding(settings))
        if settings.allow_drain:
            await self._grant_drain()
        await self._copy_pull_secret()
        await client.create(r.PODS, manifests.runner_pod(settings, self._target.pod_overrides))
        return await self._await_running()

    async def _create_service_account(self) -> None:
        """Create the account, or use one that an administrator has prepared."""
        client = self._client
        for _ in range(2 * _GARBAGE_SECONDS):
            with suppress(Conflict):
                await client.create(r.SERVICE_ACCOUNTS, manifests.service_account(self.settings))
                return
            found = await client.find(r.SERVICE_ACCOUNTS, manifests.SERVICE_ACCOUNT)
            if found is not None and RUN_LABEL not in (found["metadata"].get("labels") or {}):
                return
            await asyncio.sleep(0.5)
        raise CannotRun(
            f"the service account {manifests.SERVICE_ACCOUNT} of an earlier run still exists",
            help="Kubernetes' garbage collector should remove it; delete it with kubectl",
        )

    async def _grant_drain(self) -> None:
        """Bind the runner to nodes for this run, unless an administrator has to or has done so."""
        client = self._client
        if (stale := await find_drain_role(client)) is not None:
            name, uid = stale["metadata"]["name"], stale["metadata"]["uid"]
            await client.delete(r.CLUSTER_ROLES, name, uid=uid)
        role, binding = manifests.temporary_drain_role(self.settings)
        with suppress(Forbidden, Conflict):
            created = await client.create(r.CLUSTER_ROLES, role)
            owner = {name: created[name] for name in ("apiVersion", "kind")}
            owner |= {name: created["metadata"][name] for name in ("name", "uid")}
            name = f"{owner['name']}-{self.settings.run_id}"
            binding["metadata"] |= {"name": name, "ownerReferences": [owner]}
            await client.create(r.CLUSTER_ROLE_BINDINGS, binding)

    async def _copy_pull_secret(self) -> None:
        namespace, _, name = self._target.image_pull_secret.rpartition("/")
        if namespace in ("", self._target.namespace):
            return
        async with self._client.for_namespace(namespace) as source:
            secret = await source.get(r.SECRETS, name)
        copy = {"metadata": {"name": name}, "type": secret["type"], "data": secret.get("data")}
        await self._client.create(r.SECRETS, manifests.of_runner(copy, self.settings))

    async def _await_running(self) -> Object:
        reason = ""

        def is_running(pod: Object | None) -> bool:
            nonlocal reason
            if pod is None:
                raise CannotRun("the runner pod was deleted before it started")
            raise_if_failed(pod)
            for condition in pod["status"].get("conditions") or ():
                if condition.get("reason") == "Unschedulable" and not reason:
                    reason = condition.get("message", "")
                    self._log(f"the runner pod is waiting for a node: {reason}")
            return "running" in _state(pod)

        try:
            async with asyncio.timeout(START_SECONDS):
                pod = await self._client.wait_for(r.PODS, self.settings.runner_pod, is_running)
        except TimeoutError:
            fields = f"involvedObject.name={self.settings.runner_pod}"
            events = await self._client.list(r.EVENTS, fields=fields)
            raise CannotRun(
                f"the runner pod did not start within {START_SECONDS} s: "
                f"{events[-1].get('message') if events else reason}",
                help="`--runner-pod FILE` sets its resources, tolerations and node selector",
            ) from None
        assert pod is not None
        return pod


def _state(pod: Object) -> Object:
    statuses = pod["status"].get("containerStatuses") or ()
    return next((each["state"] for each in statuses if each["name"] == manifests.CONTAINER), {})


def has_ended(pod: Object | None) -> bool:
    return pod is None or "terminated" in _state(pod) or pod["status"].get("phase") == "Failed"


def raise_if_failed(pod: Object) -> None:
    """Raise CannotRun with the reason if the runner's container has ended or cannot start."""
    state, image = _state(pod), pod["spec"]["containers"][0]["image"]
    waiting, ended = state.get("waiting") or {}, state.get("terminated") or pod["status"]
    if waiting.get("reason") in _IMAGE_ERRORS:
        raise CannotRun(
            f"the cluster cannot pull the image {image}: {waiting.get('message')}",
            help=f"{_BUILD}; a private registry needs `--image-pull-secret`",
        )
    if "Error" in waiting.get("reason", ""):
        raise CannotRun(f"the runner pod cannot start: {waiting.get('message')}", help=_BUILD)
    if has_ended(pod):
        last_line = str(ended.get("message", "")).strip().rpartition("\n")[2]
        code = f"exit code {ended['exitCode']}" if "exitCode" in ended else ""
        details = ", ".join(filter(None, (ended.get("reason"), code, last_line)))
        lacks_planc = ended.get("reason") == "StartError" or "No module named" in last_line
        raise CannotRun(
            f"the runner pod has ended: {details}",
            help=f"{image} is not a runner image; {_BUILD}"
            if lacks_planc
            else "if it lacked memory or disk space, set its resources with `--runner-pod FILE`",
        )
