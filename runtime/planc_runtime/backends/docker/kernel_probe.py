"""Probe of an engine's kernel, which tries every fault in a short-lived container.

The probe needs only Python's standard library. An engine that does not share this host's files
therefore gets planc's sources in the runner's base image, and nothing is built.
"""

import io
import json
import sys
import tarfile
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

lazy from docker.errors import DockerException, NotFound

import planc_host
import planc_runtime
import planc_vocabulary
from planc_runtime.backends.docker import capabilities, host_image_builder
from planc_runtime.backends.docker.engine_client import EngineClient, explain
from planc_runtime.container_engine import network_privileges, runner_context
from planc_runtime.container_engine.description import Description
from planc_runtime.errors import CannotRun

_START = (
    "import sys; sys.path[:0] = sys.argv[1:];"
    "from planc_runtime.linux.detection.container_probe import main; main()"
)
_SOURCES = "planc-probe"
_TIMEOUT = 180


def missing_capabilities(api: Any, engine: Description) -> dict[str, str]:
    """Return what `docker` lacks on an engine, with the reasons. Raises CannotRun if unknown."""
    try:
        if engine.needs_runner():
            image = _base_image(api, engine)
            found = _run(api, _settings(image, "python3", [f"/{_SOURCES}"], []), _sources())
        else:
            with closing(EngineClient.connect()) as client:
                image = host_image_builder.ensure_image(client)
            path = [str(each) for each in host_image_builder.IMPORT_PATH]
            found = _run(api, _settings(image, sys.executable, path, host_image_builder.mounts()))
    except (DockerException, OSError) as error:
        raise CannotRun(explain(error)) from None
    return capabilities.detect(frozenset(found["capabilities"]), found["missing"], engine.info)[1]


def _base_image(api: Any, engine: Description) -> str:
    name = runner_context.base_image()
    try:
        image = api.inspect_image(name)
    except NotFound:
        print(f"pulling {name} to probe the engine's kernel", file=sys.stderr)
        api.pull(engine.full_name(name))
        image = api.inspect_image(name)
    if image.get("Architecture") != engine.architecture:
        raise CannotRun(f"the engine's {name} is not for {engine.architecture}")
    return name


def _settings(image: str, python: str, path: list[str], mounts: list[Any]) -> dict[str, Any]:
    return {
        "Image": image,
        "User": "0",
        "Entrypoint": [python],
        "Cmd": ["-I", "-S", "-X", "utf8", "-c", _START, *path],
        "NetworkDisabled": True,
        "HostConfig": {
            "NetworkMode": "none",
            "Mounts": mounts,
            # The engine's default driver may be one whose logs cannot be read.
            "LogConfig": {"Type": "json-file"},
            **network_privileges.host_config(),
        },
    }


def _run(api: Any, settings: dict[str, Any], files: bytes = b"") -> Any:
    container = api.create_container_from_config(settings)["Id"]
    try:
        if files:
            api.put_archive(container, "/", files)
        api.start(container)
        api.wait(container, timeout=_TIMEOUT)
        with suppress(ValueError):
            return json.loads(api.logs(container, stderr=False))
        output = api.logs(container, tail=1).decode(errors="replace").strip()
        raise CannotRun(f"the container of the probe exited: {output}")
    finally:
        with suppress(DockerException, OSError):
            api.remove_container(container, v=True, force=True)


def _sources() -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for package in (planc_host, planc_runtime, planc_vocabulary):
            folder = Path(package.__path__[0])
            for path in folder.rglob("*.py"):
                entry = tarfile.TarInfo(f"{_SOURCES}/{path.relative_to(folder.parent).as_posix()}")
                entry.size = len(content := path.read_bytes())
                archive.addfile(entry, io.BytesIO(content))
    return buffer.getvalue()
