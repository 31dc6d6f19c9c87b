"""The fault that makes planc's clients hang up on a node. `clients.routing.hang_ups` times it."""

from dataclasses import replace
from typing import Any

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.faults.hang_up_switches import Switches, switch_of
from planc_runtime.faults.interfaces import FaultTopology
from planc_runtime.faults.link_faults import port_numbers
from planc_runtime.faults.target_resolver import Targets
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import Effect, Evidence, installed, skipped


def hang_up(targets: Targets, port: str | None, topology: FaultTopology) -> list[FaultHandle]:
    ports = {} if port is None else port_numbers(port, targets.all)
    return [
        CallbackHandle(skipped(f"no client of planc connects to {node.display_name} there"))
        if node.is_mock or (ports and node.machine not in ports)
        else _hang_up_on(node, ports.get(node.machine), topology.hang_up_switches)
        for node in targets.all
    ]


def _hang_up_on(node: Any, port: int | None, switches: Switches) -> FaultHandle:
    switch = switch_of(switches, node.host, port)
    before = switch.turn(on=True)

    async def heal() -> Evidence:
        effect = Effect(
            {"requests whose client hung up": switch.turn(on=False) - before},
            f"no client of planc was waiting for {node.display_name}; "
            "add a load on it that begins before "
            "the fault",
        )
        return replace(installed(f"clients wait for {node.display_name} again"), effect=effect)

    return CallbackHandle(installed(f"clients hang up on {node.display_name}"), heal)
