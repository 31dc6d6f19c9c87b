"""Rollouts of a cluster through its StatefulSet or Deployment, and their reversal when adopted."""

import asyncio
import copy
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from planc_runtime.backends.kubernetes.container_observer import ContainerObserver
from planc_runtime.backends.kubernetes.deployer import Deployer, key_of
from planc_runtime.backends.kubernetes.pod_state import PodState
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.backends.kubernetes.release_node import Removals
from planc_runtime.backends.kubernetes.releases import (
    HOPELESS_AFTER,
    AttachedCluster,
    Releases,
)
from planc_runtime.backends.kubernetes.workloads import (
    Workload,
    change_container,
    container_in,
    is_settled,
    manual_update,
)
from planc_runtime.errors import NotSupported, StepFailed
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed
from planc_runtime.interfaces.targets import PodChange
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.journal import Journal, JournalEntry, Undo
from planc_runtime.kubernetes_api.resources import PODS, Object

POD_TIMEOUT = 120.0
"""Seconds that a rollout may take for each pod, in addition to the pod's grace period."""
_RESTARTED_AT = "kubectl.kubernetes.io/restartedAt"
"""The annotation of `kubectl rollout restart`, which GitOps tools know to ignore."""
_POLL = 0.5


@dataclass(slots=True)
class Original:
    """A workload's container as it was before the first rollout."""

    image: str
    env: list[Object]
    entry: JournalEntry | None = None
    """Set while the container of an adopted workload differs from this."""


