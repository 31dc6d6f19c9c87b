"""The services that the recorded writes reach, as the connections between them show."""

from collections.abc import Sequence
from typing import NamedTuple

from planc.init.recorded_plan.running_stack import Stores


class Reach(NamedTuple):
    relays: list[str]
    """The servers that use other services in turn, such as an API behind a gateway."""
    ends: list[str]
    """The other servers, such as a cache or a broker."""
    workers: list[str]
    unreached: list[str]


def reach_of(entry_points: Sequence[str], others: Sequence[str], stores: Stores) -> Reach:
    """Sort `others`, which are the services besides the entry points and the SQL databases."""
    served = {server for _, server in stores.links}
    clients = {client for client, _ in stores.links}
    # A worker without any connection may take its jobs from SQLite.
    reached = {
        *entry_points,
        *stores.sql_servers,
        *(e for e in others if e not in stores.listeners),
    }
    # No chain of services is longer than the list of links.
    for _ in stores.links:
        for client, server in stores.links:
            if client in reached:
                reached.add(server)
            # A further proxy in front of an entry point does no work for a write.
            elif server in reached and server not in entry_points and client not in served:
                reached.add(client)
    servers = [each for each in others if each in reached and each in served]
    return Reach(
        relays=[each for each in servers if each in clients],
        ends=[each for each in servers if each not in clients],
        workers=[each for each in others if each in reached and each not in served],
        unreached=[each for each in others if each not in reached],
    )
