"""The clusters of a scenario that are deployed or adopted: their pods, health and rollouts."""

import asyncio
import time
from contextlib import suppress
from dataclasses import dataclass, field

from planc_runtime.backends.kubernetes import manifests
from planc_runtime.backends.kubernetes.container_observer import ContainerObserver
from planc_runtime.backends.kubernetes.deployer import Deployer, key_of, plant
from planc_runtime.backends.kubernetes.pod_state import PodState
from planc_runtime.backends.kubernetes.pod_tracker import PodGroup, PodTracker
from planc_runtime.backends.kubernetes.workloads import (
    Workload,
    container_in,
    initial_replicas,
    selector_of,
    workload_of,
)
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.interfaces.targets import ClusterTarget, Pods, Release
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import NotFound
from planc_runtime.kubernetes_api.resources import EVENTS, Object
from planc_runtime.kubernetes_api.settings import RunSettings

DEPLOY_TIMEOUT = 300.0
"""Seconds for the pods of a new release to be scheduled and to pull their images, as in Helm."""
ADOPT_TIMEOUT = 30.0
HOPELESS_AFTER = 20.0
"""Seconds after which an error that only a change of the release can fix ends the wait."""
_IMAGE_HELP = "check the image's name and tag, and that the nodes can pull it"


@dataclass(eq=False, slots=True)
class Installation:
    """A release that the scenario has deployed. Several clusters can share one."""

    original: Release
    release: Release
    """The current version."""
    objects: list[Object] = field(default_factory=list)
    installed: asyncio.Future[None] | None = None
    plants: list[tuple[Pods, Release]] = field(default_factory=list)
    """The pods of each cluster, with the variables and arguments of its planted bugs."""


@dataclass(eq=False, slots=True)
class AttachedCluster:
    target: ClusterTarget
    pods: Pods
    group: PodGroup
    installation: Installation | None
    """None if the cluster is adopted."""

    @property
    def workloads(self) -> list[Workload | None]:
        """The controllers of its pods. None stands for any other controller, or for none."""
        return list(dict.fromkeys(workload_of(pod.body) for pod in self.group.nodes.values()))

    def problems(self, tracker: PodTracker) -> list[str]:
        """Return a sentence for each node whose pod is not ready."""
        pods = {node: tracker[node] for node in self.target.nodes}
        return [f"{node}: {pod.obstacle()}" for node, pod in pods.items() if not pod.ready]


