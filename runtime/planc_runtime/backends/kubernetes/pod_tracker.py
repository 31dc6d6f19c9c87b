"""Tracker that maps the stable names of nodes to pods, which come and go.

A pod of a StatefulSet always returns to the node that had its name. Any other new pod takes over a
node whose pod has ended or is terminating.
"""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from contextlib import aclosing
from dataclasses import dataclass, field

from planc_runtime.backends.kubernetes.pod_state import PodState, controller_of, pod_order
from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.resources import PODS, Object
from planc_runtime.kubernetes_api.settings import COMPONENT_LABEL
lazy from planc_runtime.kubernetes_api.client import Client

Listener = Callable[[str, PodState, PodState], None]
"""Receives the name of a node, and the states of its pod before and after a change."""


@dataclass(eq=False, slots=True)
class PodGroup:
    """The pods of one cluster."""

    selector: str
    container: str | None = None
    accepts: Callable[[Object], bool] = lambda _: True
    """Rejects the pods that match the selector but belong to something else."""
    pods: dict[str, PodState] = field(default_factory=dict)
    """All of its pods by UID, including those that no node has."""
    nodes: dict[str, PodState] = field(default_factory=dict)
    """The last pod of each node, which may be gone."""
    synced: bool = False

    def live(self) -> list[PodState]:
        """Return the pods that are meant to stay, in the order of their names."""
        found = [each for each in self.pods.values() if each.live]
        return sorted(found, key=lambda each: pod_order(each.pod))

    def unassigned(self) -> list[PodState]:
        """Return the pods without a node, such as the surplus pods of a rollout."""
        taken = {each.uid for each in self.nodes.values()}
        return [each for each in self.pods.values() if each.uid not in taken]


class PodTracker:
    def __init__(self, client: Client) -> None:
        self._client = client
        self._states: dict[str, PodState] = {}
        self._groups: dict[str, PodGroup] = {}
        self._listeners: list[Listener] = []
        self._pod_listeners: list[Callable[[Object, bool], None]] = []
        self._tasks: list[asyncio.Task[None]] = []
        self._changed = asyncio.Event()
        self.error: CannotRun | None = None
        """The reason why the states are no longer updated."""

    def __getitem__(self, node: str) -> PodState:
        return self._states[node]

    def __contains__(self, node: str) -> bool:
        return node in self._states

    def __iter__(self) -> Iterator[str]:
        return iter(list(self._states))

    def group_of(self, node: str) -> PodGroup:
        return self._groups[node]

    def subscribe(self, listener: Listener) -> None:
        """Call a function after every update of a node's pod. It must not block or raise."""
        self._listeners.append(listener)

    def subscribe_to_all(self, listener: Callable[[Object, bool], None]) -> None:
        """Call a function with each version of each pod, and with whether the pod was deleted."""
        self._pod_listeners.append(listener)

    async def until(self, condition: Callable[[], object]) -> None:
        """Wait until a condition on the pods holds. The caller sets the timeout."""
        while not condition():
            if self.error is not None:
                raise self.error
            await self._changed.wait()

    async def follow(self, group: PodGroup) -> None:
        """Start watching a group, and return when its present pods are known."""
        self._tasks.append(asyncio.create_task(self._watch(group), name="watch pods"))
        await self.until(lambda: group.synced)

    def assign(self, group: PodGroup, nodes: Sequence[str], pods: Sequence[PodState]) -> None:
        """Give nodes their first pods."""
        for node, pod in zip(nodes, pods, strict=True):
            self._groups[node] = group
            self._set(group, node, pod)

    async def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def _watch(self, group: PodGroup) -> None:
        try:
            async with aclosing(self._client.watch(PODS, labels=group.selector)) as events:
                async for event in events:
                    if event.type == "SYNCED":
                        group.synced = True
                    else:
                        self.update(group, event.object, deleted=event.type == "DELETED")
                    self._notify()
        except CannotRun as error:
            self.error = error
        except Exception as error:
            # Without updates, every node would seem to run for ever.
            self.error = CannotRun(f"planc itself failed while it watched the pods: {error!r}")
        self._notify()

    def _notify(self) -> None:
        self._changed.set()
        self._changed = asyncio.Event()

    def update(self, group: PodGroup, body: Object, *, deleted: bool = False) -> None:
        """Apply one event of a group's watch."""
        pod = PodState.of(body, group.container)
        is_runner = (body["metadata"].get("labels") or {}).get(COMPONENT_LABEL) == "runner"
        foreign = is_runner or not group.accepts(body)
        if not foreign:
            for listener in self._pod_listeners:
                listener(body, deleted)
        gone = deleted or foreign
        if gone:
            group.pods.pop(pod.uid, None)
        else:
            group.pods[pod.uid] = pod
        for node, last in group.nodes.items():
            if last.uid == pod.uid and self._states[node].uid:
                self._set(group, node, pod)
                if gone:
                    self._set(group, node, PodState())
        for spare in group.unassigned():
            if spare.live and (vacant := self._node_for(group, spare)) is not None:
                self._set(group, vacant, spare)

    def _node_for(self, group: PodGroup, pod: PodState) -> str | None:
        same_name = [node for node, last in group.nodes.items() if last.pod == pod.pod]
        others = [node for node, last in group.nodes.items() if not _has_identity(last)]
        candidates = same_name or ([] if _has_identity(pod) else others)
        # A terminating pod still serves, so it keeps its node until the replacement can.
        vacant = (
            node
            for node in sorted(candidates, key=lambda node: self._states[node].running)
            if not self._states[node].live and (pod.running or not self._states[node].running)
        )
        return next(vacant, None)

    def _set(self, group: PodGroup, node: str, new: PodState) -> None:
        old, self._states[node] = self._states.get(node, PodState()), new
        if new.uid:
            group.nodes[node] = new
        for listener in self._listeners:
            listener(node, old, new)


def _has_identity(pod: PodState) -> bool:
    return controller_of(pod.body).get("kind") == "StatefulSet"
