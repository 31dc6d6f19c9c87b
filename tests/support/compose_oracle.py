"""Comparison of planc's Compose reader with `docker-compose config`, which needs no engine."""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest

from planc_formats.compose.loader import Selection, load_stack
from planc_formats.compose.settings import RESOURCES, SERVICE, ListOf, MapOf, Record
from planc_runtime.engine.nodes.program_lookup import REQUIRE_SYSTEMS
from planc_vocabulary.compose_files import HOST_ACCESSES

_SECONDS = {"h": 3600, "m": 60, "s": 1, "ms": 1e-3, "µs": 1e-6, "ns": 1e-9}
_DURATIONS = ("interval", "timeout", "start_period", "start_interval", "stop_grace_period")
_NUMBERS = ("shm_size", "mem_limit", "memory", "size", "uid", "gid")
_UNORDERED = ("extra_hosts",)
REJECTED = "rejected"


def require_compose() -> str:
    """Return the program, from PLANC_DOCKER_COMPOSE or from PATH. Skip the test without it."""
    found = os.environ.get("PLANC_DOCKER_COMPOSE") or shutil.which("docker-compose")
    if found is None:
        is_required = os.environ.get(REQUIRE_SYSTEMS) == "1" and shutil.which("micromamba")
        (pytest.fail if is_required else pytest.skip)("docker-compose is not installed")
    return found


def write_files(folder: Path, files: Mapping[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(text.encode())


def both_readings(
    folder: Path,
    variables: Mapping[str, str] | None = None,
    files: Sequence[str] = (),
    profiles: Sequence[str] = (),
) -> tuple[Any, Any, str]:
    """Return planc's reading, Compose's reading, and the errors of both."""
    environment = {"HOME": str(folder / "home"), **(variables or {})}
    options = [word for name in files for word in ("--file", name)]
    options += [word for name in profiles for word in ("--profile", name)]
    done = subprocess.run(
        [require_compose(), *options, "config", "--format", "json"],
        cwd=folder, env=environment, capture_output=True, text=True, timeout=120,
    )  # fmt: skip
    stack = load_stack(
        str(folder),
        files or ["compose.yaml"],
        Selection(profiles),
        environment=environment,
        allowed=HOST_ACCESSES,
    )
    errors = f"planc: {stack.errors}\ncompose: {done.stderr}"
    ours: Any = REJECTED
    theirs: Any = REJECTED
    if done.returncode == 0:
        # Compose prints a file that it can read again, so it doubles each `$`.
        theirs = _comparable(json.loads(done.stdout.replace("$$", "$")))
    if not stack.errors:
        services = {name: each.settings for name, each in stack.services.items()}
        ours = _comparable({"name": stack.name, "services": services, **stack.resources})
    if REJECTED not in (ours, theirs):
        # Compose omits the resources that no service uses.
        for section in RESOURCES:
            ours[section] = {k: v for k, v in ours[section].items() if k in theirs[section]}
        ours["networks"].pop("default", None)
        theirs["networks"].pop("default", None)
    return ours, theirs, errors


def _comparable(project: dict[str, Any]) -> dict[str, Any]:
    found = {"name": project["name"], "services": {}}
    for name, settings in project["services"].items():
        found["services"][name] = _with_defaults(_applied(settings, SERVICE), project["services"])
    for section, shape in RESOURCES.items():
        found[section] = {}
        for name, settings in project.get(section, {}).items():
            resource = _applied(settings, shape) or {}
            default = name if resource.get("external") else f"{project['name']}_{name}"
            resource.setdefault("name", default)
            if "environment" in resource:
                resource.pop("content", None)
            found[section][name] = resource
    return found


def _applied(value: Any, shape: Any, key: str = "") -> Any:
    """Keep the keys that planc applies, and write numbers in one way."""
    if value is None:
        return None
    if isinstance(shape, Record):
        if not isinstance(value, dict):
            value = {"soft": value, "hard": value}
        kept = {k: _applied(v, shape.fields[k], k) for k, v in value.items() if k in shape.fields}
        # An empty command is a setting. Other empty values are the defaults.
        return {
            k: v
            for k, v in kept.items()
            if v or (v is not None and k in ("command", "entrypoint", "replicas", "scale", "init"))
        }
    if isinstance(shape, MapOf):
        entries = {k: _applied(v, shape.item) for k, v in value.items()}
        is_text = not isinstance(shape.item, Record)
        return {
            k: v if is_text else v or {} for k, v in entries.items() if not is_text or v is not None
        }
    if isinstance(shape, ListOf):
        items = [_applied(each, shape.item) for each in value]
        return sorted(items) if key in _UNORDERED else items
    if key in _DURATIONS and isinstance(value, str):
        parts = re.findall(r"([\d.]+)([a-zµ]+)", value)
        return round(sum(float(n) * _SECONDS[unit] for n, unit in parts), 6)
    if key in _DURATIONS:
        return round(value, 6)
    if key == "mode" and re.fullmatch(r"\d+", str(value)):
        return int(value, 8) if isinstance(value, str) else value
    if key == "cpus":
        return round(float(value), 4)
    return int(value) if key in _NUMBERS else bool(value) if key == "devices" else value


def _with_defaults(service: dict[str, Any], others: Mapping[str, Any]) -> dict[str, Any]:
    service.pop("env_file", None)
    if not service.get("network_mode"):
        service.setdefault("networks", {"default": {}})
    if "build" in service and "dockerfile_inline" not in service["build"]:
        service["build"].setdefault("dockerfile", "Dockerfile")
    for port in service.get("ports", ()):
        port.setdefault("protocol", "tcp")
        port.setdefault("mode", "ingress")
    for secret in service.get("secrets", ()):
        secret.setdefault("target", f"/run/secrets/{secret['source']}")
    for mount in service.get("volumes", ()):
        mount.pop("bind", None)
    dependencies = service.pop("depends_on", {})
    service["depends_on"] = {k: v["condition"] for k, v in dependencies.items() if k in others}
    if "scale" in service:
        service.setdefault("deploy", {}).setdefault("replicas", service["scale"])
    return service
