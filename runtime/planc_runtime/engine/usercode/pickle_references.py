"""Placeholders for objects that are pickled by reference between the engine and a Python process.

These functions are never called: the receiving side substitutes its own function of the same name.
"""

from typing import Any, NoReturn


def _unresolved(name: str) -> NoReturn:
    raise LookupError(f"this process cannot resolve references to {name}")


def history_ref() -> Any:
    """Refer to the scenario's history."""
    _unresolved("history")


def operation_ref(index: int) -> Any:
    """Refer to an operation of that history."""
    _unresolved("operations")


def node_ref(machine: str) -> Any:
    """Refer to a node of the scenario."""
    _unresolved("nodes")


def object_ref(number: int) -> Any:
    """Refer to an object that stayed in the Python process."""
    _unresolved("objects")
