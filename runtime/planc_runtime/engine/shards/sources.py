"""The choice of the client and the source from which planc learns the owners of keys."""

from collections.abc import Sequence

from planc_runtime.engine.clients.factory import ClientFactory, served_by
from planc_runtime.engine.loads.key_reservation_policy import keyed_read, local_read_of
from planc_runtime.engine.shards.declared_owners import DeclaredOwners
from planc_runtime.engine.shards.questions import Questions, Source
from planc_runtime.engine.shards.redirect_owners import RedirectOwners
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.modules.library_loader import declared
lazy from planc_runtime.engine.shards.slot_owners import SlotOwners


def source_of(cluster: str, factory: ClientFactory, oplog: OperationLog) -> Source | None:
    """Return the best source: a declared operation knows more than a protocol shows."""
    nodes, clients = factory.topology.nodes_of(cluster), _clients(cluster, factory, oplog)
    fitting = [Questions(factory, each, own) for each in clients if (own := served_by(each, nodes))]
    for each in fitting:
        if each.client.declares_owners:
            return DeclaredOwners(each)
    for each in fitting:
        read = keyed_read(each.client)
        if each.client.over == "redis":
            return SlotOwners(each, None if read is None else read.name)
        if each.client.over == "http" and read is not None:
            reads = dict.fromkeys(e.name for e in (read, local_read_of(each.client, read)) if e)
            return RedirectOwners(each, list(reads))
    return None


def _clients(cluster: str, factory: ClientFactory, oplog: OperationLog) -> Sequence[Client]:
    """Return the clients that may be meant for a cluster, those of this scenario first."""
    declaration = factory.config.declaration
    workloads = list(declared(declaration.body.__globals__, Workload))
    own = [each for each in workloads if each.on.name == cluster]
    running = [each.client for each in own if each.name in declaration.facts.workloads]
    called = oplog.call_histories[cluster].clients if cluster in oplog.call_histories else []
    elsewhere = {each.client for each in workloads}
    unbound = (e for e in declared(declaration.body.__globals__, Client) if e not in elsewhere)
    return list(dict.fromkeys([*running, *called, *(each.client for each in own), *unbound]))
