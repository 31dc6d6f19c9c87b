"""Placeholders for objects that are pickled by reference between the engine and a worker.

These functions are never called: the receiving side substitutes its own function of the same name.
"""

from __future__ import annotations

from typing import Any, NoReturn


def _strange(name: str) -> NoReturn:
    raise LookupError(f"this process cannot resolve references to {name}")


def the_history() -> Any:
    """Refer to the scenario's history."""
    _strange("history")


def operation_at(index: int) -> Any:
    """Refer to an operation of that history."""
    _strange("operations")


def node_again(machine: str) -> Any:
    """Refer to a node of the scenario."""
    _strange("nodes")


def kept_again(number: int) -> Any:
    """Refer to an object that stayed in the worker."""
    _strange("objects")
