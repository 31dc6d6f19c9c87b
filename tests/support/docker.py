"""Helpers for tests of container nodes. Without a container engine, those tests are skipped."""

import asyncio
import functools
import os
import sys
import sysconfig
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.docker import engine_probe
from planc_runtime.backends.docker.cluster_environment import DockerWorld
from planc_runtime.backends.docker.node import DockerNode
from planc_runtime.engine.nodes.program_lookup import REQUIRE_SYSTEMS
from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.images import ProjectRun
from planc_runtime.interfaces.node import Launch, NodeInfo, StopPolicy
from support.base_image import import_image

_examined = functools.cache(engine_probe.probe)


def require_engine() -> None:
    """Skip the test if there is no container engine, or fail if skipping is not allowed."""
    found = _examined()
    if not found["carries"]:
        words = f"{found['missing']}; {found['remedy']}"
        (pytest.fail if os.environ.get(REQUIRE_SYSTEMS) == "1" else pytest.skip)(words)


def python_image() -> str:
    """Return an image that has this host's Python, without its packages."""
    python = Path(sys.base_prefix, "bin", "python3")
    paths = [python, sysconfig.get_path("stdlib")]
    files = {"/usr/local/sbin/python3": f'#!/bin/sh\nexec {python} "$@"\n'}
    return import_image("planc-test/python:1", paths=paths, files=files, users={"nobody": 65534})


WITHIN = 60.0


class Stage:
    """A world with shortcuts for nodes that run small programs."""

    def __init__(self, world: DockerWorld) -> None:
        self.world = world
        self.launches: dict[DockerNode, Launch] = {}

    def place(self, name: str) -> DockerNode:
        return self.world.node(self.world.place(name, {"tcp": 7101}))

    async def python(self, name: str, source: str, **launch: Any) -> DockerNode:
        """Start a Python program and wait until it prints `up`."""
        node = self.place(name)
        await self.begin(node, (sys.executable, "-u", "-c", source), **launch)
        await line_in(node.placement.log, "up")
        return node

    async def begin(self, node: DockerNode, argv: tuple[str, ...], **launch: Any) -> None:
        place = node.placement
        info = NodeInfo(place.name, place.address, place.ports, place.data, "c", 1, ())
        policy = StopPolicy(kill_after=launch.pop("kill_after", 5.0))
        await node.start(Launch(info, argv=argv, stop=policy, **launch))

    async def containers(
        self, run: ProjectRun | None = None, **containers: Container
    ) -> list[DockerNode]:
        """Prepare nodes as the engine does, without starting them."""
        nodes = [self.place(name) for name in containers]
        for node, container in zip(nodes, containers.values(), strict=True):
            self.launches[node] = launch_of(node.placement.name, container)
        launches = {node.placement.name: self.launches[node] for node in nodes}
        await self.world.prepare_containers(launches, run or ProjectRun())
        return nodes

    async def output(self, node: DockerNode, **changes: Any) -> list[str]:
        """Run a node to its end, with changes to its container, and return the new log lines."""
        launch, before = self.launches[node], node.log.size()
        assert launch.container is not None
        await node.start(replace(launch, container=replace(launch.container, **changes)))
        await node.wait_exit()
        return node.log.read(before).decode().splitlines()


def launch_of(service: str, container: Container | None, **launch: Any) -> Launch:
    info = NodeInfo(service, "", {}, Path(), "c", 1, ())
    return Launch(info, service=service, container=container, **launch)


def script(text: str) -> tuple[str, ...]:
    return ("sh", "-c", text)


def server_image() -> str:
    """Import an image that starts like the official ones: as root, in a volume that it hands to
    the server's user.
    """
    require_engine()
    entry = (
        '#!/bin/sh\n[ "$(id -u)" = 0 ] || exec "$@"\nchown -R server /data\n'
        'exec setpriv --reuid server --regid server --clear-groups "$@"\n'
    )
    return import_image(
        "planc-test/server:1",
        users={"server": 999},
        files={"/entry.sh": entry, "/data/seed": "from the image\n"},
        changes=[
            'ENTRYPOINT ["/entry.sh"]',
            'CMD ["sh", "-c", "echo $(id -u) $PWD $FLAVOR $(cat seed)"]',
            "WORKDIR /data",
            "VOLUME /data",
            "ENV FLAVOR=plain",
            "EXPOSE 80 53/udp",
        ],
    )


Run = Callable[..., Any]


async def line_in(log: Path, word: str) -> None:
    """Wait for a complete line that contains a word. Some lines are written in parts."""
    async with asyncio.timeout(WITHIN):
        while word not in _whole_lines(log):  # noqa: ASYNC110
            await asyncio.sleep(0.01)


def _whole_lines(log: Path) -> str:
    text = log.read_text() if log.exists() else ""
    return text[: text.rfind("\n") + 1]
