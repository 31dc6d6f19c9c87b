"""Entry point of the `external` backend."""

from collections.abc import Awaitable, Callable

from planc_runtime.backends.external.allowed_hosts import AllowedHosts
from planc_runtime.backends.external.connection_guard import process_guard
from planc_runtime.backends.external.world import ExternalWorld
from planc_runtime.interfaces.backend import Settings, Traits, World


class ExternalBackend:
    name = "external"
    traits = Traits(builds=False)

    def execute[T](self, settings: Settings, main: Callable[[World], Awaitable[T]]) -> T:
        """Run `main(world)` in a thread that can reach only the allowed hosts."""
        hosts = AllowedHosts(settings.allow_hosts)

        async def in_world() -> T:
            world = ExternalWorld(settings, hosts)
            try:
                return await main(world)
            finally:
                await world.close()

        return process_guard().run(hosts, in_world)
