"""The objects that a run creates for its runner pod, and the Role that users need."""

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.kubernetes_api.cleanup import CREATED_ANNOTATION, drain_role_name
from planc_runtime.kubernetes_api.permissions import (
    optional_permissions,
    permissions_of,
    rbac_rules,
)
from planc_runtime.kubernetes_api.resources import CLUSTER_ROLES, Object
from planc_runtime.kubernetes_api.settings import (
    COMPONENT_LABEL,
    SETTINGS_VARIABLE,
    RunSettings,
)
from planc_runtime.remote.protocol import WORK

SERVICE_ACCOUNT = "planc-runner"
"""The name is fixed, so that an administrator can bind the ClusterRole for drains to it."""
CONTAINER = "runner"
USER_ROLE = "planc"
_RBAC = "rbac.authorization.k8s.io"
_USER = 65532


def _object(kind: str, name: str, **fields: Any) -> Object:
    version = f"{_RBAC}/v1" if "Role" in kind else "v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def _binding(kind: str, name: str, role: Object, subjects: Sequence[Object]) -> Object:
    reference = {"apiGroup": _RBAC, "kind": role["kind"], "name": role["metadata"]["name"]}
    return _object(kind, name, roleRef=reference, subjects=list(subjects))


def _runner(namespace: str) -> Object:
    return {"kind": "ServiceAccount", "name": SERVICE_ACCOUNT, "namespace": namespace}


def of_runner(body: Object, settings: RunSettings) -> Object:
    """Mark an object as a part of the runner, which no scenario may fault or remove."""
    body["metadata"].setdefault("labels", {})[COMPONENT_LABEL] = "runner"
    return settings.owned(body)


def namespace(settings: RunSettings) -> Object:
    body = _object("Namespace", settings.namespace)
    # The fault agents need capabilities that the other levels of Pod Security refuse.
    labels = {**settings.labels, "pod-security.kubernetes.io/enforce": "privileged"}
    body["metadata"] |= {"labels": labels, "annotations": {CREATED_ANNOTATION: settings.namespace}}
    return body


def service_account(settings: RunSettings) -> Object:
    return of_runner(_object("ServiceAccount", SERVICE_ACCOUNT), settings)


def runner_role(
    settings: RunSettings, features: Collection[str], more_rules: Sequence[Object] = ()
) -> tuple[Object, Object]:
    """Return the Role of the runner pod and its binding."""
    granted = [each for each in permissions_of(set(features) - {"launch"}) if not each.cluster_wide]
    role = _object("Role", settings.runner_pod, rules=[*rbac_rules(granted), *more_rules])
    binding = _binding("RoleBinding", settings.runner_pod, role, [_runner(settings.namespace)])
    return of_runner(role, settings), of_runner(binding, settings)


def admin_binding(settings: RunSettings) -> Object:
    """Return the binding that lets the runner deploy any kind into the run's own namespace."""
    name, role = f"{settings.runner_pod}-admin", _object("ClusterRole", "admin")
    return of_runner(_binding("RoleBinding", name, role, [_runner(settings.namespace)]), settings)


def drain_role(namespace: str, users: Sequence[Object] = ()) -> tuple[Object, Object]:
    name = drain_role_name(namespace)
    role = _object("ClusterRole", name, rules=rbac_rules(permissions_of({"drain"})))
    return role, _binding("ClusterRoleBinding", name, role, [_runner(namespace), *users])


def temporary_drain_role(settings: RunSettings) -> tuple[Object, Object]:
    """Return a ClusterRole for drains that the runner can delete, and its binding."""
    role, binding = drain_role(settings.namespace)
    role["metadata"]["labels"] = binding["metadata"]["labels"] = settings.labels
    own = {"resources": [CLUSTER_ROLES.plural], "resourceNames": [role["metadata"]["name"]]}
    role["rules"].append({"apiGroups": [_RBAC], **own, "verbs": ["get", "delete"]})
    return role, binding


def user_role(namespace: str, features: Collection[str], users: Sequence[Object]) -> list[Object]:
    """Return the objects that give users the permissions of these features."""
    granted = [each for each in permissions_of(features) if not each.cluster_wide]
    granted += optional_permissions(features)
    objects = [role := _object("Role", USER_ROLE, rules=rbac_rules(granted))]
    objects += [_binding("RoleBinding", USER_ROLE, role, users)] if users else []
    for each in objects:
        each["metadata"]["namespace"] = namespace
    return [*objects, *(drain_role(namespace, users) if "drain" in features else ())]


def runner_pod(settings: RunSettings, overrides: Object) -> Object:
    """Return the pod, which meets the Pod Security level `restricted`."""
    # kubelet replaces these references with the variables that precede them.
    placed = replace(settings, runner_node="$(PLANC_NODE_NAME)", runner_address="$(PLANC_POD_IP)")
    fields = {"PLANC_NODE_NAME": "spec.nodeName", "PLANC_POD_IP": "status.podIP"}
    variables = [
        *({"name": k, "valueFrom": {"fieldRef": {"fieldPath": v}}} for k, v in fields.items()),
        {"name": SETTINGS_VARIABLE, "value": placed.encode()},
        {"name": "HOME", "value": "/tmp"},
    ]
    container = {
        "name": CONTAINER,
        "image": settings.image,
        "imagePullPolicy": settings.image_pull_policy,
        "command": ["python3", "-m", "planc_runtime.kubernetes_api.runner.supervisor"],
        "env": variables,
        "resources": {"requests": {"cpu": "250m", "memory": "256Mi"}},
        "terminationMessagePolicy": "FallbackToLogsOnError",
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "capabilities": {"drop": ["ALL"]},
            "readOnlyRootFilesystem": True,
        },
        "volumeMounts": [
            {"name": "planc-work", "mountPath": str(WORK)},
            {"name": "planc-tmp", "mountPath": "/tmp"},
        ],
    }
    spec = {
        "serviceAccountName": SERVICE_ACCOUNT,
        "automountServiceAccountToken": True,
        "enableServiceLinks": False,
        "restartPolicy": "Never",
        # The sandbox's process then reaps orphans.
        "shareProcessNamespace": True,
        "securityContext": {
            "runAsNonRoot": True,
            "runAsUser": _USER,
            "runAsGroup": _USER,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [container],
        "volumes": [{"name": name, "emptyDir": {}} for name in ("planc-work", "planc-tmp")],
    }
    if settings.image_pull_secret:
        spec["imagePullSecrets"] = [{"name": settings.image_pull_secret}]
    pod = _merged(_object("Pod", settings.runner_pod, spec=spec), overrides)
    pod["metadata"]["name"] = settings.runner_pod
    return of_runner(pod, settings)


def _merged(base: Any, patch: Any) -> Any:
    """Apply a merge patch, in which lists of named objects are merged by name."""
    if isinstance(base, dict) and isinstance(patch, dict):
        merged = base | {name: _merged(base.get(name), value) for name, value in patch.items()}
        return {name: value for name, value in merged.items() if value is not None}
    if isinstance(base, list) and isinstance(patch, list):
        named = all(isinstance(each, dict) and "name" in each for each in (*base, *patch))
        if named:
            by_name = ({str(each["name"]): each for each in items} for items in (base, patch))
            return list(_merged(*by_name).values())
    return patch
