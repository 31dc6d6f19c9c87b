"""Refusal of the Compose settings that reach the host or the user's data.

A setting that planc never applies reaches nothing, so it gets only a warning.

compose:
  allow: [privileged, engine-socket]      # in planc.yaml
"""

import os
from collections.abc import Callable, Collection, Iterator, Mapping

import yaml

from planc_formats.compose.problems import ComposeError, Problem
from planc_formats.compose.settings import not_applied
from planc_formats.compose.stack import Stack, StackService, plan_name
from planc_formats.compose.validation import references
from planc_formats.compose.yaml_tree import Node
from planc_host.text_files import NotText, decode_text
from planc_vocabulary.compose_files import HOST_ACCESSES

_SOCKET_NAMES = ("docker.sock", "docker.sock.raw", "podman.sock", "containerd.sock", "crio.sock")
_SOCKETS = tuple(
    f"{run}/{socket}"
    for run in ("/run", "/var/run")
    for socket in ("docker.sock", "podman/podman.sock", "containerd/containerd.sock")
)


def allowed_access(config: bytes | None) -> list[str]:
    """Return `compose.allow` from the content of planc.yaml. Anything invalid allows nothing."""
    try:
        allowed = yaml.safe_load(decode_text(config or b""))["compose"]["allow"]
    except NotText, yaml.YAMLError, TypeError, KeyError:
        return []
    return [kind for kind in HOST_ACCESSES if isinstance(allowed, list) and kind in allowed]


def check_host_access(
    stack: Stack,
    allowed: Collection[str],
    environment: Mapping[str, str] | None,
    report: Callable[[ComposeError], None],
) -> None:
    for service in stack.services.values():
        for kind, node, what, instead in _accesses(stack, service, environment):
            if instead:
                report(not_applied(node, what, instead))
            elif kind not in allowed:
                help = (
                    f"write `compose: {{allow: [{kind}]}}` in planc.yaml, remove the setting in an "
                    f"override file, or leave the service out: `without {plan_name(service.name)}`"
                )
                message = f"`{service.name}` is refused because it uses {what}"
                report(ComposeError(Problem("compose-refused", node.location, message, help)))


def refused_accesses(
    stack: Stack, service: StackService, allowed: Collection[str]
) -> dict[str, str]:
    """Return the kinds of access for which a service is refused, each with its description."""
    accesses = _accesses(stack, service, None)
    return {
        kind: what for kind, _, what, instead in accesses if not instead and kind not in allowed
    }


def engine_socket_mount(
    stack: Stack, service: StackService, environment: Mapping[str, str] | None
) -> Node | None:
    """Return the setting that gives a service the socket of the container engine, if any."""
    accesses = _accesses(stack, service, environment)
    return next(
        (n for kind, n, _, instead in accesses if kind == "engine-socket" and not instead), None
    )


def _accesses(
    stack: Stack, service: StackService, environment: Mapping[str, str] | None
) -> Iterator[tuple[str, Node, str, str]]:
    """Yield each access with its kind, location and description, and what planc does instead."""
    settings = service.settings
    if settings.get("privileged"):
        yield "privileged", service.at("privileged"), "`privileged`", ""
    if settings.get("network_mode") == "host":
        instead = "the service gets its own `localhost` on the test network; call others by name"
        yield "host-network", service.at("network_mode"), "the host's network", instead
    for key in ("pid", "ipc", "uts", "userns_mode", "cgroup"):
        if settings.get(key) == "host":
            instead = "the service gets its own namespace"
            yield "host-namespaces", service.at(key), f"`{key}: host`", instead
    if settings.get("devices"):
        yield (
            "devices",
            service.at("devices"),
            "the host's devices",
            "the service runs without them",
        )
    if settings.get("use_api_socket"):
        instead = "the service runs without the socket of the container engine"
        yield "engine-socket", service.at("use_api_socket"), "`use_api_socket`", instead
    if settings.get("volumes"):
        for mount in service.at("volumes").value:
            kind, source = mount.get("type"), mount.get("source")
            if kind and source and kind.value == "bind" and not source.provisional:
                path = str(source.value)
                if _has_engine_socket(path, environment):
                    yield "engine-socket", source, "the socket of the container engine", ""
                elif path == "/dev" or (path.startswith("/dev/") and path not in _HARMLESS_DEVICES):
                    yield "devices", source, "the host's devices", ""
    for section, name, node in references(service):
        resource = stack.resources[section].get(name, {})
        if section == "volumes" and resource.get("external"):
            yield "external-volumes", node, f"the external volume {node.quoted()}", ""
        elif section == "volumes" and _is_stored_elsewhere(resource):
            what = f"the driver settings of the volume {node.quoted()}"
            instead = "" if bound_directory(resource) else "each scenario gets an empty volume"
            yield "external-volumes", node, what, instead
        elif "file" in resource and _has_engine_socket(resource["file"], environment):
            yield "engine-socket", node, "the socket of the container engine", ""


_HARMLESS_DEVICES = ("/dev/null", "/dev/zero", "/dev/random", "/dev/urandom")


def bound_directory(volume: Mapping[str, object]) -> str | None:
    """Return the host directory that a named volume is bound to by its `driver_opts`."""
    options = volume.get("driver_opts")
    if isinstance(options, dict) and "bind" in (options.get("o") or ""):
        return options.get("device")
    return None


def _is_stored_elsewhere(volume: Mapping[str, object]) -> bool:
    options = volume.get("driver_opts")
    has_storage = isinstance(options, dict) and bool(options) and options.get("type") != "tmpfs"
    return has_storage or volume.get("driver", "local") != "local"


def _has_engine_socket(path: str, environment: Mapping[str, str] | None) -> bool:
    """Return whether a path is an engine's socket or a directory above one."""
    paths, sockets = {path}, set(_SOCKETS)
    if environment is not None:
        host = environment.get("DOCKER_HOST", "")
        sockets |= {host.removeprefix("unix://")} if host.startswith("unix://") else set()
        if runtime := environment.get("XDG_RUNTIME_DIR"):
            sockets |= {f"{runtime}/docker.sock", f"{runtime}/podman/podman.sock"}
        paths.add(os.path.realpath(path))
        sockets |= {os.path.realpath(each) for each in sockets}
    return any(
        os.path.basename(each) in _SOCKET_NAMES
        or any(f"{socket}/".startswith(f"{each.rstrip('/')}/") for socket in sockets)
        for each in paths
    )
