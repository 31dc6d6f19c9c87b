"""Detection of the settings that give a pod access to its node."""

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.resources import Object
from planc_runtime.kubernetes_api.settings import RunSettings

_HOST_CAPABILITIES = frozenset(
    (
        "ALL",
        "BPF",
        "DAC_READ_SEARCH",
        "SYS_ADMIN",
        "SYS_BOOT",
        "SYS_MODULE",
        "SYS_RAWIO",
        "SYS_TIME",
    )
)


def host_access(spec: Object) -> list[str]:
    """Return the settings of a pod's spec that reach beyond the pod."""
    found = [name for name in ("hostNetwork", "hostPID", "hostIPC") if spec.get(name)]
    found += ["a hostPath volume" for each in spec.get("volumes") or () if each.get("hostPath")]
    for container in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
        context = container.get("securityContext") or {}
        added = (context.get("capabilities") or {}).get("add") or ()
        names = {str(name).upper().removeprefix("CAP_") for name in added}
        found += ["a privileged container"] * bool(context.get("privileged"))
        found += [f"the capability {name}" for name in sorted(names & _HOST_CAPABILITIES)]
        found += ["a hostPort" for port in container.get("ports") or () if port.get("hostPort")]
    return list(dict.fromkeys(found))


def check_deployable(body: Object, settings: RunSettings) -> None:
    """Raise CannotRun if an object would start pods with host access, without the opt-in."""
    spec = body.get("spec") or {}
    spec = (spec.get("jobTemplate") or {}).get("spec") or spec
    template = spec.get("template")
    spec = (template.get("spec") or {}) if isinstance(template, dict) else spec
    if not settings.allow_host_access and (found := host_access(spec)):
        raise CannotRun(
            f"{body.get('kind')} {body['metadata'].get('name')} has access to its node: "
            f"it uses {', '.join(found)}",
            help="remove that from the release, or pass --allow-host-access",
        )
