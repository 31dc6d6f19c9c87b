"""Creator and remover of the objects that a scenario deploys.

Every object gets the run's label and owner, so the cluster removes it even if the runner dies.
Nothing that already exists is overwritten, and only objects with a recorded UID are deleted.
"""

import asyncio
import copy
from collections.abc import Iterable
from dataclasses import dataclass

from planc_runtime.backends.kubernetes import manifests
from planc_runtime.backends.kubernetes.container_observer import ContainerObserver
from planc_runtime.backends.kubernetes.workloads import (
    KINDS,
    change_container,
    container_in,
)
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.interfaces.targets import Pods, Release
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import Conflict
from planc_runtime.kubernetes_api.host_access import check_deployable
from planc_runtime.kubernetes_api.journal import Journal, JournalEntry, Undo
from planc_runtime.kubernetes_api.resources import JOBS, PODS, VOLUME_CLAIMS, Object, Resource
from planc_runtime.kubernetes_api.settings import RunSettings

DEPLOYED_LABEL = "planc.dev/deployed"
"""It marks what a scenario removes at its end, unlike the run's own objects."""
_CONTROLLERS = ("StatefulSet", "Deployment", "DaemonSet", "ReplicaSet", "Job")
_HOOK_TIMEOUT = 300.0
_REMOVAL_TIMEOUT = 90.0
_POLL = 0.25
_SHORT_GRACE = 1
"""With no grace period at all, a pod would vanish from the API while its program still runs."""


@dataclass(frozen=True, slots=True)
class Created:
    resource: Resource
    name: str
    uid: str


class Deployer:
    def __init__(
        self, client: Client, run: RunSettings, journal: Journal, containers: ContainerObserver
    ) -> None:
        self._client = client
        self._run = run
        self._journal = journal
        self._containers = containers
        self._created: dict[tuple[str, str], Created] = {}
        """By kind and name."""
        self._resources: dict[tuple[str, str], Resource] = {}
        self._claims_entry: JournalEntry | None = None
        self._used = False

    async def install(self, objects: list[Object]) -> None:
        """Create the objects of a release, and run its installation hooks."""
        ordinary = [each for each in objects if not manifests.hook_events(each)]
        for body in objects:
            check_deployable(body, self._run)
        for body in ordinary:
            await self._resource_of(body)
            await self._refuse_old_claims(body)
        await self.run_hooks(objects, "pre-install")
        for body in ordinary:
            await self.create(body)

    async def run_hooks(self, objects: list[Object], event: str) -> None:
        """Create the Helm hooks of an event in order, and wait for those that run."""
        for body in manifests.hooks(objects, event):
            if earlier := self._created.pop(key_of(body), None):
                await self._client.delete(earlier.resource, earlier.name, uid=earlier.uid)
                await self._client.wait_for(earlier.resource, earlier.name, lambda left: not left)
            created = await self.create(body)
            if created.resource in (JOBS, PODS):
                await self._wait_for_hook(created)

    async def create(self, body: Object) -> Created:
        resource, body = await self._resource_of(body), self._labelled(body)
        self._used = True
        if body.get("spec", {}).get("volumeClaimTemplates") and self._claims_entry is None:
            # The claims of a StatefulSet outlive it.
            self._claims_entry = await self._journal.record(Undo.delete(VOLUME_CLAIMS))
        try:
            metadata = (await self._client.create(resource, self._run.owned(body)))["metadata"]
        except Conflict:
            raise _exists(*key_of(body), self._run.namespace) from None
        created = Created(resource, metadata["name"], metadata["uid"])
        self._created[body["kind"], created.name] = created
        return created

    async def upgrade(self, old: list[Object], new: list[Object]) -> None:
        """Apply the differences between two versions of a release."""
        for body in new:
            check_deployable(body, self._run)
        before, after = (
            {key_of(each): each for each in objects if not manifests.hook_events(each)}
            for objects in (old, new)
        )
        await self.run_hooks(new, "pre-upgrade")
        for key, body in after.items():
            if key not in self._created:
                await self.create(body)
            elif key in before and (
                patch := merge_patch(self._labelled(before[key]), self._labelled(body))
            ):
                await self._client.patch(self._created[key].resource, key[1], patch)
        for key in before.keys() - after.keys():
            if gone := self._created.pop(key, None):
                await self._client.delete(gone.resource, gone.name, uid=gone.uid)

    async def remove(self) -> None:
        """Delete everything, and wait until no pod or claim is left for the next scenario."""
        if not self._used:
            return
        for each in reversed(self._created.values()):
            grace = _SHORT_GRACE if each.resource == PODS else None
            await self._client.delete(each.resource, each.name, uid=each.uid, grace_seconds=grace)
        hurried: set[str] = set()
        left: list[str] = []
        try:
            async with asyncio.timeout(_REMOVAL_TIMEOUT):
                while left := await self._delete_leftovers(hurried):  # noqa: ASYNC110
                    await asyncio.sleep(_POLL)
        except TimeoutError:
            raise CannotRun(
                f"the scenario's {', '.join(left)} still existed {_REMOVAL_TIMEOUT:g} s after it",
                help="a finalizer or an unreachable Kubernetes node may be holding them",
            ) from None
        if self._claims_entry is not None:
            await self._journal.forget(self._claims_entry)

    async def _delete_leftovers(self, hurried: set[str]) -> list[str]:
        left = []
        for resource in (PODS, VOLUME_CLAIMS):
            for body in await self._client.list(resource, labels=self.selector):
                name, uid = body["metadata"]["name"], body["metadata"]["uid"]
                left.append(f"{resource.plural}/{name}")
                if uid not in hurried:
                    hurried.add(uid)
                    grace = _SHORT_GRACE if resource == PODS else None
                    await self._client.delete(resource, name, uid=uid, grace_seconds=grace)
        return left

    @property
    def selector(self) -> str:
        """The label selector of all that the scenario has deployed."""
        return f"{self._run.selector},{DEPLOYED_LABEL}=true"

    def _labelled(self, body: Object) -> Object:
        """Return a copy in which the pods and claims that a controller will create are ours too."""
        body = copy.deepcopy(body)
        body["metadata"].pop("namespace", None)
        spec = body["spec"] if isinstance(body.get("spec"), dict) else {}
        templates = [spec.get("template"), *(spec.get("volumeClaimTemplates") or [])]
        parts = [body, *templates] if body["kind"] in _CONTROLLERS else [body]
        for part in parts:
            if isinstance(part, dict):
                metadata = part["metadata"] = part.get("metadata") or {}
                ours = {**self._run.labels, DEPLOYED_LABEL: "true"}
                metadata["labels"] = {**(metadata.get("labels") or {}), **ours}
        return body

    async def _resource_of(self, body: Object) -> Resource:
        key, (kind, name) = (body["apiVersion"], body["kind"]), key_of(body)
        if key not in self._resources:
            self._resources[key] = await self._client.resource_of(*key)
        if not self._resources[key].namespaced:
            raise CannotRun(
                f"the release has the {kind} {name}, which does not belong to a namespace",
                help="planc changes only the run's namespace; create this object beforehand, "
                "and leave it out of the release",
            )
        if (other := body["metadata"].get("namespace")) not in (None, "", self._run.namespace):
            raise CannotRun(
                f"the {kind} {name} names the namespace {other}, but the run uses "
                f"{self._run.namespace}",
                help="remove `metadata.namespace` from it",
            )
        return self._resources[key]

    async def _refuse_old_claims(self, body: Object) -> None:
        """A StatefulSet would silently take over existing claims with its name, and their data."""
        templates = body.get("spec", {}).get("volumeClaimTemplates") or []
        prefixes = {f"{each['metadata']['name']}-{key_of(body)[1]}" for each in templates}
        if prefixes:
            for claim in await self._client.list(VOLUME_CLAIMS):
                prefix, _, ordinal = claim["metadata"]["name"].rpartition("-")
                if prefix in prefixes and ordinal.isdecimal():
                    raise _exists(
                        "PersistentVolumeClaim", f"{prefix}-{ordinal}", self._run.namespace
                    )

    async def _wait_for_hook(self, hook: Created) -> None:
        try:
            async with asyncio.timeout(_HOOK_TIMEOUT):
                body = await self._client.wait_for(hook.resource, hook.name, _outcome)
        except TimeoutError:
            message = f"the Helm hook {hook.name} did not complete within {_HOOK_TIMEOUT:g} s"
            raise CannotRun(message) from None
        if _outcome(body) == "Failed":
            await self._containers.flush()
            output = self._containers.output_of_hook(hook.name)
            raise CannotRun(f"the Helm hook {hook.name} failed", help=output)


