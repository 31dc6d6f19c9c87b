"""Errors of the Kubernetes API, as messages for the user that name the cause and the fix."""

import re

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.permissions import find_permission
from planc_runtime.kubernetes_api.resources import Object, Resource

_POD_SECURITY = re.compile(r'violates PodSecurity "(?P<level>[^"]+)": (?P<detail>.*)', re.DOTALL)
_RBAC = re.compile(r'User "(?P<user>.*?)" cannot (?P<verb>\w+) resource')
_ROLE_OPTIONS = {"deploy": " --deploy", "other_kinds": " --deploy", "drain": " --allow-drain"}


class ApiError(CannotRun):
    """A request failed. `status` is the HTTP status, or 0 if there was no response."""

    def __init__(self, message: str, *, status: int = 0, reason: str = "", help: str = "") -> None:
        super().__init__(message, help=help)
        self.status = status
        self.reason = reason


class Unreachable(ApiError):
    """The API server did not respond. A write may have been applied nevertheless."""


class NotFound(ApiError):
    """The object does not exist (404)."""


class Conflict(ApiError):
    """The object exists already, has changed, or fails a precondition (409)."""


class Expired(ApiError):
    """The server has discarded the resource version or the continue token (410)."""


class DisruptionBudgetExceeded(ApiError):
    """A PodDisruptionBudget does not allow the eviction at present (429)."""


class Forbidden(ApiError):
    """Authorization or admission refused the request (403)."""


class MissingPermission(Forbidden):
    """RBAC refused the request."""


class PodSecurityViolation(Forbidden):
    """Pod Security admission refused the pod or the ephemeral container."""


def missing_permission(
    verb: str, resource: Resource, namespace: str, user: str = ""
) -> MissingPermission:
    known = find_permission(verb, resource)
    cluster_wide = known.cluster_wide if known else not resource.namespaced
    scope = "in the cluster" if cluster_wide else f"in namespace {namespace}"
    message = f"{user or 'the user'} lacks the permission `{verb} {resource}` {scope}"
    if known is None:
        fix = "planc's Role does not include it; add it to the user's Role"
    elif known.feature == "namespace":
        fix = "ask an administrator for it, or use an existing namespace that has the opt-in label"
    else:
        option = _ROLE_OPTIONS.get(known.feature, "")
        fix = (
            f"`planc kubernetes role --namespace {namespace}{option}` prints the Role "
            "that an administrator can grant"
        )
    purpose = f", which planc needs to {known.purpose}" if known else ""
    return MissingPermission(message + purpose, status=403, reason="Forbidden", help=fix)


def error_from_status(
    code: int, status: Object, *, verb: str, resource: Resource, name: str, namespace: str
) -> ApiError:
    """Translate a `Status` object into the matching error."""
    text, reason = str(status.get("message") or f"HTTP {code}"), str(status.get("reason", ""))
    action = f"{verb} {resource} {name}".strip()
    if code == 403 and (violation := _POD_SECURITY.search(text)):
        return PodSecurityViolation(
            f"Pod Security level {violation['level']} of namespace {namespace} refuses to "
            f"{action}: {violation['detail']}",
            status=code,
            reason=reason,
            help="a fault agent runs as root with NET_ADMIN or SYS_PTRACE, which only the level "
            f"`privileged` admits: kubectl label namespace {namespace} --overwrite "
            "pod-security.kubernetes.io/enforce=privileged",
        )
    if code == 403 and (denial := _RBAC.search(text)):
        return missing_permission(denial["verb"], resource, namespace, denial["user"])
    if code == 401:
        return ApiError(
            "the Kubernetes API server rejected the credentials",
            status=code,
            reason=reason,
            help="log in to the cluster again, and check the user of the context",
        )
    causes = (status.get("details") or {}).get("causes") or []
    kind = {403: Forbidden, 404: NotFound, 409: Conflict, 410: Expired}.get(code, ApiError)
    if code == 429 and any(cause.get("reason") == "DisruptionBudget" for cause in causes):
        kind = DisruptionBudgetExceeded
    return kind(f"Kubernetes refused to {action}: {text}", status=code, reason=reason)
