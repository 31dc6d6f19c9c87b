"""The main process of the runner pod, which runs this module with `python3 -m`.

It serves one connection from the `planc` command, which is its lifeline. When that connection
ends or falls silent, it stops the session, undoes the journal and deletes the run's objects,
including its own pod. It prints nothing of a session, because pod logs are not redacted.
"""

import asyncio
import signal
from contextlib import suppress
from pathlib import Path

from planc_runtime.errors import PlancError
from planc_runtime.kubernetes_api import lease
from planc_runtime.kubernetes_api.cleanup import end_run, undo_journal
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.credentials import SERVICE_ACCOUNT
from planc_runtime.kubernetes_api.runner.secret_filter import SecretFilter
from planc_runtime.kubernetes_api.settings import RunSettings
from planc_runtime.remote import protocol
from planc_runtime.remote.session_server import SessionServer

CONNECT_SECONDS = 20.0
"""The time that the command has to connect after this process has started."""


class Supervisor:
    def __init__(self, client: Client, settings: RunSettings, work: Path) -> None:
        self._client = client
        self._settings = settings
        self._work = work
        self._secrets = SecretFilter()
        self._server = SessionServer(work, self._secrets, self._add_own_token, self._undo_journal)
        self._terminated = asyncio.Event()

    async def run(self) -> None:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, self._terminated.set)
        renewal = asyncio.create_task(lease.keep(self._client, self._settings.lease_uid))
        others = [
            asyncio.create_task(self._serve()),
            asyncio.create_task(self._secrets.follow(self._client)),
            asyncio.create_task(self._await_termination()),
        ]
        done, _ = await asyncio.wait([renewal, *others], return_when=asyncio.FIRST_COMPLETED)
        for task in others:
            task.cancel()
        try:
            await self._server.stop(filter(None, (task.exception() for task in done)))
        finally:
            problems = await end_run(self._client, self._settings)
            renewal.cancel()
        await self._server.send(protocol.encode("closed", problems=problems))

    async def _await_termination(self) -> None:
        await self._terminated.wait()
        raise PlancError(
            "the runner pod was deleted or evicted during the run",
            help="keep its node from being drained or scaled down, and run again",
        )

    async def _serve(self) -> None:
        connections: asyncio.Queue[tuple[asyncio.StreamReader, asyncio.StreamWriter]]
        connections = asyncio.Queue()
        server = await asyncio.start_unix_server(
            lambda *streams: connections.put_nowait(streams),
            self._work / protocol.SOCKET.name,
            limit=2**26,
        )
        with suppress(TimeoutError):
            async with asyncio.timeout(CONNECT_SECONDS):
                streams = await connections.get()
            server.close()
            await self._secrets.synced.wait()
            await self._server.serve(*streams)

    def _add_own_token(self) -> None:
        with suppress(OSError):
            self._secrets.add([(SERVICE_ACCOUNT / "token").read_text(encoding="ascii")])

    async def _undo_journal(self) -> None:
        """A session that was killed must not leave its changes to the next one."""
        await undo_journal(self._client, self._settings.run_id)


async def main() -> None:
    settings = RunSettings.from_environment()
    async with Client.in_cluster(settings.namespace) as client:
        await Supervisor(client, settings, Path(protocol.WORK)).run()
        # The run has just deleted this pod. If kubelet's SIGTERM arrived after the event loop had
        # restored the default action, the pod would end with the status `Error`.
        asyncio.get_running_loop().remove_signal_handler(signal.SIGTERM)
        signal.signal(signal.SIGTERM, signal.SIG_IGN)


if __name__ == "__main__":
    asyncio.run(main())
