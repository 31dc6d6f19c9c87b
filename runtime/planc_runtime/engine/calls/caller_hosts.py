"""Registry of the client hosts from which a scenario's steps send their requests."""

from dataclasses import dataclass
from typing import Any

from planc_runtime.engine.nodes.topology import TESTER, Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.errors import CannotRun, NotSupported, PlancError, StepFailed
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.plan.expressions.expr import describe, value_of
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet
lazy from planc_runtime.engine.calls.target_node_resolver import wait_for_nodes
lazy from planc_vocabulary.host_name_pattern import HOST_HELP, HOST_NAME


@dataclass(frozen=True, slots=True)
class CallerHosts:
    """Registry of the hosts that steps send their requests from."""

    topology: Topology
    context: EvalContext
    faults: ActiveFaults

    async def host_of(self, origin: Any) -> str:
        """Return the backend's name for the host of a `from` clause.

        Raises CannotRun or NotSupported, never StepFailed, which `fails` would accept as a
        rejection.
        """
        world, message = self.topology.world, f"no call can come from {describe(origin)}"
        if "partition" not in world.capabilities:
            # A backend without link faults has one address for all callers.
            raise NotSupported(world.name, "give a caller an address of its own on this host")
        try:
            value = value_of(origin, self.context.scope())
        except Missing:
            value = NodeSet()  # A leader may still be elected.
        if isinstance(value, str) and HOST_NAME.fullmatch(value):
            return f"caller-{value}"
        if not isinstance(value, NodeSet | list):
            raise CannotRun(message, help=HOST_HELP)
        try:
            nodes = await wait_for_nodes(origin, self.topology, self.context)
        except StepFailed as no_target:
            raise CannotRun(f"{message}: {no_target.message}") from None
        if len(nodes) != 1:
            raise CannotRun(
                f"{message}: these are {len(nodes)} nodes", help="write `from any 1 of ...`"
            )
        try:
            world.host(nodes[0].machine)
        except PlancError:
            raise NotSupported(world.name, "give a caller the address of a node") from None
        return str(nodes[0].machine)

    async def admit(self, host: str = TESTER) -> None:
        """Register a host that sends requests, and extend the active link faults to it."""
        if host in self.topology.hosts:
            return
        self.topology.world.host(host)
        if all(node.machine != host for node in self.topology.nodes()):
            self.topology.hosts[host] = None
            await self.faults.extend_to_new_hosts()
