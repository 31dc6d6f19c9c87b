"""Declarations of flows: operations that call other operations of their client in sequence."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from planc_runtime.plan.location import SourceLocation, caller_location, marked

POLL_INTERVAL = 0.1


@dataclass(frozen=True, eq=False, slots=True)
class FlowCall:
    operation: str
    arguments: tuple[Any, ...]
    name: str | None = None
    """The name under which later steps find the operation's value."""
    until: Any = None
    every: float = POLL_INTERVAL
    within: float = 0.0


@dataclass(frozen=True, eq=False, slots=True)
class FlowExpect:
    condition: Any
    location: SourceLocation | None = None


@dataclass(frozen=True, eq=False, slots=True)
class FlowWait:
    seconds: float


@dataclass(frozen=True, eq=False, slots=True)
class Flow:
    steps: tuple[FlowCall | FlowExpect | FlowWait, ...]


def flow(*steps: FlowCall | FlowExpect | FlowWait) -> Flow:
    """Describe an operation that consists of steps."""
    return Flow(steps)


def flow_call(
    operation: str,
    *arguments: Any,
    name: str | None = None,
    until: Any = None,
    every: float = POLL_INTERVAL,
    within: float = 0.0,
) -> FlowCall:
    """Describe a step that calls an operation of the flow's client, once or `until` a condition."""
    return FlowCall(operation, arguments, name, until, every, within)


def flow_expect(condition: Any, *, xfail: str = "") -> FlowExpect:
    """Describe a condition that must hold whenever a flow reaches it."""
    return FlowExpect(condition, marked(caller_location(), xfail))


def flow_wait(seconds: float) -> FlowWait:
    """Describe a pause between two steps of a flow."""
    return FlowWait(seconds)
