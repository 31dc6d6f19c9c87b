"""Builder of the static programs that planc runs in containers."""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path

from planc_runtime.backends.docker import host_image_builder
from planc_runtime.backends.docker.container import ContainerSpec
from planc_runtime.backends.docker.static_program import StaticProgram

FOLDER = "/.planc"
"""The mount point of the directory with the programs."""


def idle(spec: ContainerSpec, names: Path) -> ContainerSpec:
    """Return the settings of a container like `spec`, whose program waits until it is killed."""
    program = StaticProgram()
    program.call("ppoll")
    argv = (install(names, "idle", program.finish("", 0)),)
    labels = {**spec.labels, "planc.node": f"command of {spec.name}"}
    return replace(with_programs(spec, names), argv=argv, labels=labels)


def with_programs(spec: ContainerSpec, names: Path) -> ContainerSpec:
    return replace(spec, mounts=(*spec.mounts, host_image_builder.bind_mount(names, target=FOLDER)))


def install(names: Path, name: str, content: bytes) -> str:
    """Write a program that any user can execute, and return its path in a container."""
    file, new = names / f"{name}.program", names / f"{name}.new"
    if not file.exists() or file.read_bytes() != content:
        new.write_bytes(content)
        new.chmod(0o755)
        os.chmod(names, 0o755)
        new.replace(file)
    return f"{FOLDER}/{file.name}"
