"""What a recorded command finds in its sandbox, in place of the developer's own servers.

For example, API tests that empty `localhost:5432` before each test empty the stack's database.
"""

from collections.abc import Iterator, Mapping, Sequence

from planc.init.recording.entry_points import published_ports
from planc.init.recording.proxy_ports import ProxyPort
from planc.init.starting.stack_facts import has_containers
from planc.live.held_cluster import HeldCluster
from planc_formats.compose.stack import Stack, plan_name
from planc_runtime.backend_support.sandbox_request import SandboxRequest


def command_sandbox(
    cluster: HeldCluster, stack: Stack, proxies: Sequence[ProxyPort]
) -> tuple[SandboxRequest, Mapping[str, str]]:
    """Return the sandbox and its variables, which are those of the service if that has one."""
    ports = dict(_node_ports(cluster, stack))
    for each in proxies:
        ports |= dict.fromkeys(each.numbers, each.sockets[0].getsockname()[1])
    if has_containers(stack):
        return SandboxRequest(ports=[*ports.items()]), {}
    names = [name for node in cluster.nodes for name in (node["host"], *node["aliases"])]
    shared = next((node["sandbox"] for node in cluster.nodes if node["sandbox"]), None)
    holder, variables = (shared["holder"], shared["env"]) if shared else (None, {})
    return SandboxRequest(holder=holder, ports=[*ports.items()], names=names), variables


def _node_ports(cluster: HeldCluster, stack: Stack) -> Iterator[tuple[int, int]]:
    """Yield the ports at which a command may expect a node, each with the one that leads there."""
    services = {plan_name(name): each for name, each in stack.services.items()}
    # If several nodes have one port, the first must win.
    for node in reversed(cluster.nodes):
        service = services.get(node["cluster"].rpartition(".")[2])
        for port in node["ports"].values():
            usual = published_ports(service, port) if service and has_containers(stack) else [port]
            real = cluster.forward(node, port)
            yield from ((each, real) for each in (*usual, real))
