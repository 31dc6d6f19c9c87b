"""Installation of a pair's application with one version of its packages."""

import hashlib
import shutil
import subprocess
import sys
import threading
from collections.abc import Sequence
from pathlib import Path

from .manifest import Pair, Registry, Version

_SERVERS = Path(__file__).absolute().parent / "servers"
_SERVER: dict[Registry, str] = {
    "pypi": "server.py",
    "npm": "server.js",
    "go": "server.go",
    "maven": "Server.java",
}
_COPY_JARS = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies"
_LOCKS: dict[tuple[str, Version], threading.Lock] = {}
"""A hunt and the replays of another hunt may need the same installation."""


class InstallationError(Exception):
    pass


def install(pair: Pair, version: Version, cache: Path) -> Path:
    """Return the folder that plans know as `env.LIB`, and rebuild it if its inputs have changed."""
    with _LOCKS.setdefault((pair.name, version), threading.Lock()):
        return _install(pair, version, cache)


def _install(pair: Pair, version: Version, cache: Path) -> Path:
    folder, packages = cache / f"{pair.name}-{version}", pair.packages(version)
    sources = [_SERVERS / _SERVER[pair.registry], *sorted((pair.folder / "app").glob("*.*"))]
    inputs = (packages, [(each.name, each.read_bytes()) for each in sources])
    stamp = folder / f"installed-{hashlib.sha256(repr(inputs).encode()).hexdigest()}"
    if stamp.exists():
        return folder
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for source in sources:
        shutil.copy(source, folder)
    if pair.registry == "maven":
        (folder / "pom.xml").write_text(_pom(packages))
    with (folder / "install.log").open("w") as log:
        for command in _commands(pair.registry, packages):
            if subprocess.call(["nice", "-n", "10", *command], cwd=folder, stdout=log, stderr=log):
                raise InstallationError(f"not installed: see {log.name}")
    stamp.touch()
    return folder


def _commands(registry: Registry, packages: Sequence[str]) -> list[list[str]]:
    match registry:
        case "pypi" if uv := shutil.which("uv", path=Path(sys.executable).parent):
            return [
                [uv, "venv", "--allow-existing", "--python", sys.executable, "."],
                [uv, "pip", "install", "--python", "bin/python", *packages],
            ]
        case "pypi":
            return [
                [sys.executable, "-m", "venv", "--without-pip", "."],
                [sys.executable, "-m", "pip", "--python", "bin/python", "install", *packages],
            ]
        case "npm":
            return [["npm", "install", "--no-audit", "--ignore-scripts", "--prefix=.", *packages]]
        case "go":
            return [
                ["go", "mod", "init", "app"],
                ["go", "get", *packages],
                ["env", "CGO_ENABLED=0", "go", "build", "-mod=mod", "-o", "app", "."],
            ]
        case "maven":
            return [
                ["mvn", "--batch-mode", _COPY_JARS, "-DoutputDirectory=."],
                ["javac", "-proc:none", "-cp", "*", "App.java", "Server.java"],
            ]


def _pom(packages: Sequence[str]) -> str:
    coordinates = "<groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version>".format
    listed = "".join(f"<dependency>{coordinates(*p.split(':'))}</dependency>" for p in packages)
    return (
        f"<project><modelVersion>4.0.0</modelVersion>{coordinates('benchmark', 'app', '1')}"
        f"<dependencies>{listed}</dependencies></project>"
    )
