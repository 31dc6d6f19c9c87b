"""Entry point of the `docker` backend, which runs test scenarios with each node in a container."""

from collections.abc import Awaitable, Callable
from pathlib import Path

from planc_runtime.backend_support import interruptible_loop
from planc_runtime.backends.docker import config
from planc_runtime.backends.docker.cluster_environment import DockerWorld
from planc_runtime.interfaces.backend import Settings, Traits, World


class DockerBackend:
    name = "docker"
    traits = Traits(local_programs=True, side_by_side=True)

    def __init__(self, chosen: config.DockerConfig | None = None) -> None:
        self._options = chosen

    def execute[T](self, settings: Settings, main: Callable[[World], Awaitable[T]]) -> T:
        """Run `main(world)` and close the world on every exit path, including Ctrl-C."""
        chosen = self._options or config.read(Path.cwd())
        return interruptible_loop.run(lambda: _in_world(settings, chosen, main))


async def _in_world[T](
    settings: Settings, chosen: config.DockerConfig, main: Callable[[World], Awaitable[T]]
) -> T:
    world = await DockerWorld.open(settings, chosen)
    try:
        return await main(world)
    finally:
        await world.close()
