"""Images of the applications and their databases, made without an image registry.

Each is a base of this host's programs with one folder on top: the installed packages of an
application, or an entry point that reads the variables of a database's official image.
"""

import fcntl
import hashlib
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from inspect import getsource
from pathlib import Path

from . import bases
from .manifest import Application, Variant

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "planc-applications"
_ENTRY_POINTS = Path(__file__).absolute().parent / "databases"
_PIP = ("uv", "pip", "install", "--python", bases.PYTHON, "--target=.", "--compile-bytecode")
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


def provide_images(variant: Variant, cache: Path = CACHE) -> None:
    """Build the images of a stack that the engine lacks, or whose recipe has changed."""
    recipes = {**_DATABASES, variant.application.image: _recipe(variant.application)}
    cache.mkdir(parents=True, exist_ok=True)
    for image in variant.images:
        name = image.rpartition("/")[2].replace(":", "-")
        with (cache / f"{name}.lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)  # Concurrent tests share the cache.
            try:
                _provide(image, recipes[image], cache / name)
            except (OSError, RuntimeError) as error:  # The host lacks a program or an engine.
                raise InstallationError(f"not installed: {error}") from error


def _provide(image: str, recipe: Recipe, folder: Path) -> None:
    contents = [each.read_bytes() for each in recipe.files]
    installed = _digest(contents, recipe.commands, sys.version_info)
    digest = _digest(installed, getsource(recipe.base), recipe.instructions)
    inspect = ["docker", "image", "inspect", "-f", f'{{{{index .Config.Labels "{_LABEL}"}}}}']
    if subprocess.run([*inspect, image], capture_output=True, text=True).stdout.strip() == digest:
        return
    stamp = folder / f"installed-{installed}"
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
    packages, then = application.packages, [["sh", "-ec", each] for each in application.then]
    match application.registry:
        case "pypi":
            return Recipe(
                bases.python,
                [application.folder / "constraints.txt"],
                [[*_PIP, "--constraint=constraints.txt", *packages], *then],
                ["ENV PYTHONPATH=/opt/app PATH=/opt/app/bin:$PATH"],
            )
        case "npm":
            install = ["npm", "install", "--no-audit", "--ignore-scripts", "--prefix=.", *packages]
            path = "ENV PATH=/opt/app/node_modules/.bin:$PATH"
            return Recipe(bases.node, [], [install, *then], [path])
        case "debian":
            unpack = ["sh", "-ec", "for each in *.deb; do dpkg -x $each . && rm $each; done"]
            commands = [["apt-get", "download", *packages], unpack, *then]
            return Recipe(bases.php, [], commands, ["RUN cp -a /opt/app/usr /opt/app/var /"])


def _entry_point(name: str, command: str, port: int) -> list[str]:
    return [f'ENTRYPOINT ["/opt/app/{name}"]', f'CMD ["{command}"]', f"EXPOSE {port}"]


_DATABASES = {
    "planc.invalid/postgres:15": Recipe(
        bases.postgres,
        [_ENTRY_POINTS / "postgres"],
        [["cp", "-rL", "/usr/share/zoneinfo", "."]],
        [
            "COPY app/zoneinfo /usr/share/zoneinfo",
            # The official image does this too, because SIGTERM waits for all clients to leave.
            "STOPSIGNAL SIGINT",
            *_entry_point("postgres", "postgres", 5432),
        ],
    ),
    "planc.invalid/mariadb:10.11": Recipe(
        bases.mariadb,
        [_ENTRY_POINTS / "mariadb"],
        instructions=_entry_point("mariadb", "mariadbd", 3306),
    ),
    "planc.invalid/mongo:7": Recipe(
        bases.python,
        [_ENTRY_POINTS / "mongo"],
        [
            ["micromamba", "create", "-y", "-p", "./conda", "-c", "conda-forge", "mongodb=7.0.34"],
            [*_PIP, "pymongo==4.15.3"],
        ],
        ["ENV PATH=/opt/app/conda/bin:$PATH", *_entry_point("mongo", "mongod", 27017)],
    ),
    "planc.invalid/redis:7": Recipe(bases.redis, instructions=["WORKDIR /data", "EXPOSE 6379"]),
}
