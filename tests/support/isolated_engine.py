"""A container engine that shares neither files nor processes with the tests, as on a laptop.

    python tests/support/isolated_engine.py     imports the runner's base images into DOCKER_HOST

The engine has no route out. It gets stand-ins for the images that planc would pull, and the Python
image already has the packages that pip would download.
"""

import os
import re
import subprocess
import sys
import sysconfig
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from importlib.metadata import distribution
from pathlib import Path

if __name__ == "__main__":
    sys.path[0] = str(Path(__file__).parents[1])

from planc.execution.remote.runner_image import on_engine
from planc.execution.remote.runner_image.contents import contents
from support import emulation
from support.base_image import PATH, import_image

_SCRIPT = Path(__file__).with_name("docker_engine")


@dataclass
class Laptop:
    """A host on which the command runs."""

    project: Path
    system: str
    variables: dict[str, str]

    def start(self, *arguments: str) -> subprocess.Popen[str]:
        """Start planc in a process group of its own, as a shell does."""
        variables = {**os.environ, "DOCKER_CONFIG": str(self.project.parent), **self.variables}
        return subprocess.Popen(
            [sys.executable, "-m", "planc", *arguments],
            cwd=self.project,
            env=emulation.environment(self.system, self.project.parent, variables),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            process_group=0,
        )

    def planc(self, *arguments: str, status: int = 0) -> str:
        """Return the output of a command, which must end with that status."""
        with self.start(*arguments) as process:
            try:
                output, _ = process.communicate(timeout=1500)
            finally:
                process.kill()
        assert process.returncode == status, output
        return output


@contextmanager
def isolated_engine(folder: Path) -> Iterator[str]:
    """Start the engine, and yield its address."""
    variables = {**os.environ, "PLANC_ENGINE": str(folder), "PLANC_ENGINE_ISOLATED": "1"}
    try:
        printed = subprocess.check_output([_SCRIPT, "start"], env=variables, text=True)
        address = printed.strip().partition("=")[2]
        subprocess.run(
            [sys.executable, __file__], env={**os.environ, "DOCKER_HOST": address}, check=True
        )
        yield address
    finally:
        subprocess.run([_SCRIPT, "stop"], env=variables, check=True)


def docker(address: str, *arguments: str) -> list[str]:
    """Return the lines that the `docker` program prints."""
    return subprocess.check_output(["docker", "-H", address, *arguments], text=True).splitlines()


def leftovers(address: str) -> list[str]:
    return docker(address, "ps", "--all", "--format={{.Names}} {{.Labels}}") + docker(
        address, "volume", "ls", "--quiet"
    )


def import_python(*, with_packages: bool = True) -> None:
    python, library = Path(sys.executable).resolve(), Path(sysconfig.get_path("stdlib"))
    downloads, _ = contents(set())
    names = [
        "pip",
        *(re.split("[=<>]", e)[0] for e in (*downloads[0], *downloads[1]) if with_packages),
    ]
    tops = {
        Path(str(distribution(name).locate_file(file.parts[0])))
        for name in names
        for file in distribution(name).files or ()
        if file.parts[0] not in ("..", "__pycache__")
    }
    bytecode = [e for depth in ("", "*/") for e in library.glob(f"{depth}__pycache__")]
    # Debian's Python has other names for its folder of packages.
    site = subprocess.check_output(
        [python, "-c", "import site; print(site.getsitepackages()[0])"], text=True
    ).strip()
    import_image(
        on_engine.base_image(),
        [str(python)],
        paths=[library, *(e for e in bytecode if e.parent.name != "test"), *sorted(tops)],
        files={
            "/usr/local/bin/python3": f'#!/bin/sh\nexec {python} "$@"\n',
            f"{site}/downloads.pth": f"{sysconfig.get_path('platlib')}\n",
        },
        changes=[f"ENV PATH={PATH}", "ENV PIP_NO_INDEX=1"],
    )


def import_client() -> None:
    """Debian's `docker` has the engine's version, and uses BuildKit without a plug-in."""
    version = subprocess.check_output(["docker", "version", "-f", "{{.Server.Version}}"], text=True)
    import_image(
        f"docker:{version.partition('.')[0]}-cli",
        files={"/usr/local/bin/docker": Path("/usr/bin/docker")},
    )


if __name__ == "__main__":
    import_python()
    import_client()
