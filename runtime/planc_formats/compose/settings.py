"""Tables of the Compose keys that planc applies, and their conversion to typed data.

The result has the shape of `docker compose config --format json`, with durations in seconds and
sizes in bytes. Every key that is not in a table gets a warning.
"""

import difflib
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from planc_formats.compose import values as v
from planc_formats.compose.problems import ComposeError, Problem
from planc_formats.compose.yaml_tree import Node


@dataclass(frozen=True, slots=True)
class ListOf:
    item: Shape


@dataclass(frozen=True, slots=True)
class MapOf:
    """A mapping with free keys, whose null values are kept."""

    item: Shape


@dataclass(frozen=True, slots=True)
class Record:
    fields: Mapping[str, Shape]
    required: tuple[str, ...] = ()


Shape = Callable[[Node], Any] | ListOf | MapOf | Record


def _matching(pattern: str, what: str) -> Callable[[Node], str]:
    def convert(node: Node) -> str:
        if not re.fullmatch(pattern, v.text(node), re.ASCII):
            raise node.expected(what)
        return v.text(node)

    return convert


def _port(node: Node) -> int:
    if not 0 < v.integer(node) < 65536:
        raise node.expected("a port number from 1 to 65535")
    return v.integer(node)


def _restart(node: Node) -> str:
    policy = _matching(
        r"no|always|unless-stopped|on-failure(:\d{1,9})?",
        "`no`, `always`, `unless-stopped` or `on-failure[:N]`",
    )
    return "no" if node.value in (False, "") else policy(node)


def _test(node: Node) -> list[str]:
    test = [v.text(item) for item in v.items(node)]
    if test and (test[0] not in ("CMD", "CMD-SHELL", "NONE") or test[1:] == [] != test != ["NONE"]):
        help = 'write ["CMD", "program", "argument"], or one string for the shell'
        raise node.error("a health check is `CMD` or `CMD-SHELL` with a command, or `NONE`", help)
    return test


def _external(node: Node) -> bool:
    return isinstance(node.value, dict) or v.boolean(node)


def _present(node: Node) -> bool:
    return bool(node.value)


_TEXTS = ListOf(v.text)
_VARIABLES = MapOf(v.text)
_FILE_REFERENCES = ListOf(
    Record(
        {"source": v.text, "target": v.text, "uid": v.count, "gid": v.count, "mode": v.file_mode},
        required=("source",),
    )
)
_BUILD = Record(
    {
        **dict.fromkeys(
            ("context", "dockerfile", "dockerfile_inline", "target", "network"), v.text
        ),
        **dict.fromkeys(("args", "labels", "additional_contexts"), _VARIABLES),
        **dict.fromkeys(("no_cache", "pull"), v.boolean),
        "extra_hosts": _TEXTS,
        "secrets": ListOf(Record({"source": v.text, "target": v.text}, required=("source",))),
    }
)
_HEALTHCHECK = Record(
    {
        **dict.fromkeys(("interval", "timeout", "start_period", "start_interval"), v.duration),
        "test": _test,
        "retries": v.count,
        "disable": v.boolean,
    }
)
_MOUNT = Record(
    {
        "type": v.one_of("volume", "bind", "tmpfs"),
        "source": v.text,
        "target": _matching("/.*", "an absolute path in the container"),
        "read_only": v.boolean,
        "bind": Record({"create_host_path": v.boolean}),
        "volume": Record({"nocopy": v.boolean, "subpath": v.text}),
        "tmpfs": Record({"size": v.size, "mode": v.file_mode}),
    },
    required=("type", "target"),
)
_PORT = Record(
    {
        **dict.fromkeys(
            ("published", "host_ip", "protocol", "name", "app_protocol", "mode"), v.text
        ),
        "target": _port,
    },
    required=("target",),
)
_DEPLOY = Record(
    {
        "replicas": v.count,
        "mode": v.text,
        "resources": Record(
            {"limits": Record({"cpus": v.number, "memory": v.size, "pids": v.integer})}
        ),
        "restart_policy": Record(
            {
                "condition": v.one_of(
                    "none", "no", "on-failure", "any", "always", "unless-stopped"
                ),
                "max_attempts": v.count,
            }
        ),
    }
)
_DEPENDENCY = Record(
    {
        "condition": v.one_of(
            "service_started", "service_healthy", "service_completed_successfully"
        ),
        "required": v.boolean,
    },
    required=("condition",),
)

SERVICE = Record(
    {
        **dict.fromkeys(
            ("image", "platform", "pull_policy", "working_dir", "user", "hostname", "domainname",
             "container_name", "stop_signal", "network_mode", "pid", "ipc", "uts", "userns_mode",
             "cgroup"),
            v.text,
        ),
        **dict.fromkeys(
            ("read_only", "privileged", "init", "tty", "stdin_open", "use_api_socket"), v.boolean
        ),
        **dict.fromkeys(
            ("group_add", "cap_add", "cap_drop", "security_opt", "extra_hosts", "links", "profiles",
             "tmpfs", "volumes_from"),
            _TEXTS,
        ),
        "build": _BUILD,
        "command": v.words,
        "configs": _FILE_REFERENCES,
        "cpus": v.number,
        "depends_on": MapOf(_DEPENDENCY),
        "deploy": _DEPLOY,
        "devices": _present,
        "entrypoint": v.words,
        "env_file": ListOf(
            Record({"path": v.text, "required": v.boolean, "format": v.one_of("raw")}, ("path",))
        ),
        "environment": _VARIABLES,
        "expose": ListOf(_matching(r"\d{1,5}(-\d{1,5})?(/(tcp|udp|sctp))?", "a port such as `80`")),
        "healthcheck": _HEALTHCHECK,
        "mem_limit": v.size,
        "networks": MapOf(Record({"aliases": _TEXTS})),
        "pids_limit": v.integer,
        "ports": ListOf(_PORT),
        "restart": _restart,
        "scale": v.count,
        "secrets": _FILE_REFERENCES,
        "shm_size": v.size,
        "stop_grace_period": v.duration,
        "sysctls": _VARIABLES,
        "ulimits": MapOf(Record({"soft": v.integer, "hard": v.integer}, ("soft", "hard"))),
        "volumes": ListOf(_MOUNT),
    }
)  # fmt: skip

