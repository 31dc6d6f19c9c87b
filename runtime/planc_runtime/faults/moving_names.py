"""DNS names that resolve to one node, and move with a role or by `move alias`."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.errors import CannotRun
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import Effect, Evidence, installed, skipped


class MovingName:
    def __init__(
        self, name: str, home: FaultTarget, role: str | None, point: Callable[[FaultTarget], int]
    ) -> None:
        """`point` makes the name resolve to a node, and returns its lookups so far."""
        self.name, self.role, self._point = name, role, point
        self.home = home
        """The node that has the name while no fault moves it."""
        self._moves: dict[object, FaultTarget] = {}

    @property
    def node(self) -> FaultTarget:
        return next(reversed(self._moves.values()), self.home)

    def publish(self) -> int:
        return self._point(self.node)

    def move(self, target: FaultTarget) -> FaultHandle:
        if target is self.node:
            return CallbackHandle(skipped(f"{self.name} already resolves to {target.display_name}"))
        proof = f"{self.name} moved from {self.node.display_name} to {target.display_name}"
        key = object()
        self._moves[key] = target
        before = self.publish()

        async def heal() -> Evidence:
            del self._moves[key]
            effect = Effect(
                {"lookups of the moved name": self.publish() - before},
                f"no node looked {self.name} up during the fault, and open connections are not "
                "affected; demote or stop the former node, or cut its connections",
            )
            return replace(
                installed(f"{self.name} resolves to {self.node.display_name}"), effect=effect
            )

        return CallbackHandle(installed(proof), heal)


def move_name(
    name: str, nodes: Sequence[FaultTarget], names: Mapping[str, MovingName]
) -> FaultHandle:
    if (found := names.get(name.lower())) is None:
        raise CannotRun(
            f"no cluster of the scenario has an alias `{name}` that can move",
            help=f'declare it in the cluster: alias "{name}" to NODE',
        )
    cluster = found.home.cluster
    if [node.cluster for node in nodes] != [cluster]:
        message = f"`{name}` can move only to one node of `{cluster}`"
        raise CannotRun(message, help=f"write `any 1 of {cluster}`")
    return found.move(nodes[0])
