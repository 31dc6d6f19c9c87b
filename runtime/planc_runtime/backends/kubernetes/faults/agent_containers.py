"""Launcher of agents in ephemeral containers.

A pod keeps its ephemeral containers for life, so a running one is reused, even from an earlier run.
"""

import asyncio
from collections.abc import Collection

from planc_runtime.backends.kubernetes.faults.agent_session import (
    COMMAND,
    AgentError,
    AgentSession,
)
from planc_runtime.backends.kubernetes.pod_state import PodState, container_status
from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.agent_container import Kind, agent_container
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import Conflict, Forbidden, NotFound
from planc_runtime.kubernetes_api.memory_headroom import require_headroom
from planc_runtime.kubernetes_api.resources import PODS, Object
from planc_runtime.kubernetes_api.settings import RunSettings

START_TIMEOUT = 180.0
"""The seconds within which an agent must run, including the time to pull its image."""
_FATAL_WAITS = (
    "ErrImageNeverPull",
    "ImagePullBackOff",
    "InvalidImageName",
    "CreateContainerConfigError",
)
_ATTEMPTS = 3


class AgentContainers:
    def __init__(self, client: Client, settings: RunSettings) -> None:
        self._client = client
        self._settings = settings
        self.admitted: dict[str, set[Kind]] = {}
        """The kinds of agent for which each pod had room, by its UID."""

    async def admit(self, pod: PodState, kinds: Collection[Kind]) -> None:
        """Raise CannotRun unless a pod has the memory for these agents, beside its others.

        A replacement gets its network agent before it runs, when nothing can be measured yet.
        """
        known = self.admitted.get(pod.uid, set())
        if pod.running and not known.issuperset(kinds):
            await require_headroom(self._client, pod.body, known.union(kinds))
        self.admitted.setdefault(pod.uid, set()).update(kinds)

    async def connect(self, pod: PodState, kind: Kind, *arguments: object) -> AgentSession:
        """Start an agent in a pod. Raises CannotRun."""
        self._check_host_access(pod)
        await self.admit(pod, [kind])
        description = f"the {kind} agent in pod {pod.pod}"
        failed: set[str] = set()
        try:
            async with asyncio.timeout(START_TIMEOUT):
                while True:
                    name, is_new = await self._running_container(pod, kind, failed)
                    try:
                        stream = await self._client.exec(pod.pod, name, COMMAND)
                        session = AgentSession(stream, description)
                        await session.start(kind, *arguments)
                    except CannotRun as error:
                        # A reused container may have exited before the API shows it.
                        failed.add(name)
                        if is_new or isinstance(error, Forbidden) or len(failed) == _ATTEMPTS:
                            raise
                    else:
                        return session
        except TimeoutError:
            raise AgentError(f"{description} did not start in {START_TIMEOUT:g} s") from None

    async def is_current(self, pod: PodState, *, same_container: bool = False) -> bool:
        """Ask the server whether a pod is still meant to run. The tracker may lag behind."""
        try:
            body = await self._client.find(PODS, pod.pod)
        except CannotRun:
            return True
        now = PodState.of(body, pod.container) if body else PodState()
        runs = now.running and now.container_id == pod.container_id
        return now.uid == pod.uid and now.live and (runs or not same_container)

    def _check_host_access(self, pod: PodState) -> None:
        shared = [key for key in ("hostNetwork", "hostPID") if pod.body["spec"].get(key)]
        if shared and not self._settings.allow_host_access:
            raise CannotRun(
                f"pod {pod.pod} uses {' and '.join(shared)}, so an agent in it could affect "
                f"everything on {pod.host or 'its node'}",
                help="allow that with --allow-host-access",
            )

    async def _running_container(
        self, pod: PodState, kind: Kind, failed: set[str]
    ) -> tuple[str, bool]:
        """Return the name of a running agent container, and whether it was added for this call."""
        settings = self._settings
        wanted = agent_container(kind, settings.image, settings.image_pull_policy, pod.container)
        body = await self._client.find(PODS, pod.pod)
        if body is None or body["metadata"]["uid"] != pod.uid:
            raise _replaced(pod)
        reusable = [
            each["name"]
            for each in body["spec"].get("ephemeralContainers") or []
            if each["name"] not in failed
            and all(
                each.get(key) == wanted.get(key)
                for key in ("image", "command", "targetContainerName")
            )
            and "terminated" not in container_status(body, each["name"]).get("state", {})
        ]
        name = reusable[-1] if reusable else wanted["name"]
        if not reusable:
            patch = {"metadata": {"uid": pod.uid}, "spec": {"ephemeralContainers": [wanted]}}
            try:
                await self._client.patch(
                    PODS / "ephemeralcontainers", pod.pod, patch, type="strategic"
                )
            except NotFound, Conflict:
                raise _replaced(pod) from None
        if "running" not in container_status(body, name).get("state", {}):
            await self._client.wait_for(PODS, pod.pod, lambda now: _has_started(pod, now, name))
        return name, not reusable


def _replaced(pod: PodState) -> AgentError:
    return AgentError(f"pod {pod.pod} was removed before its agent started")


def _has_started(pod: PodState, body: Object | None, name: str) -> bool:
    if body is None or body["metadata"]["uid"] != pod.uid or not PodState.of(body).live:
        raise _replaced(pod)
    state = container_status(body, name).get("state", {})
    stuck = state.get("waiting", {}).get("reason") in _FATAL_WAITS
    if failure := state["waiting"] if stuck else state.get("terminated"):
        detail = ": ".join(filter(None, (failure.get("reason"), failure.get("message"))))
        raise AgentError(
            f"the agent container {name} of pod {pod.pod} does not run: {detail}",
            help="the pod's node must be able to pull the image of --image. An ephemeral "
            "container uses the pull secrets of its pod",
        )
    return "running" in state
