"""Conversion of a Compose service to the settings of a hand-written service and cluster."""

import posixpath
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import fields, replace
from typing import Any

from planc_formats.compose import values
from planc_formats.compose.host_access import bound_directory
from planc_formats.compose.ports import port_of_image, server_ports
from planc_formats.compose.problems import ComposeError
from planc_formats.compose.stack import Stack, StackService
from planc_formats.compose.validation import PULL_POLICIES
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Build, Container, Mount, Ulimit
from planc_runtime.plan.declarations.entities import Ready, Service, Stop
from planc_runtime.plan.declarations.lifecycle_settings import RestartPolicy
from planc_runtime.plan.declarations.requests import AnyPortOpen, Command
from planc_vocabulary.products import PRODUCTS

_SAME_NAME = (
    "image", "platform", "entrypoint", "command", "working_dir", "user", "group_add", "hostname",
    "domainname", "read_only", "shm_size", "cap_add", "cap_drop", "security_opt", "privileged",
    "init", "tty", "stdin_open", "mem_limit", "cpus", "pids_limit", "stop_signal",
)  # fmt: skip
_LIMITS = {"cpus": "cpus", "memory": "mem_limit", "pids": "pids_limit"}
_GRACE_SECONDS = 10.0
_MIN_HEALTH_SECONDS = 30.0
"""The least time for a health check. One with a short interval would give up on a busy host."""
_LISTEN_SECONDS = 120.0
"""The time for a published or well-known port to open. A database first initializes its data."""
_OPTIONAL_LISTEN_SECONDS = 30.0
"""The wait for any other port. The service may never open it, so the node then counts as ready."""
_DATABASE_PORTS = [each.port for each in PRODUCTS if each.health_clients]
_CLIENTS = "|".join(name for each in PRODUCTS for name in each.health_clients)
_DATABASE_CLIENT = re.compile(rf"(?<![\w.-])({_CLIENTS}|clickhouse-client)(?![\w.:/-])")
_OTHER_HOST = re.compile(r"(\s-h\s*|--host[= ]|://)(?![\s\"']*(localhost|127\.0\.0\.1))")


def lower_service(declared: Service, stack: Stack, source: StackService) -> Service:
    """Return a service with the settings of the Compose file. Those of the plan take precedence."""
    settings = source.settings
    ports = {**stack.port_names[source.name], **declared.ports}
    grace = settings.get("stop_grace_period", _GRACE_SECONDS)
    return replace(
        declared,
        container=_overridden(_container(stack, source), declared.container),
        compose_env=settings["environment"],
        ports=ports,
        published={
            int(each["published"]): int(each["target"])
            for each in settings.get("ports", ())
            if str(each.get("published")).isdecimal() and "target" in each
        },
        ready=declared.ready or (None if declared.job else _healthcheck(stack, source)),
        default_ready=_port_probe(stack, source),
        stop=declared.stop if declared.stop.declared else Stop(kill_after=grace),
        restart=declared.restart if declared.restart != RestartPolicy() else _restart(settings),
    )


def dns_names(stack: Stack, source: StackService) -> list[str]:
    """Return the names that resolve to a service in Compose."""
    settings = source.settings
    names = [source.name, settings.get("container_name"), settings.get("hostname")]
    for network in settings.get("networks", {}).values():
        names += (network or {}).get("aliases", ())
    for other in stack.services.values():
        links = (link.partition(":") for link in other.settings.get("links", ()))
        names += [alias for name, _, alias in links if name == source.name]
    if source.replicas == 1 and "container_name" not in settings:
        names.append(f"{stack.name}-{source.name}-1")
    return list(dict.fromkeys(filter(None, names)))


def _overridden(container: Container, override: Container | None) -> Container:
    if override is None:
        return container
    default = Container()
    changes: dict[str, Any] = {
        field.name: value
        for field in fields(Container)
        if (value := getattr(override, field.name)) is not getattr(default, field.name)
        and (not isinstance(value, Mapping | tuple) or value or field.name in _COMMANDS)
    }
    if "image" in changes:
        changes.setdefault("build", None)
    mounts = {each.target: each for each in (*container.mounts, *override.mounts)}
    return replace(container, **{**changes, "mounts": tuple(mounts.values())})


_COMMANDS = ("entrypoint", "command")


def _container(stack: Stack, source: StackService) -> Container:
    settings = source.settings
    limits = settings.get("deploy", {}).get("resources", {}).get("limits", {})
    given = {
        **{name: settings[name] for name in _SAME_NAME if settings.get(name, "") != ""},
        **{_LIMITS[name]: value for name, value in limits.items()},
    }
    given |= {name: tuple(value) for name, value in given.items() if isinstance(value, list)}
    health = settings.get("healthcheck", {})
    return Container(
        **given,
        build=_build(stack, settings["build"]) if "build" in settings else None,
        pull_policy=PULL_POLICIES.get(settings.get("pull_policy", ""), "missing"),  # type: ignore[arg-type]
        extra_hosts=_hosts(settings.get("extra_hosts", ())),
        mounts=tuple({each.target: each for each in _mounts(stack, source)}.values()),
        ulimits={
            name: Ulimit(**each) for name, each in settings.get("ulimits", {}).items() if each
        },
        sysctls={name: value or "" for name, value in settings.get("sysctls", {}).items()},
        healthcheck=not health.get("disable") and health.get("test") != ["NONE"],
    )


def _hosts(entries: Sequence[str]) -> tuple[tuple[str, str], ...]:
    pairs = (entry.partition("=") for entry in entries)
    return tuple((name, address) for name, _, address in pairs if address != "host-gateway")


