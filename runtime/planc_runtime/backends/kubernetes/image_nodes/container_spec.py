"""Translation of a node's launch into an ephemeral container."""

import dataclasses
import posixpath
from collections.abc import Mapping
from pathlib import Path

from planc_runtime.backends.kubernetes.workloads import literal
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.node import Launch
from planc_runtime.kubernetes_api.resources import Object
from planc_runtime.kubernetes_api.settings import RunSettings

_PYTHON_ENTRY = ("python3", "-P", "-m", "planc_runtime.backend_support.launch.python_node_main")
_PULL_POLICIES = {"always": "Always", "never": "Never"}
_UNSUPPORTED = ("group_add", "domainname", "extra_hosts", "security_opt", "privileged", "sysctls")
_IGNORED = ("hostname", "shm_size", "ulimits", "mem_limit", "cpus", "pids_limit")
"""Settings that an ephemeral container cannot have, and without which a program still runs."""


def _changed(container: Container, names: tuple[str, ...]) -> str:
    defaults = dataclasses.asdict(Container())
    return ", ".join(f"`{name}`" for name in names if getattr(container, name) != defaults[name])


def ignored_settings(launch: Launch) -> str:
    return _changed(launch.container or Container(), _IGNORED)


def image_of(launch: Launch, run: RunSettings) -> Object:
    """Return the fields that select a launch's image. Raises NotSupported."""
    container = launch.container
    if container is None:
        return {"image": run.image, "imagePullPolicy": run.image_pull_policy}
    if container.image is None:
        raise NotSupported(
            "kubernetes",
            f"build the image of service {launch.service!r}",
            help="push the image to a registry, and name it with `image`",
        )
    if names := _changed(container, _UNSUPPORTED):
        raise NotSupported(
            "kubernetes",
            f"apply {names} of service {launch.service!r}",
            help="deploy the service from `manifests` or a `chart`",
        )
    policy = _PULL_POLICIES.get(container.pull_policy, "IfNotPresent")
    return {"image": container.image, "imagePullPolicy": policy}


def needs_entry_point(launch: Launch) -> bool:
    """Return whether the command line depends on the name of the image's entry point."""
    if launch.container is None or launch.container.entrypoint is not None:
        return False
    return launch.argv is not None and not launch.argv[0].startswith("-")


def command_line(launch: Launch, entry_point: str) -> Object:
    """Return `command` and `args`, with the meaning that the `docker` backend gives a launch."""
    container = launch.container
    if container is None:
        return {"command": launch.argv or (*_PYTHON_ENTRY, str(launch.entry))}
    entrypoint = container.entrypoint
    if entrypoint:
        entry_point = posixpath.basename(entrypoint[0])
    if launch.argv and posixpath.basename(launch.argv[0]) == entry_point:
        return {"command": launch.argv}
    if launch.extra_args and container.command is None and entrypoint is None:
        raise NotSupported(
            "kubernetes",
            f"append arguments to the default command of {container.image}",
            help=f"give the service {launch.service!r} a `command`",
        )
    args = launch.argv or (*(container.command or ()), *launch.extra_args)
    return {"args": args} if entrypoint is None else {"command": (*entrypoint, *args)}


def container_spec(
    launch: Launch, image: Object, command: Object, mounts: Mapping[str, Object], data: Path
) -> Object:
    """Return an ephemeral container without its name. `mounts` are keyed by their paths."""
    container, env = launch.container or Container(), dict(launch.env)
    if launch.container is None:
        env.setdefault("PYTHONUNBUFFERED", "1")
        folders = [*map(str, launch.path), env.get("PYTHONPATH")]
        env["PYTHONPATH"] = ":".join(filter(None, folders))
        env |= {"PLANC_NODE": launch.info.to_json()} if launch.entry else {}
    in_data = launch.container is None or (launch.argv and launch.files)
    security: Object = {
        "capabilities": {"add": container.cap_add, "drop": container.cap_drop},
        "readOnlyRootFilesystem": container.read_only,
        **_user(launch.user or container.user or "", launch.service),
    }
    return {
        **image,
        **{key: [literal(word) for word in words] for key, words in command.items()},
        "env": [{"name": name, "value": literal(value)} for name, value in env.items()],
        "workingDir": str(launch.cwd or container.working_dir or (data if in_data else "")),
        "volumeMounts": [{**mount, "mountPath": path} for path, mount in mounts.items()],
        "securityContext": security,
        "tty": container.tty,
        "stdin": container.stdin_open or container.tty,
    }


def _user(user: str, service: str) -> Object:
    ids = ["0" if part == "root" else part for part in user.split(":") if part]
    if not all(each.isdecimal() for each in ids):
        raise NotSupported(
            "kubernetes",
            f"run service {service!r} as the user {user!r}",
            help='Kubernetes accepts only numbers, such as `user "999"`',
        )
    return dict(zip(("runAsUser", "runAsGroup"), map(int, ids), strict=False))
