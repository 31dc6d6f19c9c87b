"""The StatefulSets and Deployments that control pods: their selectors, templates and progress."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from planc_runtime.backends.kubernetes.pod_state import controller_of, default_container
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.targets import POD_VARIABLES
from planc_runtime.kubernetes_api.resources import DEPLOYMENTS, STATEFUL_SETS, Object, Resource

KINDS = {"statefulset": STATEFUL_SETS, "deployment": DEPLOYMENTS}
_POD_FIELDS = {"name": "metadata.name", "ip": "status.podIP"}
_OPERATORS = {
    "In": "{key} in ({values})",
    "NotIn": "{key} notin ({values})",
    "Exists": "{key}",
    "DoesNotExist": "!{key}",
}


@dataclass(frozen=True, slots=True)
class Workload:
    kind: str
    """`statefulset` or `deployment`."""
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.name}"

    @property
    def resource(self) -> Resource:
        return KINDS[self.kind]

    def controls(self, pod: Object) -> bool:
        return workload_of(pod) == self


def workload_of(pod: Object) -> Workload | None:
    """Return the workload that controls a pod. A ReplicaSet is named DEPLOYMENT-HASH."""
    owner = controller_of(pod)
    if owner.get("kind") == "StatefulSet" and owner.get("apiVersion") == "apps/v1":
        return Workload("statefulset", owner["name"])
    revision = (pod["metadata"].get("labels") or {}).get("pod-template-hash")
    if owner.get("kind") == "ReplicaSet" and revision:
        return Workload("deployment", owner["name"].removesuffix(f"-{revision}"))
    return None


def selector_of(workload: Object) -> str:
    """Return the label selector of a workload in the syntax of the API."""
    selector = workload["spec"]["selector"]
    terms = [f"{key}={value}" for key, value in (selector.get("matchLabels") or {}).items()]
    for each in selector.get("matchExpressions") or []:
        values = ",".join(each.get("values") or [])
        terms.append(_OPERATORS[each["operator"]].format(key=each["key"], values=values))
    return ",".join(terms)


def initial_replicas(workload: Workload, body: Object, release: Sequence[Object]) -> int:
    """Return the number of pods of an idle workload, after its autoscaler has acted."""
    written = body["spec"].get("replicas")
    replicas = 1 if written is None else int(written)
    for each in release:
        spec = each["spec"] if each["kind"] == "HorizontalPodAutoscaler" else {}
        scaled = spec.get("scaleTargetRef") or {}
        # An autoscaler leaves a workload without replicas alone.
        if (
            replicas
            and Workload(scaled.get("kind", "").lower(), scaled.get("name", "")) == workload
        ):
            return int(min(max(replicas, spec.get("minReplicas", 1)), spec["maxReplicas"]))
    return replicas


def is_settled(workload: Object) -> bool:
    """Return whether the controller has replaced all old pods, and all new ones are ready."""
    status, wanted = workload.get("status") or {}, workload["spec"].get("replicas", 1)
    counts = (status.get(name, 0) for name in ("replicas", "updatedReplicas", "readyReplicas"))
    observed = status.get("observedGeneration", 0) >= workload["metadata"]["generation"]
    return observed and all(count == wanted for count in counts)


def manual_update(workload: Object) -> str:
    """Return why the controller would not replace all pods after a change, or nothing."""
    strategy = workload["spec"].get("updateStrategy") or {}
    if workload["spec"].get("paused"):
        return "it is paused"
    if strategy.get("type") == "OnDelete":
        return "its update strategy is OnDelete"
    if (strategy.get("rollingUpdate") or {}).get("partition"):
        return "its update strategy has a partition"
    return ""


def container_in(template: Object, name: str | None, owner: object) -> Object:
    """Return a container of a pod or a pod template. Raises CannotRun if there is none."""
    containers = {each["name"]: each for each in template["spec"]["containers"]}
    name = name or default_container(template)
    if name not in containers:
        raise CannotRun(
            f"{owner} has no container {name!r}", help=f"it has: {', '.join(containers)}"
        )
    found: Object = containers[name]
    return found


def change_container(container: Object, env: Mapping[str, str], args: Sequence[str] = ()) -> None:
    """Set variables and append arguments. Only the `POD_VARIABLES` are expanded in them."""
    entries: dict[str, Object] = {}

    def escaped(text: str) -> str:
        text = literal(text)
        for field, variable in POD_VARIABLES.items():
            if (reference := f"$({variable})") in text:
                text = text.replace(literal(reference), reference)
                source = {"fieldRef": {"fieldPath": _POD_FIELDS[field]}}
                entries[variable] = {"name": variable, "valueFrom": source}
        return text

    changed = {name: {"name": name, "value": escaped(text)} for name, text in env.items()}
    if args:
        container["args"] = [*(container.get("args") or []), *map(escaped, args)]
    if changed or entries:
        # A variable keeps its position, because later ones may refer to it.
        entries |= {each["name"]: each for each in container.get("env") or []} | changed
        container["env"] = list(entries.values())


def literal(text: str) -> str:
    """Escape a text for `command`, `args` or `env`."""
    return text.replace("$", "$$")
