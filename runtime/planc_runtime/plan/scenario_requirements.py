"""Detection of the fault kinds, measurements and user code that a scenario uses, before it runs.

A generated module declares them in its decorators, except for needs that are evident in the body.
For a hand-written module, or one from the first release, all are inferred from the body's bytecode.
"""

from __future__ import annotations

import dis
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from types import CodeType
from typing import Any

from planc_runtime.plan.bytecode_facts import _codes
from planc_runtime.plan.entities import Client, StateMachine, Workload
from planc_vocabulary.scenario_needs import needs_among

_ATTRIBUTE = "planc_needs"


@dataclass(frozen=True, slots=True)
class ScenarioRequirements:
    words: tuple[str, ...] = ()
    """Functions of `planc_runtime.api`: faults, and measures that are read from the nodes."""
    functions: tuple[str, ...] = ()
    """User functions, as "module:function"."""
    clients: tuple[Client, ...] = ()
    """Clients that are declared `over python`."""


def declare_requirements(
    body: Callable[..., Any], words: Sequence[str], python: Sequence[str | Client]
) -> None:
    """Attach the requirements that a generated module declares to a scenario's body."""
    functions = tuple(each for each in python if isinstance(each, str))
    clients = tuple(each for each in python if isinstance(each, Client))
    setattr(body, _ATTRIBUTE, ScenarioRequirements(tuple(words), functions, clients))


def evident_needs(body: Callable[..., Any]) -> tuple[str, ...]:
    """Return the faults and measures that a body calls itself, and not through a named fault."""
    codes = _codes(body.__code__, {}, set())
    return needs_among(name for code in codes for name in _api_names(code))


def requirements_of(body: Callable[..., Any]) -> ScenarioRequirements:
    """Return the declared or inferred requirements of a scenario's body."""
    declared = getattr(body, _ATTRIBUTE, None)
    return declared if isinstance(declared, ScenarioRequirements) else _infer_from_bytecode(body)


def _infer_from_bytecode(body: Callable[..., Any]) -> ScenarioRequirements:
    words: dict[str, None] = {}
    functions: dict[str, None] = {}
    clients: dict[Client, None] = {}
    names = body.__globals__
    for code in _codes(body.__code__, names, set()):
        words.update(dict.fromkeys(_api_names(code)))
        functions.update(dict.fromkeys(_functions(code)))
        for name in code.co_names:
            match names.get(name):
                case Client() as client:
                    clients[client] = None
                case Workload(client=client) | StateMachine(client=client):
                    clients[client] = None
    python = tuple(client for client in clients if client.python is not None)
    return ScenarioRequirements(tuple(words), tuple(functions), python)


def _api_names(code: CodeType) -> Iterator[str]:
    """Yield the attributes that the code loads from `planc`, ignoring those of other objects."""
    owner = ""
    for instruction in dis.get_instructions(code):
        if instruction.opname == "EXTENDED_ARG":
            continue
        if owner == "planc" and isinstance(instruction.argval, str):
            yield instruction.argval
        owner = str(instruction.argval) if "GLOBAL" in instruction.opname else ""


def _functions(code: CodeType) -> Iterator[str]:
    """Yield the references passed to `.python(`: the first string constant after that name."""
    awaited = False
    for instruction in dis.get_instructions(code):
        if instruction.argval == "python" and "CONST" not in instruction.opname:
            awaited = True
        elif awaited and isinstance(instruction.argval, str):
            awaited = False
            if ":" in instruction.argval:
                yield instruction.argval
