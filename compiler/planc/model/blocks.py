"""Queries about the blocks of statements: what they contain, define and require of their place."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import islice
from typing import Any

from planc import model as m

_MOST_INLINED = 2_000
"""Blocks that use each other can stand for exponentially many statements."""


def outside_timelines(body: Iterable[m.Statement]) -> Iterator[m.Statement]:
    """Yield statements and those nested in them, except the contents of `run` and `over`."""
    for statement in body:
        yield statement
        match statement:
            case m.When():
                yield from outside_timelines((*statement.body, *statement.otherwise))
            case m.Pick():
                for choice in statement.choices:
                    yield from outside_timelines(choice.body)
            case m.At() | m.Together() | m.For() | m.Within():
                yield from outside_timelines(statement.body)
            case m.RepeatTimes() | m.RepeatEvery() | m.RepeatUntil():
                yield from outside_timelines(statement.body)


def checks_filtered_items(loop: m.For) -> bool:
    """Return whether a loop is another spelling of `all`, over a list that a filter may empty."""
    if isinstance(loop.values, m.ListOf | m.Interval | m.Apply) or loop.values.type == "cluster":
        return False
    steps = list(outside_timelines(loop.body))
    return any(isinstance(each, m.Expect) for each in steps) and all(map(_only_checks, steps))


def _only_checks(statement: m.Statement) -> bool:
    match statement:
        case m.Expect(expectation=m.ExpectCondition(), xfail="") | m.Bind(call=None) | m.When():
            return True
    return isinstance(statement, m.For) and not (statement.largest or statement.generated)


def places_of(body: Iterable[m.Statement]) -> set[m.Place]:
    """Return the places that some statements require. It is empty if they can run anywhere."""
    return {place for each in outside_timelines(body) if (place := _place_of(each))}


def _place_of(statement: m.Statement) -> m.Place | None:
    match statement:
        case m.Run() | m.Over() | m.Explore() | m.ExploreTogether() | m.Play():
            return "scenario"
        case m.For() if statement.largest or statement.generated:
            return "scenario"
        case m.At():
            return "timeline"
        case m.FaultUse():
            return statement.place
    return None


def definitions(body: Iterable[m.Statement]) -> Iterator[m.Bind]:
    """Yield the `let`s whose names belong to a block, which include those of its `together`."""
    for statement in body:
        if isinstance(statement, m.Together):
            yield from definitions(statement.body)
        elif isinstance(statement, m.Bind) and not statement.is_update:
            yield statement


def inlined(body: Iterable[m.Statement], find: Callable[[str], object]) -> Iterator[m.Statement]:
    """Yield statements, with those of `steps` in place of each use that has a `run` or an `at`.

    `find` returns the declaration of a key. The result may be cut short, so it is for estimates.
    """

    def expanded(statements: Iterable[m.Statement]) -> Iterator[m.Statement]:
        for each in statements:
            declared = find(each.key) if isinstance(each, m.FaultUse) and each.place else None
            if isinstance(each, m.FaultUse) and isinstance(declared, m.FaultDeclaration):
                yield from islice(expanded(statements_of(each, declared)), _MOST_INLINED)
            else:
                yield each

    return expanded(body)


def statements_of(use: m.FaultUse, declared: m.FaultDeclaration) -> tuple[m.Statement, ...]:
    """Return the statements of a named block, with the arguments in place of its parameters."""
    given = dict(zip(use.parameters, use.arguments, strict=False))
    return tuple(substitute_parameters(declared.body, given))


def substitute_parameters(part: Any, given: Mapping[str, m.Expression]) -> Any:
    """Substitute arguments for the parameters of a declared fault."""
    if isinstance(part, m.Reference) and part.means == "parameter" and part.name in given:
        return given[part.name]
    if isinstance(part, tuple):
        return tuple(substitute_parameters(each, given) for each in part)
    if isinstance(part, m.Item):
        values = {
            k: substitute_parameters(v, given) for k, v in part.__dict__.items() if k != "span"
        }
        return part.changed(**values)
    return part
