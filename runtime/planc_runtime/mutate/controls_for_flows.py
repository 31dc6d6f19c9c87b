"""Derivation of the deliberate defects that an `expect` in a flow must detect."""

from itertools import dropwhile

from planc_runtime.engine.control_hooks import FlowCheck
from planc_runtime.mutate.controls_for_conditions import is_permissive
from planc_runtime.mutate.detection_requirement_types import (
    CheckedPart,
    Requirement,
    Requirements,
)
from planc_runtime.plan.declarations.flows import Flow, FlowCall, FlowExpect
from planc_runtime.plan.expressions.expr import subexpressions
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
    # If a wrong value can stop the flow before this line, any check may detect the defect in its
    # place. Another `expect` can stop it, and so can an `until`, a branch or a `let`.
    has_other_expect = sum(isinstance(step, FlowExpect) for step in flow.steps) > 1
    has_until = any(step.until is not None for step in calls)
    may_stop_earlier = has_other_expect or has_until or not flow.is_plain
    # A condition such as `!=` also holds for most wrong values.
    may_accept_wrong_value = any(map(is_permissive, parts))
    operations = frozenset(f"{client.name}.{step.operation}" for step in calls)
    return Requirement(
        ControlSettings(FLOW_CONTROL, operations=operations),
        CheckedPart(frozenset({check.workload.name})),
        shared=may_stop_earlier or may_accept_wrong_value,
        relevant=bool(calls),
    )


def _of_own_writes(check: FlowCheck) -> Requirement:
    """Require a flow that reads what it has written to notice if the write is dropped."""
    client = check.workload.client
    _flow, *called = client.operations_within(check.flow)
    verbs = (client.operations[each].meaning.verb for each in called)
    from_first_write = dropwhile(lambda verb: verb not in WRITES, verbs)
    return Requirement(
        ControlSettings("dropped-writes"),
        CheckedPart(frozenset({check.workload.name})),
        shared=True,
        relevant=not READS.isdisjoint(from_first_write),
    )
