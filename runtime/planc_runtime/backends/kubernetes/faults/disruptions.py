"""The faults that remove pods through the API: deletion, eviction and the drain of a node."""

import asyncio
import time
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.backends.kubernetes.container_observer import ContainerObserver
from planc_runtime.backends.kubernetes.pod_state import PodState, controller_of
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.backends.kubernetes.release_node import (
    START_TIMEOUT,
    ReleaseNode,
    Removals,
)
from planc_runtime.errors import Inconclusive, NotSupported
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import (
    Evidence,
    InjectionStatus,
    combine_evidence,
    indeterminate,
    installed,
    skipped,
)
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import Conflict, DisruptionBudgetExceeded, NotFound
from planc_runtime.kubernetes_api.journal import Journal, JournalEntry, Undo
from planc_runtime.kubernetes_api.resources import NODES, PODS

BUDGET_TIMEOUT = 30.0
"""Seconds for which an eviction is repeated while a disruption budget refuses it."""
_REMOVAL_MARGIN = 60.0
"""Seconds beyond its grace period that kubelet gets to remove a pod."""
_RETRY = 0.5
_INIT_ATTEMPTS = 4
"""The failures of a replacement's init container to wait for. Another fault may cause a few."""


@dataclass(slots=True)
class Disruptions:
    """See `ManagesPods`."""

    client: Client
    journal: Journal
    tracker: PodTracker
    nodes: Mapping[str, ReleaseNode]
    removals: Removals
    containers: ContainerObserver
    _drains: Counter[str] = field(default_factory=Counter)
    """The number of active drains of each Kubernetes node."""
    _cordons: dict[str, JournalEntry] = field(default_factory=dict)
    _cordoning: asyncio.Lock = field(default_factory=asyncio.Lock)

    async def delete_pod(self, node: str) -> FaultHandle:
        return self._handle({node: await self._remove(node, evict=False)})

    async def evict(self, node: str) -> FaultHandle:
        return self._handle({node: await self._remove(node, evict=True)})

    def colocated(self, node: str) -> list[str]:
        host = self.tracker[node].host
        return [n for n in self.nodes if n == node or (host and self.tracker[n].host == host)]

    async def drain(self, node: str) -> FaultHandle:
        host, victims = self.tracker[node].host, self.colocated(node)
        if not host or not self.tracker[node].live:
            return CallbackHandle(skipped(f"{node} has no pod on any Kubernetes node"))
        for victim in victims:
            self._require_controller(victim)
        await self._cordon(host)
        try:
            # The pod that the plan names gets the disruption budget first.
            results = {node: await self._remove(node, evict=True)}
            others = [each for each in victims if each != node]
            rest = await asyncio.gather(*(self._remove(n, evict=True, patience=0) for n in others))
        except BaseException:
            await self._uncordon(host)
            raise
        results |= dict(zip(others, rest, strict=True))
        proof = "; ".join([f"{host} is cordoned", *(each.proof for each in results.values())])

        async def heal() -> Evidence:
            await self._uncordon(host)
            if self._drains[host]:
                return skipped(f"{host} is still cordoned by another drain")
            returned = await self._wait_replaced(_removed(results))
            return Evidence(returned.hold, f"{host} is uncordoned; {returned.proof}")

        return CallbackHandle(Evidence(results[node].hold, proof), heal)

    async def close(self) -> None:
        while self._cordons:
            await self.journal.undo(self._cordons.popitem()[1])

    async def _cordon(self, host: str) -> None:
        async with self._cordoning:
            body = await self.client.get(NODES, host)
            # A node that someone else has cordoned must stay cordoned.
            if not body["spec"].get("unschedulable"):
                self._cordons[host] = await self.journal.record(Undo.uncordon(body))
                await self.client.patch(NODES, host, {"spec": {"unschedulable": True}})
            self._drains[host] += 1

    async def _uncordon(self, host: str) -> None:
        async with self._cordoning:
            self._drains[host] -= 1
            if not self._drains[host] and host in self._cordons:
                await self.journal.undo(self._cordons[host])
                del self._cordons[host]

    def _require_controller(self, node: str) -> None:
        pod = self.tracker[node]
        if pod.uid and not controller_of(pod.body):
            raise NotSupported(
                "kubernetes", f"remove the pod {pod.pod}, because no controller would replace it"
            )

    async def _remove(
        self, node: str, *, evict: bool, patience: float = BUDGET_TIMEOUT
    ) -> Evidence:
        """Remove a node's pod, and wait until it is gone."""
        self._require_controller(node)
        pod, group = self.tracker[node], self.tracker.group_of(node)
        if not pod.live or not pod.running:
            return skipped(f"{node} was not running: {pod.obstacle()}")
        began = time.monotonic()
        self.removals.requested.add(pod.uid)
        if evict:
            refusal = await self._evict(pod, began + patience)
        else:
            deleted = await self.client.delete(PODS, pod.pod, uid=pod.uid)
            refusal = "" if deleted else f"pod {pod.pod} was already gone"
        if refusal:
            self.removals.requested.discard(pod.uid)
            return skipped(refusal)
        verb = f"pod {pod.pod} was {'evicted' if evict else 'deleted'}"
        limit = pod.body["spec"].get("terminationGracePeriodSeconds", 30) + _REMOVAL_MARGIN
        try:
            async with asyncio.timeout(limit):
                await self.tracker.until(lambda: pod.uid not in group.pods)
        except TimeoutError:
            return indeterminate(f"{verb}, but still existed after {limit:g} s")
        return installed(
            f"{verb}, and was gone after {time.monotonic() - began:.1f} s", uid=pod.uid
        )

    async def _evict(self, pod: PodState, deadline: float) -> str:
        """Return why the API server refuses an eviction, or nothing."""
        eviction = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": pod.pod, "namespace": self.client.namespace},
            "deleteOptions": {"preconditions": {"uid": pod.uid}},
        }
        while True:
            try:
                await self.client.create(PODS / "eviction", eviction, name=pod.pod)
            except NotFound, Conflict:
                return f"pod {pod.pod} was already gone"
            except DisruptionBudgetExceeded:
                if time.monotonic() >= deadline:
                    return f"a disruption budget refused the eviction of pod {pod.pod}"
                await asyncio.sleep(_RETRY)
            else:
                return ""

    def _handle(self, results: Mapping[str, Evidence]) -> FaultHandle:
        [evidence], removed = results.values(), _removed(results)
        return CallbackHandle(evidence, partial(self._wait_replaced, removed) if removed else None)

    async def _wait_replaced(self, nodes: Sequence[str]) -> Evidence:
        def waiting() -> list[str]:
            return [n for n in nodes if not (self.tracker[n].running and self.tracker[n].live)]

        def is_over() -> bool:
            for pod in (self.tracker[node] for node in waiting()):
                if problem := self.containers.failed_init(pod, _INIT_ATTEMPTS):
                    output = self.containers.last_output(pod)
                    raise Inconclusive(f"no replacement ran: {problem}", help=output)
            return not waiting() or self._is_blocked(waiting())

        try:
            async with asyncio.timeout(START_TIMEOUT):
                # While another drain lasts, a pod may have nowhere to go.
                await self.tracker.until(is_over)
                # The engine learns of the new pods in a task of its own.
                while any(self.nodes[n].starting for n in nodes if n not in waiting()):  # noqa: ASYNC110
                    await asyncio.sleep(0.01)
        except TimeoutError:
            reasons = "; ".join(self.tracker[node].obstacle() for node in waiting())
            raise Inconclusive(f"no replacement ran after {START_TIMEOUT:g} s: {reasons}") from None
        pods = [self.tracker[node] for node in nodes if node not in waiting()]
        return combine_evidence(
            [installed(f"pod {p.pod} runs on {p.host}, at {p.address}") for p in pods]
            or [installed("no pod has been replaced")]
        )

    def _is_blocked(self, nodes: Sequence[str]) -> bool:
        unscheduled = all(self.tracker[node].uid and not self.tracker[node].host for node in nodes)
        return unscheduled and self._drains.total() > 0


def _removed(results: Mapping[str, Evidence]) -> list[str]:
    return [node for node, each in results.items() if each.hold is InjectionStatus.INSTALLED]
