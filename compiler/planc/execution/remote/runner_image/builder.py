"""Writer of the image as an archive in the format of `docker save`."""

import hashlib
import io
import json
import os
import platform
import re
import sys
import tarfile
from collections.abc import Sequence
from pathlib import Path

from planc.errors import UsageError
from planc.execution.remote.runner_image import packages, system
from planc.execution.remote.runner_image.layer import Layer, cache_folder, prune

_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
_NAME = re.compile(r"([\w.-]+(:\d+)?/)?[a-z0-9][a-z0-9._/-]*:\w[\w.-]{0,127}", re.ASCII)


def build_image(
    name: str,
    output: Path,
    *,
    requirements: Sequence[str] = (),
    programs: Sequence[str] = (),
    client_extras: bool = True,
) -> list[str]:
    """Write the archive, and return the names of the packages in it. Raises UsageError."""
    if not _NAME.fullmatch(name):
        raise UsageError(
            f"`{name}` is not an image name with a tag", "write it as registry.example/planc:1"
        )
    if sys.platform != "linux":
        raise UsageError(
            "the image is made of this host's programs, so building it needs Linux",
            "run this command in a Linux container, or use the Dockerfile in the manual",
        )
    if output.is_dir() or not output.parent.is_dir():
        raise UsageError(
            f"cannot write the archive to {output}", "name a file in an existing folder"
        )
    if os.path.lexists(output) and not _is_runner_image(output):
        raise UsageError(
            f"the archive would replace `{output}`, but it is not planc's",
            "move or delete that file, or write the archive elsewhere: --output FILE",
        )
    # planc has a layer of its own, so that a change to it leaves the large layers cached.
    dependencies, own = Layer(), Layer()
    included = packages.resolve(["aiohttp", *requirements], client_extras=client_extras)
    for package in included:
        packages.add_package(dependencies, system.SITE, package)
    packages.add_planc(own, system.SITE)
    cache = cache_folder()
    layers = (system.system_layer(programs, dependencies), dependencies, own)
    partial = output.with_name(f".{output.name}.{os.getpid()}")
    try:
        _write(partial, name, [layer.archive(cache) for layer in layers])
        partial.replace(output)
    finally:
        partial.unlink(missing_ok=True)
    prune(cache)
    return [package.name for package in included]


def _is_runner_image(archive: Path) -> bool:
    """The archive begins with the image's configuration, which has planc's variables."""
    if not archive.is_file():
        return False
    with archive.open("rb") as file:
        return f"SSL_CERT_FILE={system.ENVIRONMENT}/".encode() in file.read(4 * tarfile.BLOCKSIZE)


def _write(output: Path, name: str, layers: Sequence[Path]) -> None:
    digests = [layer.stem.partition("-")[2] for layer in layers]
    variables = [
        f"PATH={system.PATH}",
        "HOME=/tmp",
        "PYTHONUTF8=1",
        f"SSL_CERT_FILE={system.SITE}/certifi/cacert.pem",
    ]
    config = {
        "architecture": _ARCHITECTURES.get(platform.machine(), platform.machine()),
        "os": "linux",
        "config": {"Env": variables, "User": f"{system.USER}:{system.USER}", "Cmd": ["python3"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}" for digest in digests]},
    }
    encoded = json.dumps(config).encode()
    config_name = f"{hashlib.sha256(encoded).hexdigest()}.json"
    names = [f"{digest}.tar" for digest in digests]
    manifest = json.dumps([{"Config": config_name, "RepoTags": [name], "Layers": names}]).encode()
    with tarfile.open(output, "w", format=tarfile.USTAR_FORMAT) as archive:
        archive.copybufsize = 2**20  # type: ignore[attr-defined]
        for file_name, data in ((config_name, encoded), ("manifest.json", manifest)):
            entry = tarfile.TarInfo(file_name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
        for file_name, layer in zip(names, layers, strict=True):
            entry = tarfile.TarInfo(file_name)
            entry.size = layer.stat().st_size
            with layer.open("rb") as content:
                archive.addfile(entry, content)
