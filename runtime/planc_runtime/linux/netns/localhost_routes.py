"""The request that leads ports of a node's localhost to other nodes; see `localhost_forwarding`."""

from collections.abc import Iterable, Mapping

from planc_runtime.interfaces.node import Placement
from planc_runtime.linux.netns.rpc_client import NetnsClient, NetnsError


def translate(
    rpc: NetnsClient, node: Placement, targets: Mapping[int, str], neighbours: Iterable[str] = ()
) -> None:
    """Most services work without the routes, so a kernel without NAT only leaves a line."""
    try:
        rpc.request(
            "forward_localhost",
            name=node.name,
            targets=[*targets.items()],
            neighbours=[*neighbours],
        )
    except NetnsError as error:
        assert node.log is not None
        with node.log.open("a", encoding="utf-8") as file:
            file.write(f"planc: localhost leads to no other cluster here ({error.strerror})\n")
