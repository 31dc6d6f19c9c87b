"""The run without faults and clumps, which tells a used-up quota from an outage.

It has a new cluster and the declared load. None of its results counts, except which of the lasting
refusals of the failed run it has too.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import islice
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.answers import Answer, answer_of
from planc_runtime.engine.recovery.probes import Probes
from planc_runtime.engine.recovery.suspects import (
    Suspect,
    is_declined,
    is_served,
    requests_by_operation,
)
from planc_runtime.engine.recovery.tolerance import MOST, ONE_SUCCESS
from planc_runtime.engine.scenario_config import Refusal, RefusedLoad
from planc_runtime.errors import StepFailed
from planc_runtime.faults.injector import FaultInjector
from planc_runtime.faults.statement_completion_tracker import StatementOccurrence
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.statements.actions import Action, Fault


class FaultlessInjector(FaultInjector):
    """An injector that executes only steps, and the starts of nodes."""

    async def perform(self, action: Action, entry: StatementOccurrence | None = None) -> None:
        if not isinstance(action, Fault) or action.kind == "start":
            # A step may wait for the effect of a fault, which must not end the load.
            with suppress(StepFailed):
                await super().perform(action, entry)


@dataclass(frozen=True, slots=True)
class ComparisonRun:
    history: History
    workloads: Sequence[Workload]
    probes: Probes

    async def confirmed(self, loads: Sequence[RefusedLoad]) -> set[Refusal]:
        """Return the refusals that last here too. Those of a rate limiter end with the load."""
        suspects = [found for each in loads if (found := await self._suspect(each))]
        wanted = {each.refusal for each in loads}
        outages = await self.probes.outages(
            suspects, self.probes.retries.default, lambda each: each.refusal in wanted
        )
        return {each.refusal for each in outages if each.refusal}

    async def _suspect(self, load: RefusedLoad) -> Suspect | None:
        """Use the service as much as the failed run did, and return the requests to compare."""
        name = load.refusal.operation
        workload = next((e for e in self.workloads if e.name == load.refusal.workload), None)
        if workload is None:
            return None
        own = requests_by_operation(self.history, workload)[name]
        served = Counter(canonical(o.key) for o in own if is_served(workload, o))
        if not served:
            return None  # The damage of the failed run may have outlived its cluster.
        whole = Suspect(workload, name, self.probes.sender.nodes(workload), own, ONE_SUCCESS)
        whole.needs_success = is_declined(workload.client, name, load.refusal.reply_class)
        used = [o for o in load.requests if o.outcome is not Outcome.FAIL or is_served(workload, o)]
        missing = len(used) + load.served_probes - served.total()
        # A quota may be one for each key. If no key works twice, a repeat is only a duplicate.
        refused = _newly_refused(workload, load.requests) if max(served.values()) > 1 else []
        for key in dict.fromkeys(canonical(o.key) for o in refused):
            of_key = [o.args for o in used if canonical(o.key) == key]
            missing -= await self._send(whole, of_key[served[key] :])
        await self._send(whole, islice(self.probes.sender.arguments(whole), max(0, missing)))
        return replace(whole, requests=refused, is_of_key=True) if refused else whole

    async def _send(self, suspect: Suspect, arguments: Iterable[Sequence[Any]]) -> int:
        """Send requests in turn until no node serves one, and return how many were served."""
        workload, name, served = suspect.workload, suspect.operation, 0
        for args in arguments:
            for node in suspect.nodes:
                reply = await self.probes.sender.send(workload, node, name, args)
                if answer_of(workload.client, name, reply.reply_class) is Answer.SERVED:
                    served += 1
                    break
            else:
                break
        return served


def _newly_refused(workload: Workload, requests: Sequence[Operation]) -> list[Operation]:
    """Return the last refused requests, without those for a key that was always forbidden."""
    usable = {canonical(o.key) for o in requests if is_served(workload, o)}
    last = (o for o in requests[-MOST:] if o.outcome is Outcome.FAIL and not is_served(workload, o))
    return [o for o in last if canonical(o.key) in usable]
