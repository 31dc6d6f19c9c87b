"""Entry point of the `local` backend, which runs test scenarios with each node as a local
process.
"""

from collections.abc import Awaitable, Callable

from planc_runtime.backend_support import interruptible_loop
from planc_runtime.backends.local.cluster_environment import LocalWorld
from planc_runtime.interfaces.backend import Settings, Traits, World
from planc_runtime.linux.detection import network_mode


class LocalBackend:
    name = "local"
    traits = Traits(
        local_programs=True, compose=False, side_by_side=True, guards_workers=True, sandboxes=True
    )

    def probe_host(self) -> None:
        """Find the network mode, which later forks then know. Raises CannotRun."""
        network_mode.select()

    def execute[T](self, settings: Settings, main: Callable[[World], Awaitable[T]]) -> T:
        """Run `main(world)` and close the world on every exit path, including Ctrl-C."""
        return interruptible_loop.run(lambda: _in_world(settings, main))


async def _in_world[T](settings: Settings, main: Callable[[World], Awaitable[T]]) -> T:
    world = await LocalWorld.open(settings)
    try:
        return await main(world)
    finally:
        await world.close()
