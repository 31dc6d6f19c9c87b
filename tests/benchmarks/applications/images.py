"""Images of the applications and their databases, made without an image registry.

Each is a base of this host's programs with one folder on top: the installed packages of an
application, or an entry point that reads the variables of a database's official image.
"""

from __future__ import annotations

import fcntl
import hashlib
import os
import runpy
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from .manifest import Application

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "planc-applications"
_HERE = Path(__file__).absolute().parent
_BASES = runpy.run_path(str(_HERE.parents[2] / "plans/compose/base_images.py"))
_import_image: Callable[..., str] = _BASES["import_image"]
_PYTHON = str(Path(sys.executable).resolve())
_LABEL = "applications.digest"


class InstallationError(Exception):
    pass


@dataclass(frozen=True)
class Recipe:
    base: Callable[[], str]
    """Imports the base image, and returns its name."""
    files: Sequence[Path] = ()
    """They are copied into the folder, which is `/opt/app` in the image."""
    commands: Sequence[Sequence[str]] = ()
    """They run in the folder, on this host."""
    instructions: Sequence[str] = ()
    """The last lines of the Dockerfile."""


def provide_images(application: Application, cache: Path = CACHE) -> None:
    """Build the images of a stack that the engine lacks, or whose recipe has changed."""
    recipes = {**_DATABASES, application.image: _recipe(application)}
    cache.mkdir(parents=True, exist_ok=True)
    for image in application.images:
        name = image.rpartition("/")[2].replace(":", "-")
        with (cache / f"{name}.lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)  # Concurrent tests share the cache.
            _provide(image, recipes[image], cache / name)


def _provide(image: str, recipe: Recipe, folder: Path) -> None:
    contents = [each.read_bytes() for each in recipe.files]
    digest = _digest(contents, recipe.commands, recipe.instructions, sys.version_info)
    inspect = ["docker", "image", "inspect", "-f", f'{{{{index .Config.Labels "{_LABEL}"}}}}']
    if subprocess.run([*inspect, image], capture_output=True, text=True).stdout.strip() == digest:
        return
    stamp = folder / f"installed-{_digest(contents, recipe.commands, sys.version_info)}"
    if not stamp.exists():
        shutil.rmtree(folder, ignore_errors=True)
        (folder / "app").mkdir(parents=True)
        for file in recipe.files:
            shutil.copy(file, folder / "app")
        for command in recipe.commands:
            _call(["nice", *command], folder / "app", folder / "install.log")
        stamp.touch()
    lines = [f"FROM {recipe.base()}", "COPY app /opt/app", *recipe.instructions]
    (folder / "Dockerfile").write_text("\n".join([*lines, f"LABEL {_LABEL}={digest}\n"]))
    # BuildKit would ask a registry about the base.
    build = ["env", "DOCKER_BUILDKIT=0", "docker", "build", "--force-rm", "--tag", image, "."]
    _call(build, folder, folder / "install.log")


def _digest(*inputs: object) -> str:
    return hashlib.sha256(repr(inputs).encode()).hexdigest()


def _call(command: Sequence[str], folder: Path, log: Path) -> None:
    path = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
    environment = {**os.environ, "PATH": path}
    with log.open("a") as output:
        if subprocess.call(command, cwd=folder, env=environment, stdout=output, stderr=output):
            raise InstallationError(f"not installed: see {log}")


def _recipe(application: Application) -> Recipe:
    install = ["uv", "pip", "install", "--python", _PYTHON, "--target=.", "--compile-bytecode"]
    return Recipe(
        _python,
        [application.folder / "constraints.txt"],
        [[*install, "--constraint=constraints.txt", *application.packages]],
        ["ENV PYTHONPATH=/opt/app PATH=/opt/app/bin:$PATH"],
    )


def _python() -> str:
    library = Path(sysconfig.get_path("stdlib"))
    bytecode = [each for each in library.rglob("__pycache__") if "site-packages" not in each.parts]
    # Wheels expect these of the system.
    folder = Path("/usr/lib", sysconfig.get_config_var("MULTIARCH"))
    names = ("libgcc_s.so.1", "libstdc++.so.6", "libpthread.so.0", "libdl.so.2", "librt.so.1")
    return _import_image(
        "planc.invalid/python:3",
        [_PYTHON, "curl"],
        paths=[library, *bytecode, *(folder / name for name in names), "/usr/share/zoneinfo"],
        files={"/usr/local/bin/python": f'#!/bin/sh\nexec {_PYTHON} "$@"\n'},
        changes=["ENV PYTHONUNBUFFERED=1"],
    )


def _entry_point(name: str, command: str, port: int) -> list[str]:
    return [f'ENTRYPOINT ["/opt/app/{name}"]', f'CMD ["{command}"]', f"EXPOSE {port}"]


_DATABASES = {
    "planc.invalid/postgres:15": Recipe(
        _BASES["postgres"],
        [_HERE / "databases/postgres"],
        [["cp", "-rL", "/usr/share/zoneinfo", "."]],
        ["COPY app/zoneinfo /usr/share/zoneinfo", *_entry_point("postgres", "postgres", 5432)],
    ),
}
