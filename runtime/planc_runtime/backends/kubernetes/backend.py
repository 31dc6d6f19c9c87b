"""Entry point of the `kubernetes` backend, which runs a scenario from inside the runner pod."""

from collections.abc import Awaitable, Callable

from planc_runtime.backend_support import interruptible_loop
from planc_runtime.interfaces.backend import Settings, Traits, World
from planc_runtime.kubernetes_api.settings import RunSettings
lazy from planc_runtime.backends.kubernetes.api_thread import Connect
lazy from planc_runtime.backends.kubernetes.world import KubernetesWorld
lazy from planc_runtime.kubernetes_api.client import Client


class KubernetesBackend:
    name = "kubernetes"
    traits = Traits(builds=False)

    def __init__(self, run: RunSettings | None = None, connect: Connect | None = None) -> None:
        """The defaults are the settings and the service account of the runner pod."""
        self._run = run
        self._connect = connect

    def execute[T](self, settings: Settings, main: Callable[[World], Awaitable[T]]) -> T:
        """Run `main(world)` and close the world on every exit path, including Ctrl-C."""
        run = self._run or RunSettings.from_environment()

        async def in_cluster() -> Client:
            return Client.in_cluster(run.namespace)

        async def in_world() -> T:
            connect = self._connect or in_cluster
            world = KubernetesWorld(settings, run, await connect(), connect)
            try:
                return await main(world)
            finally:
                await world.close()

        return interruptible_loop.run(in_world)
