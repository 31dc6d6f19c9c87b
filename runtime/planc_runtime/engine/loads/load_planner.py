"""The final specification of a load: what its workload declares, and all that planc adds to it.

Nothing changes a specification after `LoadPlanner.plan`, except its division among processes.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, NamedTuple

from planc_runtime.engine.loads.aim import Aim
from planc_runtime.engine.loads.key_reservation_policy import ReservedKeys
from planc_runtime.engine.loads.load_spec_builder import load_spec
from planc_runtime.engine.loads.policy import LoadPolicy, repeats_keys
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_runtime.workloads.drive import AS_DECLARED, Sender
from planc_runtime.workloads.spec import LoadSpec
from planc_runtime.workloads.stress.scheduler import ClumpSender
from planc_vocabulary import limits
from planc_vocabulary.scenario_facts import Feature
from planc_vocabulary.scenario_runs import (
    Run,
    default_clients,
    default_clients_of_running_system,
    has_sides,
)


@dataclass(frozen=True, slots=True, kw_only=True)
class LoadOrder:
    """What a `run` statement says about one of its loads."""

    seconds: float | None
    rate: Any = None
    """Replaces the rate of the workload."""
    may_end_early: bool = False
    generated: Sequence[Any] = ()
    """The values that a schema has given."""
    is_alone: bool = True
    keys_of_shards: Sequence[int] = ()
    """See `Reservation.of_shards`."""


class PlannedLoad(NamedTuple):
    spec: LoadSpec
    sender: Sender
    is_aimed: bool
    """Whether the plan steers its writes, which needs all clients in one process."""
    watches_sides: bool
    """Whether it is recorded how faults divide its nodes."""


@dataclass(frozen=True, slots=True)
class LoadPlanner:
    config: ScenarioConfig
    topology: Topology
    context: EvalContext
    notes: RunNotes
    phases: RunPhases
    policy: LoadPolicy
    reserved_keys: ReservedKeys
    aim: Aim

    def declared(self, workload: Workload, rate: Any = None) -> LoadSpec:
        """Return a load as the plan has written it, with the names that it has in this run."""
        spec, suffix = load_spec(workload, self.context, rate), self.topology.key_suffix
        keys = replace(spec.keys, name=self.reserved_keys.key_prefix(workload)) if suffix else None
        cluster = self.topology.tag_of(workload.on.name)
        return replace(spec, keys=keys or spec.keys, client_suffix=suffix, cluster_tag=cluster)

    def plan(self, workload: Workload, order: LoadOrder, endpoints: int) -> PlannedLoad:
        """Return what will be sent to a number of endpoints. Raises CannotRun if it is too much."""
        declared, seconds = self.declared(workload, order.rate), order.seconds
        if workload.clients is None:
            declared = replace(declared, clients=self._default_clients(workload, endpoints))
        _check_limits(declared, None if order.may_end_early else seconds)
        facts, is_stress = self.config.declaration.facts, self.config.run is Run.STRESS
        has_property = bool(facts.properties) or Feature.DURABILITY in facts.features
        clients = declared.clients
        sender: Sender = self._clumps(workload, order) if is_stress else AS_DECLARED
        if is_aimed := self._is_aimed(declared, seconds):
            sender = self.aim.sender(workload.client, declared)
            clients = sum(share > 0 for share in declared.mix.values())
        watches_sides = endpoints > 1 and self._judges_sides()
        # A second login may end the session of the only client.
        may_log_in = clients > 1 or workload.client.token is None
        spec = replace(
            declared,
            clients=clients,
            values=replace(declared.values, generated=order.generated),
            rules=self.policy.rules,
            grants=self.reserved_keys.grants_for(declared, workload),
            reservation=self.reserved_keys.reservation_for(
                declared, workload, seconds, order.keys_of_shards
            ),
            shares_keys=is_stress and (has_property or repeats_keys(declared, seconds)),
            pairs_only=is_stress and self.config.pairs_only,
            allows_side_probes=is_stress and watches_sides and may_log_in,
        )
        return PlannedLoad(spec, sender, is_aimed, watches_sides)

    def _default_clients(self, workload: Workload, endpoints: int) -> int:
        facts, is_counted = self.config.declaration.facts, workload.operations is not None
        if self.notes.is_running_system:
            return default_clients_of_running_system(facts, self.config.run, is_counted=is_counted)
        return default_clients(endpoints, is_counted=is_counted)

    def _clumps(self, workload: Workload, order: LoadOrder) -> ClumpSender:
        rng, stream = self.config.rng, self.policy.stream_of(workload)
        own = partial(rng, "clumps", stream, len(self.phases.blocks))
        return ClumpSender(own, partial(rng, "beat"), is_alone=order.is_alone)

    def _is_aimed(self, declared: LoadSpec, seconds: float | None) -> bool:
        is_open = seconds is None and declared.rate is None and declared.limit is None
        if self.config.is_aimed and not is_open:
            reason = "it has a duration, a `rate` or a number of `operations`"
            self.aim.remark(f"`{declared.name}` meets the faults only at random, as {reason}")
        return self.config.is_aimed and is_open

    def _judges_sides(self) -> bool:
        """A declared run leaves the sides to its stress run, if it has one."""
        declaration = self.config.declaration
        if not has_sides(declaration.facts):
            return False
        if declaration.stress is None and self.notes.is_running_system:
            return True
        return self.config.run is Run.STRESS or declaration.stress is False


def _check_limits(spec: LoadSpec, seconds: float | None) -> None:
    """Raise CannotRun for a load that is too large. `seconds` is None if it may end earlier."""
    size = check_limit(limits.LOAD_VALUE_SIZE, spec.values.high or spec.values.low or 0)
    check_limit(limits.BYTES_IN_FLIGHT, check_limit(limits.CLIENTS, spec.clients) * size)
    check_limit(limits.of_keys(spec.keys.distribution), spec.keys.count)
    check_limit(limits.TRANSACTION_STEPS, spec.steps.high)
    check_limit(limits.OPERATIONS, spec.limit or 0)
    if spec.rate is not None:
        check_limit(limits.RATE, max(spec.rate.start, spec.rate.end))
        due = round(min(spec.rate.due(seconds or 0.0), spec.most))
        check_limit(limits.BYTES_WRITTEN, check_limit(limits.OPERATIONS, due) * size)