@dataclass(slots=True)
class Rollouts:
    client: Client
    journal: Journal
    tracker: PodTracker
    releases: Releases
    deployer: Deployer
    removals: Removals
    containers: ContainerObserver
    _originals: dict[Workload, Original] = field(default_factory=dict)

    async def roll_out(self, nodes: Sequence[str], change: PodChange) -> Evidence:
        """See `RollsOut`. Raises StepFailed if the new pods do not get ready."""
        cluster = self.releases.cluster_of(nodes[0])
        workloads = await self._workloads(cluster)
        old = {node: self.tracker[node].uid for node in nodes}
        installation = cluster.installation
        if change.release is not None and installation is None:
            raise NotSupported(
                "kubernetes",
                "change the values of an adopted release",
                help="upgrade it with `to image` or `with env`",
            )
        self._expect_replacements(cluster)
        release = installation and (change.release or installation.original)
        upgraded = installation and release and release.values != installation.release.values
        if installation and release and upgraded:
            for other in self.releases.clusters:
                if other.installation is installation:
                    self._expect_replacements(other)
            await self.releases.upgrade(installation, release)
        for workload in workloads:
            await self._change_template(workload, cluster, change)
        began = time.monotonic()
        if problem := await self._wait_settled(cluster, workloads, set(old.values())):
            await self.containers.flush()
            outputs = (self.containers.last_output(e) for e in cluster.group.live() if not e.ready)
            raise StepFailed(
                f"the rollout of {cluster.target.cluster} did not complete within "
                f"{time.monotonic() - began:.0f} s: {problem}",
                help=next(filter(None, outputs), ""),
            )
        if installation and upgraded:
            await self.deployer.run_hooks(installation.objects, "post-upgrade")
        new = [self.tracker[node] for node in nodes]
        if change.image and (
            wrong := [p for p in new if p.container_spec["image"] != change.image]
        ):
            image = wrong[0].container_spec["image"]
            return indeterminate(f"pod {wrong[0].pod} has the image {image}, not {change.image}")
        revisions = ", ".join(dict.fromkeys(map(_revision, new)))
        return installed(
            f"all {len(new)} pods were replaced, and are ready as revision {revisions}"
        )

    async def _workloads(self, cluster: AttachedCluster) -> list[Workload]:
        feature = f"roll out the cluster {cluster.target.cluster}"
        found = []
        for workload in cluster.workloads:
            if workload is None:
                reason = "no StatefulSet or Deployment controls its pods"
                raise NotSupported("kubernetes", f"{feature}: {reason}")
            body = await self.client.get(workload.resource, workload.name)
            own = sum(workload.controls(pod.body) for pod in cluster.group.nodes.values())
            # An autoscaler may have added pods to a workload that the cluster names as a whole.
            is_part = cluster.pods.kind == "selector" and body["spec"]["replicas"] > own
            outside = "it also has pods outside the cluster" * is_part
            if reason := manual_update(body) or outside:
                raise NotSupported("kubernetes", f"{feature} through the {workload}: {reason}")
            found.append(workload)
        return found

    def _expect_replacements(self, cluster: AttachedCluster) -> None:
        self.removals.requested.update(cluster.group.pods)

    async def _change_template(
        self, workload: Workload, cluster: AttachedCluster, change: PodChange
    ) -> None:
        body = await self.client.get(workload.resource, workload.name)
        template = body["spec"]["template"]
        current = container_in(template, cluster.pods.container, workload)
        original = self._originals.setdefault(
            workload, Original(current["image"], current.get("env") or [])
        )
        if cluster.installation:
            for each in cluster.installation.objects:
                if (each["kind"].lower(), key_of(each)[1]) == (workload.kind, workload.name):
                    # New values of a chart may have changed the container.
                    declared = container_in(each["spec"]["template"], current["name"], workload)
                    original = Original(declared["image"], declared.get("env") or [])
        wanted = {"image": change.image or original.image, "env": copy.deepcopy(original.env)}
        change_container(wanted, change.env)
        path = f"/spec/template/spec/containers/{template['spec']['containers'].index(current)}"
        differs = wanted != {"image": original.image, "env": original.env}
        if cluster.installation is None and differs and original.entry is None:
            undo = _set_container(path, current["name"], original.image, original.env)
            entry = Undo.patch(workload.resource, body, undo, "json")
            original.entry = await self.journal.record(entry)
        annotations = {
            **(template["metadata"].get("annotations") or {}),
            _RESTARTED_AT: f"{time.strftime('%FT%T', time.gmtime())}.{time.time_ns() % 10**9:09}Z",
        }
        patch = [
            {"op": "test", "path": "/metadata/uid", "value": body["metadata"]["uid"]},
            *_set_container(path, current["name"], wanted["image"], wanted["env"]),
            {"op": "add", "path": "/spec/template/metadata/annotations", "value": annotations},
        ]
        await self.client.patch(workload.resource, workload.name, patch, type="json")
        if not differs and original.entry is not None:
            entry_done, original.entry = original.entry, None
            await self.journal.forget(entry_done)

    async def _wait_settled(
        self, cluster: AttachedCluster, workloads: Sequence[Workload], old: set[str]
    ) -> str:
        """Wait until new pods have replaced the old ones. Return why they have not, or nothing."""
        specs = [pod.body["spec"] for pod in cluster.group.nodes.values()]
        limit = sum(POD_TIMEOUT + each.get("terminationGracePeriodSeconds", 30) for each in specs)
        began = time.monotonic()
        while True:
            # Two quick changes of a template replace a pod twice.
            self._expect_replacements(cluster)
            pods = list(cluster.group.pods.values())
            problems = [each.obstacle() for each in pods if not each.ready]
            problems += [f"pod {each.pod} is still the old one" for each in pods if each.uid in old]
            if not (problems := problems or cluster.problems(self.tracker)):
                bodies = [await self.client.get(each.resource, each.name) for each in workloads]
                if all(map(is_settled, bodies)):
                    self.removals.requested.difference_update(cluster.group.pods)
                    return ""
            # A restored template must outlast the broken pods that it replaces.
            for pod in (each for each in pods if old and each.uid not in old):
                if failure := self.containers.failed_init(pod, attempts=3):
                    return failure
            waited = time.monotonic() - began
            hopeless = any(each.hopeless for each in pods if each.uid not in old)
            if waited > limit or (hopeless and waited > HOPELESS_AFTER):
                return problems[0] if problems else "its controller has not finished"
            await asyncio.sleep(_POLL)

    async def restore(self, cluster: AttachedCluster) -> str:
        """Undo the changes to an adopted cluster. Return why it has not settled, or nothing."""
        rolled = [each for each in cluster.workloads if each and each in self._originals]
        for workload in rolled:
            original = self._originals[workload]
            if original.entry is not None:
                self._expect_replacements(cluster)
                await self.journal.undo(original.entry)
                original.entry = None
                await self._delete_stuck_pods(workload, cluster)
        return await self._wait_settled(cluster, rolled, set()) if rolled else ""

    async def close(self) -> None:
        """Restore the templates after a scenario that broke off before its hand-back."""
        for original in self._originals.values():
            if original.entry is not None:
                await self.journal.undo(original.entry)

    async def _delete_stuck_pods(self, workload: Workload, cluster: AttachedCluster) -> None:
        """A StatefulSet waits for ever for a broken pod, even after its template is restored."""
        with suppress(TimeoutError):
            async with asyncio.timeout(POD_TIMEOUT):
                await self.client.wait_for(workload.resource, workload.name, _is_observed)
        for pod in cluster.group.live():
            if workload.kind == "statefulset" and workload.controls(pod.body) and not pod.ready:
                await self.client.delete(PODS, pod.pod, uid=pod.uid)


def _is_observed(body: Object | None) -> bool:
    return not body or body["status"].get("observedGeneration", 0) >= body["metadata"]["generation"]


def _set_container(path: str, name: str, image: object, env: object) -> list[Object]:
    return [
        {"op": "test", "path": f"{path}/name", "value": name},
        {"op": "add", "path": f"{path}/image", "value": image},
        {"op": "add", "path": f"{path}/env", "value": env},
    ]


def _revision(pod: PodState) -> str:
    labels = pod.body["metadata"].get("labels") or {}
    return str(labels.get("controller-revision-hash") or labels.get("pod-template-hash"))
