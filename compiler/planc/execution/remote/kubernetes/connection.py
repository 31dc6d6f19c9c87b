"""The connection to the runner pod, from the creation of the pod to the clean-up."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from importlib.metadata import version

from planc.execution.remote.connection import CLOSE_SECONDS, READY_SECONDS, Connection
from planc.execution.remote.kubernetes import manifests
from planc.execution.remote.kubernetes.plan_usage import PlanUsage
from planc.execution.remote.kubernetes.project_upload import ProjectUpload
from planc.execution.remote.kubernetes.provisioning import Provisioner, has_ended, raise_if_failed
from planc.execution.remote.kubernetes.target import Target
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.kubernetes_api import lease
from planc_runtime.kubernetes_api.cleanup import end_run
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import ApiError, Unreachable
from planc_runtime.kubernetes_api.resources import PODS
from planc_runtime.remote import protocol


class PodConnection(Connection):
    subject = "the runner pod"

    def __init__(
        self,
        client: Client,
        target: Target,
        usage: PlanUsage,
        upload: ProjectUpload,
        log: Callable[[str], None],
    ) -> None:
        super().__init__(upload, one_session=True)
        self._client = client
        self._log = log
        self._provisioner = Provisioner(client, target, usage, log)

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
        try:
            ready = await self.greet(stream)
        except TimeoutError:
            raise CannotRun(
                f"the runner pod did not respond within {READY_SECONDS} s",
                help="it must be able to reach the API server; check the network policies",
            ) from None
        if (ready.fields["protocol"], ready.fields["planc"]) != (
            protocol.VERSION,
            version("planc"),
        ):
            raise CannotRun(
                f"the image {settings.image} has planc {ready.fields['planc']}, "
                f"but this is planc {version('planc')}",
                help="build and push it again with a new tag: planc kubernetes image",
            )

    async def why_lost(self) -> PlancError:
        lost = Unreachable(
            "the connection to the runner pod was lost",
            help="the pod heals the faults and removes itself; check the network and run again",
        )
        return await self._diagnosis(lost)

    async def _diagnosis(self, fallback: PlancError) -> PlancError:
        """Return the reason why the pod has ended, if it has."""
        try:
            async with asyncio.timeout(5):
                name = self._provisioner.settings.runner_pod
                pod = await self._client.wait_for(PODS, name, has_ended)
            if pod is not None and pod["status"].get("phase") != "Succeeded":
                raise_if_failed(pod)
        except ApiError, TimeoutError:
            pass
        except CannotRun as error:
            return error
        return fallback

    async def close(self) -> list[str]:
        settings = self._provisioner.settings
        await self.disconnect()
        if self.problems == [] or not (settings.lease_uid or settings.owns_namespace):
            return []
        if self.is_ready and self.problems is None:
            # The pod may still be healing faults, for which it needs its permissions.
            with suppress(ApiError, TimeoutError):
                async with asyncio.timeout(CLOSE_SECONDS / 2):
                    await self._client.wait_for(PODS, settings.runner_pod, has_ended)
        return await end_run(self._client, settings)
