"""Derivation of the deliberate defects (negative controls) that a boolean expectation must detect.

The requirements follow from what a condition reads: the response to a call, or the state of nodes.
A condition says less about its purpose than a property does, so most of its requirements are shared
with the scenario's other checks.

A response that succeeded needs `error-responses`, and a rejected one `false-successes`. A value
that an earlier step wrote needs `dropped-writes`, and also `lost-data` if a node was stopped
meanwhile. Reading it on another node, or `same(...)` of nodes, needs `isolated-replicas`. Any
response, status or role after a fault needs `no-recovery`.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.mutate.detection_requirement_types import (
    CheckedPart,
    Requirement,
    Requirements,
)
from planc_runtime.mutate.key_matching import body_values, same_key
from planc_runtime.mutate.run_interface import Run, injected_faults
from planc_runtime.plan.declarations.entities import Cluster
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.compound_expr import Call, Either, Negate, OrNone
from planc_runtime.plan.expressions.expr import Binary, Expr, Field, NamedValue, Var, subexpressions
from planc_runtime.plan.expressions.node_targets import InRole, OneNode
from planc_runtime.plan.functions.builtin_functions import CountBy
from planc_runtime.plan.values.nodeset import NodeSet
from planc_vocabulary.controls.argument_parser import ControlSettings
from planc_vocabulary.controls.catalog import DELIVERIES, READS, WRITES
from planc_vocabulary.faults import HEALED_BY_START

_REMOVALS = frozenset({"delete", "remove"})


@dataclass(frozen=True, slots=True)
class LoggedCall:
    line: int
    verb: str
    key: str
    time: float
    ok: bool
    has_value: bool = False
    node: str | None = None
    payload: Any = None
    body: str = ""
    """The body of the response to an `http` step."""

    def reads(self, write: LoggedCall) -> bool:
        if same_key(self.key, write.key):
            return True
        # Only its value identifies a write without a key, and a number may match by coincidence.
        if write.key or not self.body or not isinstance(write.payload, str | dict | list):
            return False
        return canonical(write.payload) in body_values(self.body)


@dataclass(slots=True)
class CallLog:
    """The calls and `http` steps that the plan has made."""

    calls: list[LoggedCall] = field(default_factory=list)
    explorations: frozenset[int] = frozenset()
    """The lines of the `explore` statements."""

    def last_at(self, line: int) -> LoggedCall | None:
        return next((call for call in reversed(self.calls) if call.line == line), None)

    def write_seen_by(self, read: LoggedCall) -> LoggedCall | None:
        """Return the call whose write a read has found, if there is one."""
        if read.verb not in READS | DELIVERIES or not read.has_value:
            return None
        for call in reversed(self.calls):
            if call.ok and call.verb in WRITES and call.time <= read.time and read.reads(call):
                return None if call.verb in _REMOVALS else call
        return None


def condition_requirements(condition: Any, line: int, log: CallLog, run: Run) -> Requirements:
    parts = list(subexpressions(condition))
    lines = {
        run.line(p.location).number
        for p in parts
        if isinstance(p, NamedValue) and p.location is not None
    }
    lines |= {line for part in parts if isinstance(part, CallCondition)}
    calls = [call for number in sorted(lines) if (call := log.last_at(number)) is not None]
    faults = injected_faults(run)
    items = [*_of_responses(parts, calls), *_of_stored_data(calls, log, run)]
    called_after_fault = any(call.time >= faults[0].record.start for call in calls if faults)
    of_nodes = _reads_node_state(parts)
    settings = ControlSettings("no-recovery")
    relevant = called_after_fault or (of_nodes and bool(faults))
    items.append(Requirement(settings, shared=True, relevant=relevant))
    if of_nodes and any(isinstance(part, Call) and part.name == "same" for part in parts):
        items.append(Requirement(ControlSettings("isolated-replicas"), shared=True))
    if of_nodes:
        return Requirements(tuple(items), "it checks the state of nodes before any fault")
    return Requirements(tuple(items), "it checks neither a response nor the state of a node")


def _of_responses(parts: list[Expr], calls: list[LoggedCall]) -> Iterator[Requirement]:
    """Require a check that expects success to detect errors, and a check that expects rejection to
    detect false successes.
    """
    all_lines = frozenset(call.line for call in calls)
    mixed = len({call.ok for call in calls}) > 1
    for name, ok in (("error-responses", True), ("false-successes", False)):
        lines = frozenset(call.line for call in calls if call.ok == ok)
        yield Requirement(
            ControlSettings(name, load=False, lines=lines),
            CheckedPart(lines=all_lines or frozenset({-1})),
            shared=mixed or any(map(is_permissive, parts)),
            relevant=bool(lines),
        )


def is_permissive(part: Expr) -> bool:
    """Return whether a subexpression excludes only one value, so that most responses satisfy it."""
    match part:
        case Negate() | Either() | OrNone() | Binary(symbol="!="):
            return True
        case Field(key=str("latency")) | Var(name="latency"):
            return True
    return False


def _of_stored_data(calls: list[LoggedCall], log: CallLog, run: Run) -> Iterator[Requirement]:
    """Require a scenario that reads back its writes to detect missing data."""
    pairs = [(write, read) for read in calls if (write := log.write_seen_by(read)) is not None]
    stops = [f.record.start for f in injected_faults(run) if f.kind in HEALED_BY_START]
    relevant = {
        "dropped-writes": bool(pairs),
        "lost-data": any(write.time <= at <= read.time for write, read in pairs for at in stops),
        "isolated-replicas": any(write.node != read.node for write, read in pairs),
    }
    for name, is_relevant in relevant.items():
        yield Requirement(ControlSettings(name), shared=True, relevant=is_relevant)


def _reads_node_state(parts: list[Expr]) -> bool:
    for part in parts:
        match part:
            case InRole() | CountBy() | Call(name="role" | "running"):
                return True
            case Field(key=str("status" | "role" | "running"), owner=owner) if names_nodes(owner):
                return True
    return False


def names_nodes(expression: Expr) -> bool:
    """Return whether `x` in `x.status` is a node, because it can also be an HTTP response."""
    parts = list(subexpressions(expression))
    named = any(isinstance(part, OneNode | Cluster) for part in parts)
    return named or any(isinstance(p, NamedValue) and isinstance(p.known, NodeSet) for p in parts)
