"""Derivation of the deliberate defects that an `always` or `never` must detect.

One that reads the status or the role of nodes needs `wrong-status`. One that reads only `running`
or `ready` needs `brief-crash`, if one of its nodes runs at its end. Neither requirement is shared.
"""

from collections.abc import Iterator
from typing import Any

from planc_runtime.engine.control_hooks import InvariantCheck
from planc_runtime.mutate.controls_for_conditions import names_nodes
from planc_runtime.mutate.detection_requirement_types import Requirement, Requirements
from planc_runtime.mutate.run_interface import Run
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.compound_expr import Call
from planc_runtime.plan.expressions.expr import (
    AsyncExpr,
    Expr,
    Field,
    Probe,
    subexpressions,
    value_of,
)
from planc_runtime.plan.expressions.node_targets import FilteredNodes, InRole
from planc_runtime.plan.functions.builtin_functions import CountBy
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet
from planc_vocabulary.controls.argument_parser import ControlSettings
from planc_vocabulary.controls.controls_by_property import INVARIANT_CONTROLS


def invariant_requirements(check: InvariantCheck, run: Run) -> Requirements:
    parts = list(subexpressions(check.condition))
    if isinstance(check.condition, CallCondition):
        return Requirements(exempt="no control is derived for a call in `always` or `never`")
    if any(isinstance(part, AsyncExpr) and part.query[0] != "ready" for part in parts):
        return Requirements(exempt="no control changes metrics, resources or what `python` returns")
    if any(map(_reads_status, parts)):
        if any(isinstance(part, AsyncExpr) for part in parts):
            return Requirements(exempt="no control changes both the status and the readiness")
        return Requirements((Requirement(ControlSettings(INVARIANT_CONTROLS["status"])),))
    # An invariant that holds while its nodes are down is not meant to forbid a crash.
    relevant = any(node.running for part in parts for node in _asked_if_running(part, run))
    requirement = Requirement(ControlSettings(INVARIANT_CONTROLS["running"]), relevant=relevant)
    return Requirements((requirement,), "it reads neither the status of a node nor that one runs")


def _reads_status(part: Expr) -> bool:
    match part:
        case InRole() | CountBy() | Call(name="role"):
            return True
        case Field(key=str("status" | "role"), owner=owner):
            return names_nodes(owner)
    return False


def _asked_if_running(part: Expr, run: Run) -> Iterator[Any]:
    match part:
        case (
            Field(key=str("running"), owner=target)
            | FilteredNodes(which="running", cluster=target)
            | Probe(what="ready", arguments=(target,))
        ):
            try:
                nodes = value_of(target, run.scope())
            except Missing:
                return
            yield from nodes if isinstance(nodes, NodeSet) else ()
