"""Reader of the keyless data that a system holds before a scenario begins. See `earlier_data`."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.clients.connect import connect
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.nodes.topology import TESTER, Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.declarations.entities import Client, Cluster, Workload
from planc_runtime.plan.modules.library_loader import declared
from planc_vocabulary.additions import Added
lazy from planc_runtime.engine.clients.earlier_data import EarlierData, keyless_verbs

_TIMEOUT = 30.0
_RETRY = 0.2


@dataclass(frozen=True, slots=True)
class EarlierDataReader:
    config: ScenarioConfig
    topology: Topology
    oplog: OperationLog
    client_factory: ClientFactory

    async def read(self, clusters: Sequence[Cluster]) -> None:
        """Prepare the filters for the workloads of clusters that are ready. Raises CannotRun."""
        if not self.topology.key_suffix:
            return
        body, names = self.config.declaration.body, {cluster.name for cluster in clusters}
        loads = [each for each in declared(body.__globals__, Workload) if each.on.name in names]
        used = {
            each.key_name for each in loads if each.name in self.config.declaration.facts.workloads
        }
        loads = [each for each in loads if each.key_name in used]
        verbs = {verb for each in loads for verb in keyless_verbs(each.client).values()}
        if verbs <= {"read"}:
            return  # Nothing changes this data, so the plan is interested in what it holds.
        is_counter = not verbs.isdisjoint({"increment", "decrement"})
        for client, cluster in dict.fromkeys((each.client, each.on.name) for each in loads):
            if keyless_verbs(client):
                initial = await self._initial(client, cluster)
                earlier = EarlierData(
                    client, initial, is_counter, self.oplog.is_earlier_value, self.config.added
                )
                self.client_factory.earlier_data[client] = earlier
                self.oplog.is_watched = True

    async def _initial(self, client: Client, cluster: str) -> Any:
        reads = (name for name, verb in keyless_verbs(client).items() if verb == "read")
        name = next((each for each in reads if not client.operations[each].parameters), None)
        if name is None:
            return None
        work = self._read_until_served(client, cluster, name)
        return await asyncio.create_task(work, context=self.topology.world.host(TESTER))

    async def _read_until_served(self, client: Client, cluster: str, name: str) -> Any:
        factory, now = self.client_factory, self.topology.world.now
        spec, endpoints = factory.client_spec(client), factory.endpoints_of(client, cluster)
        connection = connect(spec, endpoints, clock=now, rng=self.config.rng("earlier data"))
        deadline = now() + _TIMEOUT
        try:
            while True:
                self.config.added[Added.INITIAL_READ] += 1
                if (reply := await connection.invoke(name, ())).outcome is Outcome.OK:
                    return reply.value
                if now() > deadline:
                    raise CannotRun(
                        f"{client.name}.{name}() could not read the data of earlier runs: "
                        f"{reply.error}",
                        help="give the operations a key, so that each run has its own data",
                    )
                await asyncio.sleep(_RETRY)
        finally:
            await connection.close()