def key_of(body: Object) -> tuple[str, str]:
    return body["kind"], body["metadata"].get("name") or body["metadata"]["generateName"]


def _exists(kind: str, name: str, namespace: str) -> CannotRun:
    return CannotRun(
        f"the {kind} {name} already exists in the namespace {namespace}",
        help="planc never overwrites an object; name a new namespace, or test the running "
        "release with --adopt",
    )


def _outcome(hook: Object | None) -> str:
    """Return `Succeeded`, `Complete` or `Failed` for a pod or Job that has ended."""
    if hook is None:
        return "Complete"  # A Job with a time to live is deleted after it has ended.
    status = hook.get("status") or {}
    met = [each["type"] for each in status.get("conditions") or [] if each["status"] == "True"]
    endings = ("Succeeded", "Complete", "Failed")
    return next((each for each in (status.get("phase"), *met) if each in endings), "")


def merge_patch(old: Object, new: Object) -> Object:
    """Return the JSON merge patch (RFC 7386) that turns one object into another."""
    patch: Object = dict.fromkeys(old.keys() - new.keys())
    for key, value in new.items():
        if isinstance(value, dict) and isinstance(old.get(key), dict):
            patch |= {key: inner} if (inner := merge_patch(old[key], value)) else {}
        elif key not in old or old[key] != value:
            patch[key] = value
    return patch


def plant(objects: Iterable[Object], pods: Pods, release: Release) -> None:
    """Give the container of a cluster's pods the variables and arguments of a planted bug."""
    if not release.env and not release.args:
        return
    workloads = [each for each in objects if each["kind"].lower() in KINDS]
    if pods.kind != "selector":
        workloads = [
            w for w in workloads if (w["kind"].lower(), key_of(w)[1]) == (pods.kind, pods.name)
        ]
    if len(workloads) != 1:
        raise NotSupported(
            "kubernetes",
            f"tell which workload of the release {release.name} gets the planted bug",
            help="name the cluster's pods with `statefulset` or `deployment`",
        )
    owner = " ".join(key_of(workloads[0]))
    container = container_in(workloads[0]["spec"]["template"], pods.container, owner)
    command = [*(container.get("command") or []), *(container.get("args") or [])]
    # Arguments would replace the image's CMD, or be ignored by a shell script.
    if release.args and (not command or command[1:2] in (["-c"], ["-ec"], ["-ce"])):
        raise NotSupported(
            "kubernetes",
            f"append the arguments of a planted bug to the container of the {owner}",
            help="its manifest must list the program's `args`; or plant the bug with `env`",
        )
    change_container(container, release.env, release.args)
