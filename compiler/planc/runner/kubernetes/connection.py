"""The command's end of the connection to the runner pod. It lives in one event loop."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress
from importlib.metadata import version

from planc.errors import UsageError
from planc.runner.kubernetes import manifests
from planc.runner.kubernetes.plan_usage import PlanUsage
from planc.runner.kubernetes.project_upload import ProjectUpload
from planc.runner.kubernetes.provisioning import Provisioner, has_ended, raise_if_failed
from planc.runner.kubernetes.remote_session import RemoteSession
from planc.runner.kubernetes.target import Target
from planc.runner.result import INTERRUPTED
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.kubernetes import lease
from planc_runtime.kubernetes.cleanup import end_run
from planc_runtime.kubernetes.client import Client
from planc_runtime.kubernetes.errors import ApiError, Unreachable
from planc_runtime.kubernetes.exec_stream import ExecStream
from planc_runtime.kubernetes.resources import PODS
from planc_runtime.kubernetes.runner import protocol
from planc_runtime.results import manifest
from planc_vocabulary.system_calls.processes import KILL

_READY_SECONDS = 120
_CLOSE_SECONDS = 60
_KILL_SECONDS = 15
"""The time that the pod has to confirm a SIGKILL, before the command stops waiting for it."""


class Connection:
    def __init__(
        self,
        client: Client,
        target: Target,
        usage: PlanUsage,
        upload: ProjectUpload,
        log: Callable[[str], None],
    ) -> None:
        self._client = client
        self._upload = upload
        self._log = log
        self._provisioner = Provisioner(client, target, usage, log)
        self._stream: ExecStream | None = None
        self._tasks: list[asyncio.Task[None]] = []
        self._inbox: asyncio.Queue[protocol.Message | None] = asyncio.Queue()
        """The pod's messages, and None when the connection has ended."""
        self._one_session = asyncio.Lock()
        self._ready = False
        self._problems: list[str] | None = None
        """The result of the pod's own clean-up, once it has reported one."""
        self.failure: PlancError | None = None
        """The reason why no further session can run."""

    async def open(self) -> None:
        await self._provisioner.claim_namespace()
        settings = self._provisioner.settings
        # The pod renews the Lease as soon as it runs, but pulling its image can take minutes.
        renewal = asyncio.create_task(lease.keep(self._client, settings.lease_uid))
        try:
            pod = await self._provisioner.start_pod()
            await self._connect()
        finally:
            renewal.cancel()
            await asyncio.gather(renewal, return_exceptions=True)
        where = f"namespace {settings.namespace} on node {pod['spec'].get('nodeName')}"
        self._log(f"run {settings.run_id}: the runner pod is in {where}")

    async def _connect(self) -> None:
        settings = self._provisioner.settings
        command = ["python3", "-I", "-S", "-c", protocol.RELAY]
        try:
            stream = await self._client.exec(settings.runner_pod, manifests.CONTAINER, command)
        except ApiError as error:
            raise await self._diagnosis(error) from None
        self._stream = stream
        self._tasks = [asyncio.create_task(self._read(stream)), asyncio.create_task(self._beat())]
        try:
            ready = await asyncio.wait_for(self._receive(), _READY_SECONDS)
        except TimeoutError:
            raise CannotRun(
                f"the runner pod did not respond within {_READY_SECONDS} s",
                help="it must be able to reach the API server; check the network policies",
            ) from None
        self._ready = True
        if (ready.fields["protocol"], ready.fields["planc"]) != (
            protocol.VERSION,
            version("planc"),
        ):
            raise CannotRun(
                f"the image {settings.image} has planc {ready.fields['planc']}, "
                f"but this is planc {version('planc')}",
                help="build and push it again with a new tag: planc kubernetes image",
            )

    async def _read(self, stream: ExecStream) -> None:
        try:
            while message := await protocol.receive(stream.stdout):
                if message.kind == "closed":
                    self._problems = message.fields["problems"]
                    return
                self._inbox.put_nowait(message)
        finally:
            self._inbox.put_nowait(None)

    async def _beat(self) -> None:
        while True:
            await self._send(protocol.encode("heartbeat"))
            await asyncio.sleep(protocol.HEARTBEAT_SECONDS)

    async def _send(self, message: bytes) -> None:
        assert self._stream is not None
        with suppress(Unreachable):  # The reader reports the lost connection.
            await self._stream.write(message)

    async def _receive(self) -> protocol.Message:
        message = await self._inbox.get()
        if message is None:
            lost = Unreachable(
                "the connection to the runner pod was lost",
                help="the pod heals the faults and removes itself; check the network and run again",
            )
            raise await self._diagnosis(lost)
        if message.kind == "failure":
            raise CannotRun(message.fields["text"], help=message.fields["help"])
        return message

    async def _diagnosis(self, fallback: PlancError) -> PlancError:
        """Return the reason why the pod has ended, if it has."""
        try:
            async with asyncio.timeout(5):
                name = self._provisioner.settings.runner_pod
                pod = await self._client.wait_for(PODS, name, has_ended)
            if pod is not None and pod["status"].get("phase") != "Succeeded":
                raise_if_failed(pod)
        except (ApiError, TimeoutError):
            pass
        except CannotRun as error:
            return error
        return fallback

    async def run(self, session: RemoteSession) -> None:
        """Run a session to its end. Errors reach the caller as progress lines."""
        status = INTERRUPTED
        try:
            async with self._one_session:
                if self.failure is not None:
                    raise self.failure
                if not session.signals:
                    status = await self._run(session)
                    await asyncio.to_thread(session.render)
        except (PlancError, UsageError) as error:
            self.failure = PlancError(error.message, help=error.help)
        except Exception as error:
            self.failure = PlancError(f"cannot exchange files with the runner pod: {error}")
        finally:
            if self.failure is not None:
                session.fail(self.failure.message, self.failure.help)
            session.exit(status)

    async def _run(self, session: RemoteSession) -> int:
        request = session.request
        files, removed = await asyncio.to_thread(self._upload.changes, request)
        if request.phase > 1:
            files[f"{protocol.REPORTS}/{manifest.FILE_NAME}"] = request.reports / manifest.FILE_NAME
        for name, path in files.items():
            for chunk in protocol.file_messages(name, path):
                await self._send(chunk)
        await self._send(protocol.encode("start", removed=removed, **session.start_fields()))
        forwarder = asyncio.create_task(self._forward_signals(session))
        try:
            while (message := await self._receive()).kind != "exit":
                if message.kind == "file":
                    session.store(message)
                elif message.kind == "progress":
                    await asyncio.to_thread(session.progress, message.fields["line"])
        finally:
            forwarder.cancel()
        return int(message.fields["status"])

    async def _forward_signals(self, session: RemoteSession) -> None:
        requested, loop = asyncio.Event(), asyncio.get_running_loop()
        session.on_signal = lambda: loop.call_soon_threadsafe(requested.set)
        while True:
            while session.signals:
                await self._send(
                    protocol.encode("signal", number=(number := session.signals.pop(0)))
                )
                if number == KILL:
                    await asyncio.sleep(_KILL_SECONDS)
                    self._inbox.put_nowait(None)
            await requested.wait()
            requested.clear()

    async def close(self) -> list[str]:
        """End the run, and return a message for each thing that could not be cleaned up."""
        settings = self._provisioner.settings
        if self._stream is not None:
            await self._send(protocol.encode("close"))
            await asyncio.wait(self._tasks[:1], timeout=_CLOSE_SECONDS if self._ready else 0)
            for task in self._tasks:
                task.cancel()
            await self._stream.close()
        if self._problems == [] or not (settings.lease_uid or settings.owns_namespace):
            return []
        if self._ready and self._problems is None:
            # The pod may still be healing faults, for which it needs its permissions.
            with suppress(ApiError, TimeoutError):
                async with asyncio.timeout(_CLOSE_SECONDS / 2):
                    await self._client.wait_for(PODS, settings.runner_pod, has_ended)
        return await end_run(self._client, settings)
