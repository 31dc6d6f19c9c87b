"""The place of a line in a scenario: what runs after it and beside it."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import takewhile

from planc import model as m
from planc.source.span import Span
from planc.tools.diff.normalization.side_effects import Find

_LOOPS = (m.For, m.RepeatTimes, m.RepeatUntil, m.RepeatEvery)
CHECKS = (m.Expect, m.Eventually, m.Stays)


@dataclass
class Place:
    """What surrounds a line in any of its uses, if it is in a loop or a named block."""

    later: list[m.Statement] = field(default_factory=list)
    """The statements that wait for it."""
    beside: list[m.Statement] = field(default_factory=list)
    """The statements and loads that run at the same time."""
    checks_above: list[m.Statement] = field(default_factory=list)
    """The checks from which only other checks separate it."""
    start: m.Expression | None = None
    """The time of the `at` around it."""
    timelines: list[tuple[m.Run | m.Over, m.Expression | None]] = field(default_factory=list)
    """The blocks around it, each with that time."""
    is_outside_timelines: bool = False

    def add(self, other: Place) -> None:
        for name in ("later", "beside", "checks_above", "timelines"):
            setattr(self, name, list(dict.fromkeys([*getattr(self, name), *getattr(other, name)])))
        self.start = self.start or other.start
        self.is_outside_timelines |= other.is_outside_timelines


def place_of(span: Span, scenario: m.Scenario, find: Find) -> Place:
    """Return the place of the innermost statement around a span. It is empty if none runs."""
    return _Search(span, find).in_block(scenario.body) or Place()


class _Search:
    def __init__(self, span: Span, find: Find) -> None:
        self._span, self._find = span, find
        self._of_named_blocks: dict[str, Place | None] = {}

    def in_block(self, body: Sequence[m.Statement], *, is_concurrent: bool = False) -> Place | None:
        found = None
        for position, statement in enumerate(body):
            if (inner := self._in_statement(statement)) is not None:
                above, below = body[:position], list(body[position + 1 :])
                found = found or Place()
                found.add(inner)
                if is_concurrent:
                    found.add(Place(beside=[*above, *below]))
                else:
                    checks = takewhile(self._is_check, reversed(above))
                    found.add(Place(later=below, checks_above=list(checks)))
        return found

    def _is_check(self, statement: m.Statement) -> bool:
        """A block may end with a check, and a `let` of a value does not part two checks."""
        is_value = isinstance(statement, m.Bind) and statement.call is None
        return is_value or isinstance(statement, (*CHECKS, m.FaultUse, m.When, m.For, m.Within))

    def _in_statement(self, statement: m.Statement) -> Place | None:
        own = statement.span
        is_around = own.path == self._span.path and own.start <= self._span.start
        is_around = is_around and self._span.end <= own.end
        found = None
        for inner in filter(None, self._in_blocks_of(statement)):
            found = found or Place()
            found.add(inner)
        if found is None:
            start = statement.when if isinstance(statement, m.At) else None
            return Place(start=start, is_outside_timelines=True) if is_around else None
        if isinstance(statement, _LOOPS):
            found.later.append(statement)
        elif isinstance(statement, m.At):
            found.start = statement.when
        elif isinstance(statement, m.Run | m.Over):
            found.timelines.append((statement, found.start))
            found.beside.append(statement.changed(body=()))
            found.start, found.is_outside_timelines = None, False
        return found

    def _in_blocks_of(self, statement: m.Statement) -> Iterator[Place | None]:
        if isinstance(statement, m.FaultUse):
            if statement.key not in self._of_named_blocks:
                body = getattr(self._find(statement.key), "body", ())
                self._of_named_blocks[statement.key] = self.in_block(body)
            yield self._of_named_blocks[statement.key]
        is_concurrent = isinstance(statement, m.Run | m.Over | m.Together | m.ExploreTogether)
        for owner in (statement, *getattr(statement, "choices", ())):
            for name in ("body", "otherwise", "incidents"):
                yield self.in_block(getattr(owner, name, ()), is_concurrent=is_concurrent)
