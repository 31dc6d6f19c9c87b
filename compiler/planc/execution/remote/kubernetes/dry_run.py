"""The dry run: what a run would act on, and what the API server would refuse. It changes nothing.

Permissions are checked with access reviews. Requests are sent with `dryRun=All`, so that they pass
through validation and admission without being stored.
"""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from functools import partial

from planc import model as m
from planc.execution.remote.kubernetes import manifests, preflight
from planc.execution.remote.kubernetes.plan_usage import PlanUsage, ScenarioUsage
from planc.execution.remote.kubernetes.provisioning import new_settings
from planc.execution.remote.kubernetes.release_objects import NoHelm, release_objects
from planc.execution.remote.kubernetes.runner_access import review_access
from planc.execution.remote.kubernetes.static_values import NotStatic, static_value
from planc.execution.remote.kubernetes.target import Target
from planc_runtime.backends.kubernetes.pod_state import default_container, pod_order
from planc_runtime.backends.kubernetes.workloads import (
    KINDS,
    Workload,
    container_in,
    initial_replicas,
    selector_of,
    workload_of,
)
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.kubernetes_api import lease
from planc_runtime.kubernetes_api import resources as r
from planc_runtime.kubernetes_api.agent_container import ROLLOUTS, Kind, agent_container
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.host_access import check_deployable
from planc_runtime.kubernetes_api.memory_headroom import (
    describe_room,
    memory_limit,
    require_headroom,
    require_limit_above_agents,
)
from planc_runtime.kubernetes_api.permissions import Permission
from planc_runtime.kubernetes_api.resources import Object
from planc_runtime.kubernetes_api.settings import COMPONENT_LABEL, LEASE_NAME


@dataclass
class DryRun:
    server: str = ""
    creates_namespace: bool = False
    targets: dict[m.Cluster, list[str]] = field(default_factory=dict)
    """For each cluster, a description followed by one line per pod or object."""
    permissions: dict[Permission, list[str]] = field(default_factory=dict)
    """The verbs that the user lacks."""
    checks: dict[str, PlancError | None] = field(default_factory=dict)
    """Each request that was proposed, with its refusal."""
    unchecked: list[str] = field(default_factory=list)

    @property
    def refused(self) -> bool:
        return any(self.checks.values()) or any(self.permissions.values())


async def dry_run(target: Target, usage: PlanUsage) -> DryRun:
    async with await Client.from_context(target.context, target.namespace) as client:
        return await _Checker(client, target, usage.root).run(usage)


