"""Copies of model nodes in which some descendants are replaced."""

from collections.abc import Callable

from planc.model.base import Part


def rewritten[P: Part](part: P, replacement: Callable[[Part], Part]) -> P:
    """Return a copy of a node in which `replacement` has mapped each descendant, leaves first."""

    def visit(value: object) -> object:
        if isinstance(value, Part):
            return replacement(rewritten(value, replacement))
        return tuple(map(visit, value)) if type(value) is tuple else value

    return part.changed(**{name: visit(value) for name, value in part.__dict__.items()})
