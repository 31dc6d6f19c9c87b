"""The two ways to run a build: BuildKit through the `docker` program, or the classic builder
through the SDK.
"""

import functools
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any

lazy from docker.errors import DockerException

from planc_runtime.backends.docker.engine_client import EngineClient, explain
from planc_runtime.backends.docker.images.job import Job
from planc_runtime.container_engine.connection import stream_error
from planc_runtime.container_engine.description import PODMAN
from planc_runtime.interfaces.container import Build

_FIRST_CLIENT_WITHOUT_BUILDKIT = 23
"""From this major version on, the `docker` program needs the plug-in buildx for BuildKit."""
_COLORS = re.compile(r"\x1b\[[0-9;]*m")
NEEDS_BUILDKIT = "requires BuildKit"


class BuildFailed(Exception):
    """The builder rejected the build. The cause is in the message or at the end of the output."""


@dataclass(frozen=True, slots=True)
class BuildRequest:
    build: Build
    archive: IO[bytes] | None
    """The context, or None if `build.context` is a URL."""
    dockerfile: str | None
    platform: str | None
    tag: str


def run_build(engine: EngineClient, request: BuildRequest, job: Job) -> Iterator[str]:
    """Build and tag an image, and yield the lines of the builder's output. Raises BuildFailed."""
    # Podman has no BuildKit, and its own builder knows the same instructions.
    if engine.description.product != PODMAN and (
        program := buildkit_program(os.environ.get("PATH", os.defpath))
    ):
        return _with_buildkit(program, engine, request, job)
    return _with_sdk(engine, request)


@functools.cache
def buildkit_program(path: str) -> str | None:
    """Return the first `docker` program on a search path that can use BuildKit."""
    found = filter(None, (shutil.which("docker", path=each) for each in path.split(os.pathsep)))
    for program in dict.fromkeys(found):
        version = re.match(r"Docker version (\d+)", _output_of(program, "--version"))
        is_old = version is not None and int(version[1]) < _FIRST_CLIENT_WITHOUT_BUILDKIT
        if is_old or (version and _output_of(program, "buildx", "version")):
            return program
    return None


def _output_of(*command: str) -> str:
    try:
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout
    except OSError, subprocess.SubprocessError:
        return ""


def _network(engine: EngineClient, build: Build) -> str:
    """Return the network of RUN steps. An engine without a bridge has only its own network."""
    if build.network is not None:
        return build.network
    has_bridge = any(network["Name"] == "bridge" for network in engine.client.api.networks())
    return "default" if has_bridge else "host"


def _with_buildkit(
    program: str, engine: EngineClient, request: BuildRequest, job: Job
) -> Iterator[str]:
    build = request.build
    # The default builder is the engine's own, which sees its images and stores the result there.
    environment = {name: value for name, value in os.environ.items() if name != "DOCKER_CONTEXT"}
    environment |= {
        "DOCKER_BUILDKIT": "1",
        "DOCKER_HOST": f"unix://{engine.socket}",
        "BUILDX_BUILDER": "default",
    }
    secrets = (
        f"id={name},env={source[4:]}" if source.startswith("env:") else f"id={name},src={source}"
        for name, source in build.secrets.items()
    )
    options = {"file": request.dockerfile, "target": build.target, "platform": request.platform}
    command = [
        *(program, "build", "--progress=plain", f"--tag={request.tag}"),
        f"--network={_network(engine, build)}",
        *(f"--{name}={value}" for name, value in options.items() if value),
        *(f"--build-arg={name}={value}" for name, value in build.args.items()),
        *(f"--label={name}={value}" for name, value in build.labels.items()),
        *(f"--add-host={name}:{address}" for name, address in build.extra_hosts),
        *(f"--build-context={name}={path}" for name, path in build.additional_contexts.items()),
        *(f"--secret={secret}" for secret in secrets),
        *["--no-cache"] * build.no_cache,
        *["--pull"] * build.pull,
        *("--", "-" if request.archive else build.context),
    ]
    # In an empty directory, the name of the Dockerfile can only mean the one in the archive.
    with (
        tempfile.TemporaryDirectory() as empty,
        subprocess.Popen(
            command,
            cwd=Path(empty),
            env=environment,
            stdin=request.archive or subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
        ) as process,
    ):
        job.on_cancel = process.terminate
        assert process.stdout is not None
        yield from (_COLORS.sub("", line).rstrip() for line in process.stdout)
    if process.returncode:
        raise BuildFailed


def _with_sdk(engine: EngineClient, request: BuildRequest) -> Iterator[str]:
    build = request.build
    if build.secrets or build.additional_contexts:
        raise BuildFailed(f"a build with secrets or additional contexts {NEEDS_BUILDKIT}")
    source: dict[str, Any] = {"path": build.context}
    if request.archive is not None:
        source = {"fileobj": request.archive, "custom_context": True}
    try:
        for message in engine.client.api.build(
            **source,
            tag=request.tag,
            dockerfile=request.dockerfile,
            buildargs=dict(build.args),
            target=build.target,
            platform=request.platform,
            network_mode=_network(engine, build),
            labels=dict(build.labels),
            extra_hosts=dict(build.extra_hosts),
            nocache=build.no_cache,
            pull=build.pull,
            rm=True,
            forcerm=True,
            decode=True,
        ):
            if problem := stream_error(message):
                raise BuildFailed(problem)
            yield from _COLORS.sub("", message.get("stream", "")).splitlines()
    except (DockerException, OSError) as error:
        raise BuildFailed(explain(error)) from None