def _build(stack: Stack, build: Mapping[str, Any]) -> Build:
    secrets = {}
    for each in build.get("secrets", ()):
        secret = stack.resources["secrets"][each["source"]]
        source = secret.get("file") or f"env:{secret.get('environment')}"
        secrets[each.get("target", each["source"])] = source
    converted = {
        "secrets": secrets,
        "extra_hosts": _hosts(build.get("extra_hosts", ())),
        "labels": {name: value or "" for name, value in build.get("labels", {}).items()},
    }
    return Build(**{**build, **converted})


# --- mounts ---------------------------------------------------------------------------------------


def _mounts(stack: Stack, source: StackService) -> Iterator[Mount]:
    yield from _volumes(stack, source)
    for entry in source.settings.get("tmpfs", ()):
        yield _tmpfs(entry, source)
    for section, folder in (("secrets", "/run/secrets"), ("configs", "/")):
        for each in source.settings.get(section, ()):
            resource = stack.resources[section][each["source"]]
            if "file" not in resource and "content" not in resource:
                raise CannotRun(
                    f"the {section[:-1]} `{each['source']}` needs the variable "
                    f"{resource['environment']}",
                    help="set it in the environment, or in the file .env next to the Compose file",
                )
            yield Mount(
                "file",
                posixpath.join(folder, each.get("target", each["source"])),
                resource.get("file"),
                read_only=True,
                content=None if "file" in resource else resource["content"],
                mode=each.get("mode"),
                uid=each.get("uid"),
                gid=each.get("gid"),
            )


def _volumes(stack: Stack, source: StackService) -> Iterator[Mount]:
    for entry in source.settings.get("volumes_from", ()):
        name, _, mode = entry.partition(":")
        if name in stack.services:
            for mount in _volumes(stack, stack.services[name]):
                yield replace(mount, read_only=mount.read_only or mode == "ro")
    is_shared = any(
        entry.partition(":")[0] == source.name
        for other in stack.services.values()
        for entry in other.settings.get("volumes_from", ())
    )
    for index, each in enumerate(source.settings.get("volumes", ())):
        mount = Mount(
            each["type"],
            each["target"],
            each.get("source") or None,
            read_only=each.get("read_only", False),
            **each.get("volume", {}),
            **each.get("tmpfs", {}),
        )
        if mount.kind == "bind":
            yield replace(mount, create_source=each.get("bind", {}).get("create_host_path", True))
        elif mount.kind == "volume" and mount.source:
            yield _named_volume(stack, mount, stack.resources["volumes"][mount.source])
        elif mount.kind == "volume" and is_shared:
            yield replace(mount, source=f"{source.name}-volume-{index}")
        else:
            yield mount


def _named_volume(stack: Stack, mount: Mount, volume: Mapping[str, Any]) -> Mount:
    if volume.get("external"):
        return replace(mount, source=volume.get("name", mount.source), external=True)
    if directory := bound_directory(volume):
        return replace(mount, kind="bind", source=directory)
    return replace(mount, source=volume.get("name", f"{stack.name}_{mount.source}"))


def _tmpfs(entry: str, source: StackService) -> Mount:
    target, _, text = entry.partition(":")
    options = {
        name: value for name, _, value in (e.partition("=") for e in text.split(",")) if name
    }
    node, given = source.at("tmpfs"), dict[str, Any]()
    for name, convert in (("size", values.size), ("mode", values.file_mode)):
        try:
            given[name] = convert(node.holding(options.get(name)))
            del options[name]
        except ComposeError:
            continue  # The option is absent, or the engine must interpret it, as in `size=50%`.
    rest = ",".join(f"{name}={value}" if value else name for name, value in options.items())
    return Mount("tmpfs", target, options=rest, **given)


# --- life cycle -----------------------------------------------------------------------------------


def _healthcheck(stack: Stack, source: StackService) -> Ready | None:
    """Return the probe of a health check. Its deadline is when Docker would give up."""
    health = source.settings.get("healthcheck", {})
    form, *words = health.get("test") or ["NONE"]
    if form == "NONE" or health.get("disable"):
        return None
    argv = words if form == "CMD" else ["/bin/sh", "-c", *words]
    timeout = health.get("timeout") or 30.0
    attempt = (health.get("interval") or 30.0) + timeout
    within = health.get("start_period", 0.0) + (health.get("retries") or 3) * attempt
    return Ready(
        Command(shlex.join(argv)),
        within=max(within, _MIN_HEALTH_SECONDS),
        timeout=timeout,
        after_port=_LISTEN_SECONDS if _is_database(stack, source, " ".join(words)) else 0.0,
    )


def _is_database(stack: Stack, source: StackService, check: str) -> bool:
    """Return whether a service may initialize its data with a temporary server.

    That server passes the usual health checks, but other hosts cannot reach it. Docker checks so
    rarely that it seldom sees it, whereas planc would see it in almost every run.
    """
    if port_of_image(source) in _DATABASE_PORTS and server_ports(stack, source)[0]:
        return True
    return bool(_DATABASE_CLIENT.search(check)) and not _OTHER_HOST.search(check)


def _port_probe(stack: Stack, source: StackService) -> Ready | None:
    ports, is_certain = server_ports(stack, source)
    within = _LISTEN_SECONDS if is_certain else _OPTIONAL_LISTEN_SECONDS
    return Ready(AnyPortOpen(ports, optional=not is_certain), within=within) if ports else None


def _restart(settings: Mapping[str, Any]) -> RestartPolicy:
    policy = settings.get("deploy", {}).get("restart_policy")
    if policy is not None:
        condition = policy.get("condition", "any")
        when = {"none": "no", "any": "always"}.get(condition, condition)
        return RestartPolicy(when, policy.get("max_attempts") if when == "on-failure" else None)
    when, _, limit = settings.get("restart", "no").partition(":")
    return RestartPolicy(when, int(limit or 0) or None)