class _Checker:
    def __init__(self, client: Client, target: Target, root: str) -> None:
        self._client = client
        self._target = target
        self._root = root
        self._settings = new_settings(target)
        self._result = DryRun(client.server)
        self._checked: set[tuple[str, object]] = set()
        self._pods: dict[m.Cluster, list[Object]] = {}
        """The pods of each adopted cluster, in the order of its nodes."""
        self._templates: dict[m.Cluster, tuple[Workload, Object]] = {}
        """The workload of each deployed cluster, and the spec of its pods."""

    async def _check(
        self, name: str, request: Callable[[], Awaitable[object]], *, key: object = None
    ) -> bool:
        """Send a request once. `key` distinguishes requests of different plans with one name."""
        checks = self._result.checks
        if (name, key) not in self._checked:
            self._checked.add((name, key))
            try:
                await request()
                checks.setdefault(name, None)
            except PlancError as error:
                checks[name] = error
        return checks.get(name) is None

    async def _create(self, name: str, resource: r.Resource, body: Object) -> None:
        await self._check(name, partial(self._client.create, resource, body, dry_run=True))

    async def run(self, usage: PlanUsage) -> DryRun:
        client, result = self._client, self._result
        # The first request also shows whether the server can be reached at all.
        await client.allowed("get", r.NAMESPACES)
        usable = await self._check(
            f"use namespace {client.namespace}", partial(self._check_namespace, usage)
        )
        features = preflight.features_of(
            self._target, deploys=usage.deploys, creates_namespace=result.creates_namespace
        )
        access = await review_access(client, features, usage)
        result.permissions = access.missing_verbs
        if result.creates_namespace:
            body = manifests.namespace(self._settings)
            await self._create(f"create namespace {client.namespace}", r.NAMESPACES, body)
            result.unchecked.append("requests inside the namespace, which does not exist yet")
        elif usable:
            await self._check_runner(features, access.more_rules)
        else:
            result.unchecked.append("requests inside the namespace, which the run may not use")
        inside = usable and not result.creates_namespace
        for scenario in usage.scenarios:
            for cluster in scenario.deployed:
                await self._check_release(scenario.plan, cluster, inside)
            for cluster in scenario.adopted:
                find = partial(self._find_pods, scenario.plan, cluster)
                await self._check(
                    f"find the pods of cluster {cluster.name}", find, key=(scenario.plan, cluster)
                )
            await self._check_faults(scenario, inside)
        return result

    async def _check_namespace(self, usage: PlanUsage) -> None:
        client = self._client
        namespace = await preflight.find_namespace(client)
        self._result.creates_namespace = namespace is None and not usage.adopts
        await preflight.check_namespace(client, namespace, self._target, adopts=usage.adopts)
        if namespace is not None:
            if (held := await client.find(r.LEASES, LEASE_NAME)) is not None:
                await lease.require_expired(client, held)
            await preflight.require_empty_journal(client, self._target)

    async def _check_runner(self, features: set[str], more_rules: list[Object]) -> None:
        role, _ = manifests.runner_role(self._settings, features, more_rules)
        await self._create("create the runner's Role", r.ROLES, role)
        pod = manifests.runner_pod(self._settings, self._target.pod_overrides)
        # Admission requires an account that exists, and the runner's does not yet.
        pod["spec"]["serviceAccountName"] = "default"
        await self._create("create the runner pod", r.PODS, pod)
        self._result.unchecked.append(f"whether the nodes can pull {self._settings.image}")

    async def _find_pods(self, plan: m.Plan, cluster: m.Cluster) -> None:
        assert cluster.pods is not None
        form, targets = cluster.pods.form, self._result.targets
        try:
            selector = name = str(static_value(cluster.pods.name, plan, cluster))
        except NotStatic:
            targets[cluster] = [f"adopts a {form} whose name is computed when the scenario runs"]
            self._result.unchecked.append(f"the pods of cluster {cluster.name}")
            return
        targets[cluster] = [f"adopts {form} {name}"]
        if form in KINDS:
            selector = selector_of(await self._client.get(KINDS[form], name))
        listed = await self._client.list(r.PODS, labels=f"{selector},{COMPONENT_LABEL}!=runner")
        self._pods[cluster] = pods = [
            pod
            for pod in sorted(listed, key=lambda each: pod_order(each["metadata"]["name"]))
            if "deletionTimestamp" not in pod["metadata"]
            and pod["status"].get("phase") not in ("Succeeded", "Failed")
            and (form not in KINDS or str(workload_of(pod)) == f"{form} {name}")
        ]
        for pod in pods:
            node = pod["spec"].get("nodeName", "no node")
            targets[cluster].append(f"pod {pod['metadata']['name']} on {node}")
        if cluster.counted and len(pods) != len(cluster.node_names):
            raise CannotRun(
                f"the cluster has {len(cluster.node_names)} nodes, but {len(pods)} pods match",
                help="make the number after `nodes` and the number of pods equal",
            )

    async def _check_release(self, plan: m.Plan, cluster: m.Cluster, inside: bool) -> None:
        targets, declared = self._result.targets, cluster.release
        if cluster in targets:
            return
        if declared is None:
            targets[cluster] = ["deploys one pod for each node, from the image of its service"]
            self._result.unchecked.append(f"the pods of cluster {cluster.name}")
            return
        files = [declared.chart] if declared.chart else declared.manifests
        targets[cluster] = [f"deploys {', '.join(each.path for each in files)}"]
        objects: list[Object] = []

        async def render_objects() -> None:
            objects.extend(await release_objects(self._client, self._root, plan, cluster))

        try:
            await self._check(
                f"render the release of cluster {cluster.name}", render_objects, key=(plan, cluster)
            )
        except NoHelm:
            self._result.unchecked.append(f"the chart of cluster {cluster.name}, without `helm`")
        except NotStatic:
            self._result.unchecked.append(f"cluster {cluster.name}, whose values are computed")
        for body in objects:
            name = f"{body['kind']} {body['metadata'].get('name', '')}"
            targets[cluster].append(name)
            accepted = await self._check(
                f"deploy {name}", partial(self._deploy, body, inside), key=(plan, cluster)
            )
            if accepted and not inside:
                del self._result.checks[f"deploy {name}"]
        if objects:
            find = partial(self._find_workload, plan, cluster, objects)
            try:
                await self._check(
                    f"find the pods of cluster {cluster.name}", find, key=(plan, cluster)
                )
            except NotStatic:
                self._result.unchecked.append(f"the pods of cluster {cluster.name}")

    async def _find_workload(self, plan: m.Plan, cluster: m.Cluster, objects: list[Object]) -> None:
        """Compare a cluster with the workload in its release. Raises CannotRun or NotStatic."""
        pods = cluster.pods
        if pods is None or pods.form not in KINDS:
            raise NotStatic
        wanted = Workload(pods.form, str(static_value(pods.name, plan, cluster)))
        workloads = {
            Workload(each["kind"].lower(), each["metadata"].get("name", "")): each
            for each in objects
            if each["kind"].lower() in KINDS
        }
        if wanted not in workloads:
            if not workloads and any(_is_custom(each) for each in objects):
                raise NotStatic  # An operator may create the workload.
            raise CannotRun(
                f"the release has no {wanted}",
                help=f"it has: {', '.join(map(str, workloads)) or 'none'}",
            )
        spec = workloads[wanted].get("spec") or {}
        if pods.container is not None and "template" in spec:
            container = str(static_value(pods.container, plan, cluster))
            container_in(spec["template"], container, f"the {wanted}")
        self._templates[cluster] = wanted, spec.get("template", {}).get("spec", {})
        nodes, replicas = len(cluster.node_names), initial_replicas(wanted, {"spec": spec}, objects)
        if cluster.counted and replicas != nodes:
            raise CannotRun(
                f"the cluster has {nodes} nodes, but the {wanted} has {replicas} replicas",
                help="make the number after `nodes` and the number of pods equal",
            )

    async def _deploy(self, body: Object, inside: bool) -> None:
        check_deployable(body, self._settings)
        resource = await self._client.resource_of(body["apiVersion"], body["kind"])
        own = body["metadata"].get("namespace") in (None, "", self._client.namespace)
        if not (resource.namespaced and own):
            raise CannotRun("it is outside the run's namespace", help="leave it out of the release")
        if inside:
            await self._client.create(resource, self._settings.owned(body), dry_run=True)
        if inside and body["kind"].lower() in KINDS:
            # Admission accepts a workload whose pods it will refuse.
            await self._client.create(r.PODS, _pod_of(body), dry_run=True)

    async def _check_faults(self, scenario: ScenarioUsage, inside: bool) -> None:
        names = {fault.name for fault in scenario.faults}
        if "drain" in names and not self._target.allow_drain:
            self._result.checks["drain nodes"] = CannotRun(
                "draining nodes needs an opt-in", help="pass --allow-drain"
            )
        agents: set[Kind] = set()
        for cluster in scenario.deployed:
            needs = [scenario.agents_of(cluster, node) for node in cluster.node_names]
            # planc itself starts and stops the nodes of a cluster without pods.
            agents.update(k for each in needs for k in each if cluster.pods or k == "network")
            await self._check_limit(cluster, max(needs, key=len, default=[]))
        if not inside:
            return
        for kind in sorted(agents):
            # The pods do not exist yet, so admission judges a pod that has the agent's container.
            agent = self._agent(kind, "")
            agent.pop("targetContainerName", None)
            pod = {"metadata": {"generateName": "planc-"}, "spec": {"containers": [agent]}}
            await self._create(f"start {kind} agents", r.PODS, pod)
        for cluster in scenario.adopted:
            for node, pod in zip(cluster.node_names, self._pods.get(cluster, ()), strict=False):
                await self._check_pod(pod, names, scenario.agents_of(cluster, node))

    async def _check_limit(self, cluster: m.Cluster, agents: list[Kind]) -> None:
        """Compare the agents with the memory limit of pods that do not exist yet."""
        workload, spec = self._templates.get(cluster, (None, {}))
        name = f"fit the agents into the pods of cluster {cluster.name}"
        try:
            if agents and memory_limit(spec):
                require_limit_above_agents(spec, f"the {workload}", agents)
                self._result.unchecked.append(describe_room(spec, f"the {workload}", agents))
        except CannotRun as error:
            self._result.checks[name] = error
        except ValueError:
            pass  # The API server refuses a limit that is not a quantity.

    def _agent(self, kind: Kind, target: str) -> Object:
        return agent_container(kind, self._settings.image, self._settings.image_pull_policy, target)

    async def _check_pod(self, pod: Object, faults: set[str], agents: list[Kind]) -> None:
        client, name, uid = self._client, pod["metadata"]["name"], pod["metadata"]["uid"]
        patch = partial(client.patch, type="strategic", dry_run=True)
        shared = [key for key in ("hostNetwork", "hostPID") if pod["spec"].get(key)]
        if "hostNetwork" in shared or (shared and agents and not self._target.allow_host_access):
            self._result.checks[f"inject faults into pod {name}"] = CannotRun(
                f"it uses {' and '.join(shared)}",
                help="`hostPID` needs --allow-host-access, and `hostNetwork` is not supported",
            )
        if agents and memory_limit(pod["spec"]):
            fit = partial(require_headroom, client, pod, agents)
            await self._check(f"fit the agents into pod {name}", fit, key=tuple(agents))
        for kind in agents:
            change = {"spec": {"ephemeralContainers": [self._agent(kind, default_container(pod))]}}
            await self._check(
                f"start a {kind} agent in pod {name}",
                partial(patch, r.PODS / "ephemeralcontainers", name, change),
            )
        if "delete_pod" in faults:
            delete = partial(client.delete, r.PODS, name, uid=uid, dry_run=True)
            await self._check(f"delete pod {name}", delete)
        if faults & {"evict", "drain"}:
            eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
            eviction["deleteOptions"] = {"dryRun": ["All"]}
            evict = partial(client.create, r.PODS / "eviction", eviction, name=name, dry_run=True)
            await self._check(f"evict pod {name}", evict)
        if "drain" in faults and self._target.allow_drain and (node := pod["spec"].get("nodeName")):
            cordon = {"spec": {"unschedulable": True}}
            await self._check(f"cordon node {node}", partial(patch, r.NODES, node, cordon))
        if faults & ROLLOUTS and (workload := workload_of(pod)) is not None:
            restart = {"spec": {"template": {"metadata": {"annotations": self._settings.labels}}}}
            roll_out = partial(patch, workload.resource, workload.name, restart)
            await self._check(f"roll out {workload}", roll_out)


def _is_custom(body: Object) -> bool:
    group = body["apiVersion"].rpartition("/")[0]
    return "." in group and not group.endswith(".k8s.io")


def _pod_of(workload: Object) -> Object:
    """Return a pod of a workload, without references to objects that do not exist yet."""
    template = workload["spec"]["template"]
    claims = workload["spec"].get("volumeClaimTemplates") or ()
    volumes = {each["name"]: each for each in template["spec"].get("volumes") or ()}
    volumes |= {(name := e["metadata"]["name"]): {"name": name, "emptyDir": {}} for e in claims}
    spec = {**template["spec"], "serviceAccountName": "default", "volumes": [*volumes.values()]}
    return {"metadata": {**template["metadata"], "generateName": "planc-"}, "spec": spec}
