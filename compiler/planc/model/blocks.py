"""Queries about the blocks of statements: what they contain, define and require of their place."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from planc import model as m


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
            case m.At() | m.Together() | m.For():
                yield from outside_timelines(statement.body)
            case m.RepeatTimes() | m.RepeatEvery() | m.RepeatUntil():
                yield from outside_timelines(statement.body)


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
