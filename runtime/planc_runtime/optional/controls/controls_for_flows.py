"""Derivation of the deliberate defects that an `expect` in a flow must detect."""

from __future__ import annotations

from planc_runtime.engine.control_hooks import FlowCheck
from planc_runtime.optional.controls.controls_for_conditions import is_permissive
from planc_runtime.optional.controls.detection_requirement_types import (
    CheckedPart,
    Requirement,
    Requirements,
)
from planc_runtime.plan.expr import subexpressions
from planc_runtime.plan.flows import Flow, FlowCall, FlowExpect
from planc_vocabulary.controls.argument_parser import ControlSettings
from planc_vocabulary.controls.catalog import READS, WRITES
from planc_vocabulary.controls.conditions import CONDITIONS
from planc_vocabulary.controls.controls_by_property import FLOW_CONTROL


def flow_requirements(check: FlowCheck) -> Requirements:
    items = (_of_examined_values(check), _of_own_writes(check))
    return Requirements(items, "it examines no response", tuple(CONDITIONS))


def _of_examined_values(check: FlowCheck) -> Requirement:
    client = check.workload.client
    flow = client.operations[check.flow].action
    assert isinstance(flow, Flow)
    earlier = flow.steps[: flow.steps.index(check.step)]
    parts = list(subexpressions(check.step.condition))
    names = flow.sources([check.step.condition])
    calls = [step for step in earlier if isinstance(step, FlowCall) and step.name in names]
    # Another `expect`, or an `until`, can stop a flow with a wrong value before it gets here.
    has_rival = sum(isinstance(step, FlowExpect) for step in flow.steps) > 1
    # A wrong value can also make a flow take another path, or stop it at a `let`.
    is_guarded = has_rival or not flow.is_plain or any(step.until is not None for step in calls)
    operations = frozenset(f"{client.name}.{step.operation}" for step in calls)
    return Requirement(
        ControlSettings(FLOW_CONTROL, operations=operations),
        CheckedPart(frozenset({check.workload.name})),
        shared=is_guarded or any(map(is_permissive, parts)),
        relevant=bool(calls),
    )


def _of_own_writes(check: FlowCheck) -> Requirement:
    """Require a flow that reads what it has written to notice if the write is dropped."""
    client = check.workload.client
    verbs = [client.operations[each].meaning.verb for each in client.operations_within(check.flow)]
    written = next((at for at, verb in enumerate(verbs) if at and verb in WRITES), len(verbs))
    return Requirement(
        ControlSettings("dropped-writes"),
        CheckedPart(frozenset({check.workload.name})),
        shared=True,
        relevant=not READS.isdisjoint(verbs[written:]),
    )
