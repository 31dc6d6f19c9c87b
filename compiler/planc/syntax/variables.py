"""Queries about the variables that a parsed statement defines and updates."""

from collections.abc import Iterable, Iterator

from planc.syntax import nodes as n
from planc.syntax.traversal import fields, walk


def definitions(statement: object) -> Iterator[n.Let]:
    """Yield the `let`s whose names are visible after a statement."""
    if isinstance(statement, n.Let):
        yield statement
    elif isinstance(statement, n.Together):
        for each in statement.body:
            yield from definitions(each)


def defined_names(statement: object) -> set[str]:
    """Return the names that those `let`s define."""
    return {name.id for each in definitions(statement) for name in bound_names(each.name)}


def updated_names(root: object) -> set[str]:
    """Return the outer variables that a statement, or a tuple of them, changes with `set`."""
    if isinstance(root, n.Assign):
        return {each.id for each in bound_names(root.name)}
    parts = tuple(fields(root).values()) if isinstance(root, n.Node) else root
    found, own = set[str](), set[str]()
    if type(parts) is tuple:
        for each in parts:
            found |= updated_names(each) - own
            own.update(defined_names(each))
    return found


def written_names(statement: n.Node) -> set[str]:
    """Return the variables whose values after a statement may come from it."""
    return defined_names(statement) | updated_names(statement)


def with_clean_up_last(lines: Iterable[n.Node]) -> list[n.Node]:
    """Return the lines of a scenario in the order in which they see each other's names."""
    return sorted(lines, key=lambda each: isinstance(each, n.AfterScenario))


def bound_names(name: n.Name) -> list[n.Name]:
    """Return the names that a `let` or a `for` defines, such as both of `for k, v in ...`."""
    return [each for each in walk(name) if type(each) is n.Name]
