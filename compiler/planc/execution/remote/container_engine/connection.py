"""The connection to a runner container, from its creation to its removal.

The API does not tell where the engine's socket is on its own host, so the usual paths are tried
until the runner finds itself through one.
"""

import asyncio
import uuid
from contextlib import suppress
from typing import Any

lazy from docker.errors import APIError, DockerException

from planc.execution.remote.connection import CLOSE_SECONDS, READY_SECONDS, Connection
from planc.execution.remote.container_engine.attachment import Attachment
from planc.execution.remote.container_engine.privileges import Privileges
from planc.execution.remote.runner_image.contents import PYTHON
from planc.execution.remote.upload import Upload
from planc_runtime.container_engine import leftovers
from planc_runtime.container_engine.connection import explain
from planc_runtime.container_engine.description import RUNNER_VARIABLE, Description
from planc_runtime.container_engine.runner_context import RUNNER_LABEL
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.remote import protocol

_MAIN = "planc_runtime.container_engine.runner_main"


class ContainerConnection(Connection):
    subject = "the runner container"

    def __init__(
        self, api: Any, engine: Description, image: str, privileges: Privileges, upload: Upload
    ) -> None:
        super().__init__(upload, one_session=False)
        self._api = api
        self._engine = engine
        self._image = image
        self._privileges = privileges
        self._name = ""
        self._starting: asyncio.Future[None] | None = None
        self._attachment: Attachment | None = None

    async def open(self) -> None:
        refusals = []
        for socket in self._engine.own_sockets() if self._privileges.needs_socket else [""]:
            self._name = f"planc-runner-{uuid.uuid4().hex[:12]}"
            loop = asyncio.get_running_loop()
            # A request cannot be cancelled, so the clean-up after Ctrl-C waits for it.
            self._starting = loop.run_in_executor(None, self._start, socket, loop)
            try:
                await asyncio.shield(self._starting)
                assert self._attachment is not None
                if not (await self.greet(self._attachment)).fields.get("wrong_socket"):
                    await asyncio.to_thread(leftovers.remove_abandoned, self._api, self._name)
                    return
                refusals.append(f"{socket} does not lead to this engine")
            except TimeoutError:
                raise CannotRun(
                    f"the runner container did not respond within {READY_SECONDS} s",
                    help="check that the engine has free memory and CPU time",
                ) from None
            except (DockerException, OSError) as error:
                refusals.append(explain(error))
            await self.close()
            self.is_ready = False
        elsewhere = f", and set {RUNNER_VARIABLE} to the socket's path on the engine's own host"
        raise CannotRun(
            f"the container engine cannot start the runner: {'; '.join(dict.fromkeys(refusals))}",
            help=f"allow it {self._privileges}" + elsewhere * self._privileges.needs_socket,
        )

    def _start(self, socket: str, loop: asyncio.AbstractEventLoop) -> None:
        settings = {
            "Image": self._image,
            "Cmd": [PYTHON, "-m", _MAIN, self._name, socket],
            "Labels": {RUNNER_LABEL: self._name},
            "WorkingDir": "/",
            # A name of its own would make each run a new host for baselines and trends.
            "Hostname": "planc-runner",
            "OpenStdin": True,
            "StdinOnce": True,
            "AttachStdin": True,
            "Volumes": {str(protocol.WORK): {}},
            "HostConfig": {
                # This removes the volume too, even if the command is gone.
                "AutoRemove": True,
                "LogConfig": {"Type": "none"},
                "ShmSize": 2**30,
                **self._privileges.host_config(self._engine, socket),
            },
        }
        self._attachment = None
        self._api.create_container_from_config(settings, self._name)
        self._attachment = Attachment(self._api, self._name, loop)
        self._api.start(self._name)

    async def why_lost(self) -> PlancError:
        output = self._attachment.stderr.decode(errors="replace") if self._attachment else ""
        last = output.strip().rpartition("\n")[2]
        return CannotRun(
            "the connection to the runner container was lost" + (f": {last}" if last else ""),
            help="it cleans up by itself; check the engine and its memory, and run again",
        )

    async def close(self) -> list[str]:
        if self._starting is None:
            return []
        await asyncio.wait([self._starting])
        self._starting = None
        await self.disconnect()
        if self._attachment is not None:
            await self._attachment.close()
        if self.is_silent:
            return []  # Requests would only time out, and the runner has noticed the silence too.
        return await asyncio.to_thread(self._remove)

    def _remove(self) -> list[str]:
        """Remove the runner, and what it could not remove because it was killed."""
        with suppress(DockerException, OSError):
            if self.is_ready and self.problems is None:
                # It may still be stopping its sessions, which would create further containers.
                with suppress(DockerException, OSError):
                    self._api.wait(self._name, timeout=CLOSE_SECONDS / 2)
            with suppress(APIError):
                self._api.remove_container(self._name, v=True, force=True)
            self._api.wait(self._name, timeout=CLOSE_SECONDS, condition="removed")
        if self.problems == [] or not self.is_ready:
            return []
        return leftovers.remove_leftovers(self._api, self._name)