class Releases:
    def __init__(
        self,
        client: Client,
        run: RunSettings,
        tracker: PodTracker,
        deployer: Deployer,
        containers: ContainerObserver,
    ) -> None:
        self._client = client
        self._run = run
        self._tracker = tracker
        self._deployer = deployer
        self._containers = containers
        self._installations: dict[object, Installation] = {}
        self.clusters: list[AttachedCluster] = []

    def cluster_of(self, node: str) -> AttachedCluster:
        return next(each for each in self.clusters if node in each.target.nodes)

    async def attach(self, target: ClusterTarget, pods: Pods) -> AttachedCluster:
        """Deploy or find the pods of a cluster, and give each node one. Raises CannotRun."""
        release = None if self._run.adopt else target.release
        installation = None if release is None else await self._install(release, pods)
        cluster = AttachedCluster(
            target, pods, await self._group(target, pods, installation), installation
        )
        await self._tracker.follow(cluster.group)
        found = await self._wait_for_pods(cluster)
        for pod in found:
            self._check_pod(pod, cluster)
        self._tracker.assign(cluster.group, target.nodes, found)
        self.clusters.append(cluster)
        return cluster

    async def _install(self, release: Release, pods: Pods) -> Installation:
        key = (release.chart, release.name if release.chart else None, release.manifests)
        installation = self._installations.setdefault(key, Installation(release, release))
        first = installation.original
        if (first.values, first.values_files) != (release.values, release.values_files):
            raise CannotRun(f"two clusters deploy the release {release.name} with different values")
        if installation.objects and (release.env or release.args):
            raise NotSupported("kubernetes", f"plant a bug in the running release {release.name}")
        installation.plants.append((pods, release))
        if installation.installed is None:
            installation.installed = asyncio.ensure_future(self._deploy(installation))
        await installation.installed
        return installation

    async def _deploy(self, installation: Installation) -> None:
        self._containers.note_installation(complete=False)
        if installation is next(iter(self._installations.values())):
            # The observer needs the pods that are not nodes too, such as those of hooks.
            await self._tracker.follow(PodGroup(self._deployer.selector))
        installation.objects = await self._render(installation, installation.release)
        await self._deployer.install(installation.objects)
        await self._deployer.run_hooks(installation.objects, "post-install")
        self._containers.note_installation(complete=True)

    async def upgrade(self, installation: Installation, release: Release) -> None:
        """Give a deployed release other values. The caller waits for its pods."""
        old, again = installation.objects, await self._render(installation, installation.release)
        # A Secret that differs with the same values has a random password, which the data needs.
        generated = {key_of(e): e for e in old if e["kind"] == "Secret" and e not in again}
        new = [generated.get(key_of(e), e) for e in await self._render(installation, release)]
        await self._deployer.upgrade(old, new)
        installation.release, installation.objects = release, new

    async def _render(self, installation: Installation, release: Release) -> list[Object]:
        """Return the objects of a version of a release, with the planted bugs of its clusters."""
        upgrade = bool(installation.objects)
        objects = await manifests.render(release, self._client, upgrade=upgrade)
        for pods, planted in installation.plants:
            plant(objects, pods, planted)
        return objects

    async def _group(
        self, target: ClusterTarget, pods: Pods, installation: Installation | None
    ) -> PodGroup:
        if pods.kind == "selector":
            if not pods.name.strip():
                raise CannotRun(f"the selector of the cluster {target.cluster} is empty")
            return PodGroup(pods.name, pods.container)
        workload = Workload(pods.kind, pods.name)
        try:
            body = await self._client.get(workload.resource, workload.name)
        except NotFound:
            names = [e["metadata"]["name"] for e in await self._client.list(workload.resource)]
            raise CannotRun(
                f"the namespace {self._run.namespace} has no {workload}",
                help=f"it has: {', '.join(names) or 'none'}",
            ) from None
        container_in(body["spec"]["template"], pods.container, f"the {workload}")
        declared = installation.objects if installation else []
        # An autoscaler may already have added pods for the load of their own start.
        own = (e for e in declared if (e["kind"].lower(), key_of(e)[1]) == (pods.kind, pods.name))
        replicas = initial_replicas(workload, next(own, body), declared)
        if replicas != len(target.nodes):
            raise _wrong_count(target, f"the {workload} has {replicas} replicas")
        return PodGroup(selector_of(body), pods.container, workload.controls)

    async def _wait_for_pods(self, cluster: AttachedCluster) -> list[PodState]:
        """Wait until there is a pod for each node. Those of an adopted cluster must be ready."""
        adopted, wanted = cluster.installation is None, len(cluster.target.nodes)
        limit, began = ADOPT_TIMEOUT if adopted else DEPLOY_TIMEOUT, time.monotonic()

        def unusable() -> list[PodState]:
            pods = cluster.group.live()
            return [each for each in pods if not (each.ready if adopted else each.container_id)]

        def complete() -> bool:
            count = len(cluster.group.live())
            may_scale = not adopted and cluster.pods.kind != "selector"
            return (count >= wanted if may_scale else count == wanted) and not unusable()

        while not complete():
            waited, count = time.monotonic() - began, len(cluster.group.live())
            settled = adopted or count > wanted
            if cluster.pods.kind == "selector" and count != wanted and settled:
                found = f"the selector {cluster.pods.name!r} matches {count} pods"
                raise _wrong_count(cluster.target, found)
            stuck = waited > HOPELESS_AFTER and (
                not count or any(each.hopeless for each in cluster.group.live())
            )
            failures = [*filter(None, map(self._containers.failed_init, unusable()))]
            if waited > limit or stuck or failures:
                reasons = failures[:1] or _obstacles(unusable())
                reasons = reasons or [f"{count} of its {wanted} pods exist"]
                state = "is not healthy" if adopted else f"did not start within {waited:.0f} s"
                raise CannotRun(
                    f"the cluster {cluster.target.cluster} {state}: {'; '.join(reasons)}",
                    help=await self._advice(cluster, unusable()),
                )
            with suppress(TimeoutError):
                async with asyncio.timeout(1):
                    await self._tracker.until(complete)
        return cluster.group.live()[:wanted]

    async def _advice(self, cluster: AttachedCluster, pods: list[PodState]) -> str:
        """Return what shows best why some pods do not start."""
        if any(each.missing_image for each in pods):
            return _IMAGE_HELP
        await self._containers.flush()
        output = next(filter(None, map(self._containers.last_output, pods)), "")
        return output or await self._warnings(cluster)

    async def _warnings(self, cluster: AttachedCluster) -> str:
        """Return the last warnings about a cluster, such as a refusal by Pod Security."""
        names = (*(each.pod for each in cluster.group.live()), cluster.pods.name)
        events = await self._client.list(EVENTS, fields="type=Warning")
        own = (each for each in events if each["involvedObject"].get("name", "").startswith(names))
        return "\n".join(list(dict.fromkeys(each.get("message", "") for each in own))[-3:])

    def _check_pod(self, pod: PodState, cluster: AttachedCluster) -> None:
        container_in(pod.body, cluster.pods.container, f"the pod {pod.pod}")
        if pod.body["spec"].get("hostNetwork"):
            raise CannotRun(
                f"the pod {pod.pod} uses `hostNetwork`",
                help="a network fault in it would affect its whole Kubernetes node, "
                "so planc does not test it",
            )
        ours = self._run.owns_namespace or self._run.created(pod.body)
        if cluster.installation is not None and not ours:
            raise CannotRun(
                f"the pod {pod.pod} does not belong to the release that the run deployed",
                help="select only the release's pods, or name a new namespace",
            )
        if other := next((n for n in self._tracker if self._tracker[n].uid == pod.uid), None):
            raise CannotRun(f"the pod {pod.pod} is already the node {other} of another cluster")


def _obstacles(pods: list[PodState]) -> list[str]:
    """Describe why pods are not ready. Each image that cannot be pulled is reported once."""
    groups: dict[object, list[PodState]] = {}
    for pod in pods:
        groups.setdefault(pod.missing_image or pod.uid, []).append(pod)
    return [
        first.obstacle() + (f" (also {', '.join(e.pod for e in others)})" if others else "")
        for first, *others in groups.values()
    ]


def _wrong_count(target: ClusterTarget, found: str) -> CannotRun:
    return CannotRun(
        f"the cluster {target.cluster} has {len(target.nodes)} nodes, but {found}",
        help="make the number after `nodes` and the number of pods equal",
    )
