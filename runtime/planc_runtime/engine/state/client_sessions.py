"""The rule by which a client's session continues under a new process number."""

from collections import defaultdict
from collections.abc import Iterable

from planc_runtime.history.history import History
from planc_runtime.history.session_links import SessionLinks
from planc_runtime.interfaces.reply_class import REFUSED
from planc_runtime.plan.declarations.entities import Client, Workload


def session_links(history: History, workloads: Iterable[Workload]) -> SessionLinks:
    """Link the processes of each client, except where a healthy service may see a new client."""
    first_processes = history.columns.clients
    clients = {each.name: each.client for each in workloads if not _sends_its_process(each.client)}
    answering: dict[tuple[str, int], set[str | None]] = defaultdict(set)
    if first_processes:
        for o in history:
            if o.workload in clients and (o.served or o.reply_class in REFUSED):
                answering[o.workload, o.process].add(o.node)
    sessions: dict[tuple[int, str | None], int] = {}
    links = {}
    for (workload, process), nodes in answering.items():
        if _roams(clients[workload]):
            node = None
        elif len(nodes) > 1 or not (node := nodes.pop()):
            continue  # Behind a balancer, the node of a new connection is unknown.
        first = sessions.setdefault((first_processes.get(process, process), node), process)
        if first != process:
            links[process] = first
    return links


def _sends_its_process(client: Client) -> bool:
    """Return whether the service knows the client by an id that changes with its process."""
    return any("client" in each.meaning.roles for each in client.operations.values())


def _roams(client: Client) -> bool:
    """Return whether a session is independent of the node. User code may lose a session token."""
    return client.route != "sticky" and client.python is None and client.program is None
