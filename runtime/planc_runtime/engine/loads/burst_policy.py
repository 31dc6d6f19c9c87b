"""Policy that decides whether a load sends bursts, and of which shape."""

from __future__ import annotations

from planc_runtime.engine.loads.flow_expectations import flow_checks
from planc_runtime.engine.replay_command import simulator_version
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.plan.entities import Workload
from planc_runtime.plan.scenario_requirements import names_in
from planc_runtime.workloads.spec import IN_TURN, BurstShape, LoadSpec
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.operation_semantics import UNIQUE_ROLES
from planc_vocabulary.simulator_versions import SEEKS_CONDITIONS

_PROPERTIES = frozenset({"is_", "no_acknowledged_write_is_lost"})
_OF_DATA = _PROPERTIES | {"history", "appears", "agrees", "call", "do_call"}
"""The names by which a generated module examines what the operations have done."""
_MEASURES = frozenset(row.function or "measure" for row in MEASURES.values() if not row.of_nodes)
_SIZE = 4
"""A race for the last item needs a burst at that moment, so most operations are in one."""
_CLOSED_LOOP_OPERATIONS = 1000
"""The number of operations that is assumed if neither a rate nor a limit gives it."""


def seeks_conditions(config: ScenarioConfig) -> bool:
    """Return whether loads may send bursts and return to nodes. A pinned seed keeps its history."""
    version = simulator_version(config.declaration, config.options)
    return version is None or version >= SEEKS_CONDITIONS


def burst_shape(
    config: ScenarioConfig, workload: Workload, spec: LoadSpec, seconds: float | None
) -> BurstShape | None:
    """Return the bursts of a load, or None if its scenario only measures it."""
    names = names_in(config.declaration.body)
    checked_flows = {name for name, _ in flow_checks(workload)}
    measured = not _MEASURES.isdisjoint(names)
    examines_data = bool(checked_flows) or not _OF_DATA.isdisjoint(names)
    if spec.clients < 2 or not seeks_conditions(config) or (measured and not examines_data):
        return None
    if any(_reads_own_value(spec, name) for name in checked_flows):
        size = min(_SIZE, spec.clients, spec.keys.count)
        return BurstShape(size, same_key=False, measured=measured)
    same_key = not _PROPERTIES.isdisjoint(names) or _repeats_keys(spec, seconds)
    return BurstShape(min(_SIZE, spec.clients), same_key=same_key, measured=measured)


def _reads_own_value(spec: LoadSpec, flow: str) -> bool:
    """Return whether a flow may expect that its key still holds the value that it wrote."""
    roles = spec.operations[flow].meaning.roles
    return "key" in roles and not UNIQUE_ROLES.isdisjoint(roles)


def _repeats_keys(spec: LoadSpec, seconds: float | None) -> bool:
    """Return whether a load uses some key twice by itself. If not, a plan may rely on that."""
    if spec.rate is not None and seconds is not None:
        operations = min(spec.most, spec.rate.due(seconds))
    else:
        operations = min(spec.most, _CLOSED_LOOP_OPERATIONS)
    return spec.keys.distribution not in IN_TURN and operations**2 >= 10 * spec.keys.count
