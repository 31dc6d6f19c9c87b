"""Builder of the runner's image on a container engine, for that engine's processor.

The tag is a digest of the base images, the Dockerfile and the copied files.
"""

import hashlib
import io
import json
import re
import sys
import tarfile
import tempfile
import time
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

lazy from docker.errors import APIError, DockerException, NotFound

from planc.errors import UsageError
from planc.execution.remote.runner_image.contents import PYTHON, contents
from planc.execution.remote.runner_image.layer import cache_folder, prune
from planc.execution.remote.runner_image.system import ENVIRONMENT
from planc_runtime.container_engine.connection import explain, stream_error
from planc_runtime.container_engine.description import PODMAN, Description
from planc_runtime.container_engine.runner_context import BASE_VARIABLE
from planc_runtime.container_engine.runner_context import base_image as base_image

REPOSITORY = "planc-runner"
_VERSION = f"{sys.version_info.major}.{sys.version_info.minor}"
_PIP = f"{PYTHON} -m pip install --no-cache-dir --disable-pip-version-check --only-binary=:all:"
_PLUGINS = "/usr/local/lib/docker/cli-plugins"
_WARNING = "planc-warning: "
_COMPILE = (
    "import compileall, re, sysconfig; compileall.compile_dir(sysconfig.get_path('stdlib'), "
    "quiet=2, rx=re.compile('/(site-packages|tests?|idlelib|lib2to3)/'))"
)
"""The official images have no bytecode, so every new container would compile its imports."""
_IMAGES_KEPT = 4
_SHOWN_LINES = 8


def client_image(engine: Description) -> str | None:
    """Return the image with the engine's own `docker` program, which BuildKit needs."""
    major = engine.version.partition(".")[0]
    return f"docker:{major}-cli" if engine.product != PODMAN and major.isdecimal() else None


class RunnerImage:
    def __init__(self, api: Any, engine: Description, log: Callable[[str], None]) -> None:
        self._api = api
        self._engine = engine
        self._log = log

    def provide(self, names: set[str]) -> str:
        """Return the name of the image, and build it if it is missing. Raises UsageError.

        `names` are the modules and programs that the project may use.
        """
        downloads, layers = contents(names)
        base, client = self._base(), client_image(self._engine)
        wanted = client if client and self._find(client) else None
        if not self._find(_tag(_dockerfile(base, wanted, downloads), layers)) and wanted != client:
            wanted = self._pull_client(str(client))
        dockerfile = _dockerfile(base, wanted, downloads)
        if not self._find(name := _tag(dockerfile, layers)):
            self._build(name, dockerfile, layers)
            self._remove_old_images(name)
            prune(cache_folder())
        return name

    def _find(self, name: str) -> Any:
        with suppress(NotFound):
            return self._api.inspect_image(name)

    def _pull(self, name: str) -> None:
        self._log(f"pulling {name} for the runner")
        for message in self._api.pull(self._engine.full_name(name), stream=True, decode=True):
            if problem := stream_error(message):
                raise DockerException(problem)

    def _base(self) -> str:
        """Return the id of the base image."""
        name = base_image()
        try:
            if not self._find(name):
                self._pull(name)
            image = self._api.inspect_image(name)
        except DockerException as error:
            raise UsageError(
                f"cannot pull {name}, the base of the runner's image: {explain(error)}",
                f"load it into the engine, or set {BASE_VARIABLE} to an image with "
                f"Python {_VERSION} and pip",
            ) from None
        if image["Architecture"] != self._engine.architecture:
            raise UsageError(
                f"the engine's {name} is for {image['Architecture']}, and faults do not work in "
                "an emulated processor",
                f"docker pull --platform linux/{self._engine.architecture} {name}",
            )
        return f"{name}\n# {image['Id']}"

    def _pull_client(self, name: str) -> str | None:
        try:
            self._pull(name)
        except DockerException as error:
            self._log(f"warning: builds lack BuildKit until {name} is pulled: {explain(error)}")
            return None
        return name

    def _build(self, name: str, dockerfile: str, layers: Sequence[Path]) -> None:
        self._log("building the runner's image, once for this installation of planc")
        began, last = time.monotonic(), deque[str](maxlen=_SHOWN_LINES)
        has_bridge = any(each["Name"] in ("bridge", "podman") for each in self._api.networks())
        with tempfile.TemporaryFile() as context:
            with tarfile.open(fileobj=context, mode="w") as archive:
                entry = tarfile.TarInfo("Dockerfile")
                entry.size = len(dockerfile.encode())
                archive.addfile(entry, io.BytesIO(dockerfile.encode()))
                for number, layer in enumerate(layers):
                    entry = tarfile.TarInfo(f"{number}.tar")
                    entry.size = layer.stat().st_size
                    with layer.open("rb") as content:
                        archive.addfile(entry, content)
            context.seek(0)
            for message in self._api.build(
                fileobj=context,
                custom_context=True,
                tag=name,
                network_mode=None if has_bridge else "host",
                rm=True,
                forcerm=True,
                decode=True,
            ):
                text = re.sub(r"\x1b\[[0-9;]*m", "", message.get("stream", ""))
                for line in filter(str.strip, text.splitlines()):
                    last.append(line)
                    if line.startswith(_WARNING):
                        self._log(f"warning: {line.removeprefix(_WARNING)}")
                if stream_error(message):
                    raise UsageError(
                        "cannot build the runner's image:" + "".join(f"\n    {e}" for e in last),
                        f"the engine must reach a package index; set {BASE_VARIABLE} to an image "
                        f"with Python {_VERSION} whose pip is set up for your network",
                    )
        self._log(f"built {name} ({time.monotonic() - began:.1f} s)")

    def _remove_old_images(self, new: str) -> None:
        images = sorted(self._api.images(REPOSITORY), key=lambda each: -each["Created"])
        for tag in (tag for each in images[_IMAGES_KEPT:] for tag in each["RepoTags"] or ()):
            if f"{REPOSITORY}:" in tag and not tag.endswith(new):
                with suppress(APIError):  # A runner is using it.
                    self._api.remove_image(tag)