_FILE = {"file": v.text, "environment": v.text, "name": v.text, "external": _external}
RESOURCES = {
    "volumes": Record(
        {"name": v.text, "external": _external, "driver": v.text, "driver_opts": _VARIABLES}
    ),
    "networks": Record(
        {"name": v.text, "external": _external, "driver": v.text, "internal": v.boolean}
    ),
    "secrets": Record(_FILE),
    "configs": Record(_FILE | {"content": v.text}),
}

_NOT_APPLIED = frozenset({
    "annotations", "attach", "blkio_config", "cgroup_parent", "cpu_count", "cpu_percent",
    "cpu_period", "cpu_quota", "cpu_rt_period", "cpu_rt_runtime", "cpu_shares", "cpuset",
    "credential_spec", "develop", "device_cgroup_rules", "dns", "dns_opt", "dns_search",
    "external_links", "gpus", "isolation", "label_file", "labels", "logging", "mac_address",
    "mem_reservation", "mem_swappiness", "memswap_limit", "models", "oom_kill_disable",
    "oom_score_adj", "post_start", "pre_start", "pre_stop", "provider", "pull_refresh_after",
    "runtime", "storage_opt", "platforms", "ssh", "tags", "cache_from", "cache_to", "reservations",
    "restart", "driver",
})  # fmt: skip
"""Keys of the specification that must not be mistaken for misspellings."""
_CONSEQUENCES = {
    "logging": "planc collects the output of every node itself",
    "labels": "a program that discovers services by their labels will not find this one",
    "dns": "the test network has its own name server",
    "ipv4_address": "planc assigns the addresses; refer to the service by its name",
    "ipv6_address": "planc assigns the addresses; refer to the service by its name",
    "post_start": "run the command in `extend SERVICE { after ready { exec ... } }`",
    "restart": "a fault restarts only the nodes that it names",
}


class Converter:
    def __init__(self, report: Callable[[ComposeError], None]) -> None:
        self.report = report

    def convert(self, node: Node, shape: Shape, path: str = "") -> Any:
        """Return the typed data of a node. Invalid parts are reported and omitted."""
        if isinstance(shape, ListOf):
            items = (self.attempt(item, shape.item, path) for item in v.items(node))
            return [item for item in items if item is not None]
        if isinstance(shape, MapOf):
            return {
                key: None if item.value is None else self.attempt(item, shape.item, f"{path}.{key}")
                for key, item in v.mapping(node).items()
            }
        return self._record(node, shape, path) if isinstance(shape, Record) else shape(node)

    def attempt(self, node: Node, shape: Shape, path: str) -> Any:
        try:
            return self.convert(node, shape, path)
        except ComposeError as error:
            problem = error.problem
            message = f"`{path}`: {problem.message}" if path else problem.message
            error.problem = Problem(problem.name, problem.location, message, problem.help)
            self.report(error)
            return None

    def _record(self, node: Node, shape: Record, path: str) -> dict[str, Any] | None:
        found = {}
        for key, item in v.mapping(node).items():
            inner = f"{path}.{key}" if path else key
            if key not in shape.fields:
                self.unknown(key, item, inner, list(shape.fields))
            elif item.value is not None:
                found[key] = self.attempt(item, shape.fields[key], inner)
        for key in shape.required:
            if key not in found:
                raise node.error(f"`{key}` is missing", f"add `{key}: ...`")
        valid = {key: value for key, value in found.items() if value is not None}
        return valid if all(key in valid for key in shape.required) else None

    def unknown(self, key: str, node: Node, path: str, known: list[str]) -> None:
        """Warn about a key that is not applied. A misspelling is an error, as in Compose."""
        if key.startswith("x-") or node.value is False:
            return
        names = node.value if path == "labels" and isinstance(node.value, dict) else ()
        if names and all(name.lower().startswith("traefik.") for name in names):
            return  # They are read as routes.
        similar = [] if key in _NOT_APPLIED else difflib.get_close_matches(key, known, 1, 0.8)
        if similar:
            self.report(node.error(f"there is no key `{path}`", f"did you mean `{similar[0]}`?"))
        else:
            self.report(not_applied(node, f"`{path}`", _CONSEQUENCES.get(key, "")))


def not_applied(node: Node, what: str, consequence: str = "") -> ComposeError:
    help = consequence or "the stack runs without it"
    message = f"planc does not apply {what}"
    return ComposeError(Problem("compose-not-applied", node.location, message, help, False))