def _dockerfile(base: str, client: str | None, downloads: tuple[list[str], list[str]]) -> str:
    required, optional = downloads
    check = f"import sys; sys.version.startswith('{_VERSION}.') or sys.exit(sys.version)"
    environment = ["python3", "-m", "venv", "--system-site-packages", "--without-pip", ENVIRONMENT]
    each_optional = (
        f'for each; do {_PIP} --no-deps "$each" || echo "{_WARNING}the runner lacks $each"; done'
    )
    steps: Iterable[str] = [
        *([f"FROM {client} AS client"] if client else []),
        f"FROM {base}",
        "USER root",
        "ENTRYPOINT []",
        f"RUN {json.dumps(['python3', '-c', f'{check}; {_COMPILE}'])}",
        f"RUN {json.dumps(environment)}",
        f"RUN {json.dumps([*_PIP.split(), '--no-deps', *required])}",
        *[f"RUN {json.dumps(['sh', '-c', each_optional, 'sh', *optional])}"] * bool(optional),
        *(_client_steps() if client else ()),
        "ADD 0.tar /",
        "ADD 1.tar /",
        f"ENV PATH={ENVIRONMENT}/bin:$PATH PYTHONUTF8=1",
    ]
    return "".join(f"{each}\n" for each in steps)


def _client_steps() -> list[str]:
    # The place of the plug-in has changed between versions, and a pattern may match nothing.
    pattern = "libexec/docker/cli-plugins/docker-build[x]"
    return [
        f"COPY --from=client /usr/local/bin/docker /usr/{pattern} /usr/local/{pattern} {_PLUGINS}/",
        f"RUN ln -sf {_PLUGINS}/docker {ENVIRONMENT}/bin/docker",
    ]


def _tag(dockerfile: str, layers: Sequence[Path]) -> str:
    contents = [layer.stem.partition("-")[2] for layer in layers]
    return f"{REPOSITORY}:{hashlib.sha256(repr((dockerfile, contents)).encode()).hexdigest()[:16]}"
