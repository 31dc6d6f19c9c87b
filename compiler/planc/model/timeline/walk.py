"""The walk that gives each statement of a scenario its earliest and latest time.

It follows the rules of docs/reference/meaning.md, and expands `steps` and declared faults. Of a
loop with equal rounds, it keeps the first and the last, since the others add no new situation.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from math import ceil, inf

from planc import model as m
from planc.model.timeline.times import ZERO, Guesses, Time, last_of, one_of
from planc.model.timeline.values import Values

LOOPS = (m.RepeatTimes, m.RepeatEvery, m.RepeatUntil, m.For)
BRANCHES = (m.Pick, m.When)
_MOST_STATEMENTS = 20_000
"""The limit on the expansion of loops and declared faults, which can be exponential."""
_SHORTEST_PERIOD = 0.001
"""The runtime pauses at least this long between two rounds of `repeat every`."""
_DIAGRAM = Guesses()


class Ending(Enum):
    """What ends a statement itself, apart from the statements inside it."""

    AS_PLANNED = auto()
    BY_DEADLINE = auto()
    """It waits for a condition, so it can end at any time before its deadline."""
    WHEN_DONE = auto()
    """It takes as long as the system needs, as a call does."""


@dataclass(eq=False)
class Timed[V: Values]:
    """One execution of a statement, with its times."""

    statement: m.Statement
    values: V
    parent: Timed[V] | None
    index: int
    """Which of its parent's `bodies` contains it."""
    block: Timed[V] | None
    """The `run` or `over` around it."""
    offset: Time
    """Its start, counted from the start of that block, or else of the scenario."""
    length: Time = ZERO
    """How long the next line waits for it."""
    duration: Time | None = None
    """The time after its `for` or `within`. A fault in a block lasts while the next line runs."""
    count: Time | None = None
    """The number of its rounds, if it is a loop whose rounds are equal."""
    ending: Ending = Ending.AS_PLANNED
    bodies: list[list[Timed[V]]] = field(default_factory=list)
    """Its statements, with a list for each branch or round."""

    @property
    def start(self) -> Time:
        """Its start, counted from the start of the scenario."""
        return self.block.start + self.offset if self.block else self.offset

    @property
    def end(self) -> Time:
        return self.start + self.length

    @property
    def children(self) -> list[Timed[V]]:
        return [*body for body in self.bodies]

    @property
    def path(self) -> list[Timed[V]]:
        """The statements around it from the outermost inwards, and then itself."""
        return [*self.parent.path, self] if self.parent else [self]

    @property
    def is_later_round(self) -> bool:
        """Whether it stands directly in a loop, in another round than the first."""
        return self.index > 0 and isinstance(self.parent and self.parent.statement, LOOPS)


def timed_statements[V: Values](
    body: Sequence[m.Statement],
    find: Callable[[str], object],
    values: V,
    guesses: Guesses = _DIAGRAM,
) -> list[Timed[V]]:
    """Return a scenario's statements with their times. `find` returns the declaration of a key."""
    return _Walk[V](find, guesses).body(body, values, None, ZERO)[0]


def flattened[V: Values](statements: Iterable[Timed[V]]) -> Iterator[Timed[V]]:
    """Yield statements and those inside them in the plan's order, with each loop's first round."""
    for each in statements:
        if not each.is_later_round:
            yield each
            yield from flattened(each.children)


class _Walk[V: Values]:
    """Each method that adds statements to a parent returns the time that they take."""

    def __init__(self, find: Callable[[str], object], guesses: Guesses) -> None:
        self._find = find
        self._guesses = guesses
        self._gap = Time(0.0, 0.0, guesses.statement)
        self._count = 0
        self._open: set[str] = set()
        """The keys of the `steps` and faults that are being expanded."""

    @property
    def _is_spent(self) -> bool:
        return self._count > _MOST_STATEMENTS

    def body(
        self, body: Sequence[m.Statement], values: V, parent: Timed[V] | None, offset: Time
    ) -> tuple[list[Timed[V]], Time]:
        """Return the statements of one block, and the time that they take."""
        outer = parent.statement if parent else None
        is_timeline = isinstance(outer, m.Run | m.Over)
        block = parent if is_timeline or parent is None else parent.block
        index = len(parent.bodies) if parent else 0
        found: list[Timed[V]] = []
        elapsed, total = self._gap, ZERO
        for statement in body:
            self._count += 1
            if self._is_spent and self._open:
                break
            timed = Timed(statement, values, parent, index, block, offset + elapsed)
            timed.length = self._length(timed)
            found.append(timed)
            values = values.after(statement)
            total = last_of((total, elapsed + timed.length))
            if is_timeline:
                elapsed += self._gap
            elif not isinstance(outer, m.Together):
                elapsed += timed.length + self._gap
        return found, total

    def _add(
        self,
        parent: Timed[V],
        body: Sequence[m.Statement],
        offset: Time,
        values: V | None = None,
    ) -> Time:
        statements, length = self.body(body, values or parent.values, parent, offset)
        parent.bodies.append(statements)
        return length

    def _length(self, timed: Timed[V]) -> Time:
        """Fill in the details of a statement, and return how long the next line waits for it."""
        match statement := timed.statement:
            case m.Run() | m.Over():
                return self._timeline(timed, statement)
            case m.At():
                timed.offset = self._amount(statement.when, timed.values, 0.0)
                self._add(timed, statement.body, timed.offset)
            case m.Together():
                return self._add(timed, statement.body, timed.offset)
            case m.Within():
                return self._within(timed, statement)
            case m.When():
                bodies = (statement.body, statement.otherwise)
                return one_of([self._add(timed, each, timed.offset) for each in bodies])
            case m.Pick():
                return self._pick(timed, statement)
            case m.RepeatTimes():
                count = self._amount(statement.times, timed.values, self._guesses.unknown_rounds)
                return self._rounds(timed, statement, timed.values, count)
            case m.For():
                return self._loop(timed, statement)
            case m.RepeatUntil():
                return self._repeat_until(timed, statement)
            case m.RepeatEvery():
                self._repeat_every(timed, statement)
            case m.FaultUse():
                return self._use(timed, statement)
            case m.FaultInjection():
                return self._fault(timed, statement)
            case m.Wait(duration=duration) | m.Stays(duration=duration):
                timed.duration = self._amount(duration, timed.values, self._guesses.unknown_wait)
                return timed.duration
            case (
                m.Eventually(within=within)
                | m.WaitUntil(within=within)
                | m.Bind(poll=m.WaitUntil(within=within))
                | m.Expect(
                    expectation=m.ExpectAppears(within=within) | m.ExpectAgrees(within=within)
                )
            ):
                limit = self._amount(within, timed.values, self._guesses.unknown_wait)
                return self._wait(timed, limit)
            case m.ExploreTogether():
                return self._wait(timed, Time.of(statement.limit))
            case m.Explore() | m.Play():
                timed.ending = Ending.WHEN_DONE
                return Time(0.0, inf, self._guesses.unknown_wait)
            case m.Invoke() | m.Bind() if statement.call is not None:
                timed.ending = Ending.WHEN_DONE
        return ZERO

    def _amount(self, number: m.Expression | None, values: V, guess: float) -> Time:
        """Return a duration or a count, with `guess` as the estimate if it is unknown."""
        bounds = values.bounds(number) if number else None
        if bounds is None:
            return Time(0.0, inf, guess)
        low, high = bounds
        return Time(low, high, low + (high - low) * self._guesses.place_in_range)

    def _wait(self, timed: Timed[V], limit: Time) -> Time:
        timed.ending, timed.duration = Ending.BY_DEADLINE, limit
        return Time(0.0, limit.latest, limit.estimate * self._guesses.share_of_deadline)

    # --- blocks ---------------------------------------------------------------------------------

    def _timeline(self, timed: Timed[V], block: m.Run | m.Over) -> Time:
        stated = self._amount(block.duration, timed.values, self._guesses.unknown_length)
        timed.duration = timed.length = stated
        self._add(timed, block.body, ZERO)
        if block.duration is None:
            # The run ends when its workloads and its statements have ended.
            timed.ending = Ending.WHEN_DONE
            ends = (
                each.offset.estimate + max(each.length.estimate, (each.duration or ZERO).estimate)
                for each in flattened(timed.children)
            )
            return replace(stated, estimate=max((stated.estimate, *ends)))
        if isinstance(block, m.Run) and block.until is not None:
            timed.ending = Ending.BY_DEADLINE
            return replace(stated, earliest=0.0)
        return stated

    def _within(self, timed: Timed[V], block: m.Within) -> Time:
        """A deadline takes no time of its own, but no line follows a block that has missed it."""
        timed.duration = self._amount(block.within, timed.values, self._guesses.unknown_wait)
        length, limit = self._add(timed, block.body, timed.offset), timed.duration.latest
        return Time(*(min(e, limit) for e in (length.earliest, length.latest, length.estimate)))

    def _pick(self, timed: Timed[V], pick: m.Pick) -> Time:
        lengths = [self._add(timed, each.body, timed.offset) for each in pick.choices]
        if pick.count is None:
            return one_of(lengths)
        # Several choices run one after another.
        return replace(one_of(lengths), latest=sum(each.latest for each in lengths))

    def _use(self, timed: Timed[V], use: m.FaultUse) -> Time:
        declared = self._find(use.key)
        if not isinstance(declared, m.FaultDeclaration) or use.key in self._open:
            return ZERO
        body, values = timed.values.inside(use, declared)
        self._open.add(use.key)
        length = self._add(timed, body, timed.offset, values)
        self._open.remove(use.key)
        return length

    def _fault(self, timed: Timed[V], fault: m.FaultInjection) -> Time:
        if fault.duration is not None and not _is_call(fault.duration, "for_good"):
            guess = self._guesses.unknown_length
            timed.duration = self._amount(fault.duration, timed.values, guess)
        if timed.block is not None or fault.trigger is not None:
            return ZERO
        sides = (fault.links.a,) if fault.links else fault.targets
        if fault.every is None and not any(_is_call(each, "each") for each in sides):
            return timed.duration or ZERO
        # The fault affects one node after another.
        count = timed.values.target_count(fault)
        turns = Time(0.0, inf, 0.0) if count is None else Time.of(max(0, count - 1))
        pause = self._amount(fault.every, timed.values, 0.0)
        return replace(pause * turns + (timed.duration or ZERO), latest=inf)

    # --- loops ----------------------------------------------------------------------------------

    def _loop(self, timed: Timed[V], loop: m.For) -> Time:
        listed = None if loop.generated else timed.values.in_each_round(loop)
        if listed is None:
            values, count = timed.values.in_any_round(loop)
            if count is None or loop.largest or loop.generated:
                return self._rounds(timed, loop, values, self._unknown_count)
            return self._rounds(timed, loop, values, Time.of(count))
        total = ZERO
        for values in listed:
            if self._is_spent:
                break
            begin = ZERO if loop.together else total
            length = self._add(timed, loop.body, timed.offset + begin, values)
            total = last_of((total, begin + length))
        return total

    @property
    def _unknown_count(self) -> Time:
        return Time(0.0, inf, self._guesses.unknown_rounds)

    def _rounds(
        self, timed: Timed[V], loop: m.RepeatTimes | m.RepeatUntil | m.For, values: V, count: Time
    ) -> Time:
        timed.count = count
        each = self._add(timed, loop.body, timed.offset, values)
        is_concurrent = not isinstance(loop, m.RepeatUntil) and loop.together
        if count.estimate > 1 and not self._is_spent:
            earlier = Time(max(0.0, count.earliest - 1), count.latest - 1, count.estimate - 1)
            begin = ZERO if is_concurrent else each * earlier
            self._add(timed, loop.body, timed.offset + begin, values)
        if is_concurrent:
            return each if count.earliest else replace(each, earliest=0.0)
        return each * count

    def _repeat_until(self, timed: Timed[V], loop: m.RepeatUntil) -> Time:
        limit = self._amount(loop.within, timed.values, self._guesses.unknown_wait)
        waited = self._wait(timed, limit)
        rounds = self._rounds(timed, loop, timed.values, self._unknown_count)
        # A round that has started before the deadline may finish.
        last_round = sum(each.length.latest for each in timed.bodies[0])
        return Time(0.0, waited.latest + last_round, max(waited.estimate, rounds.estimate))

    def _repeat_every(self, timed: Timed[V], loop: m.RepeatEvery) -> None:
        """Add the first round, and the last one that starts before the end of the block."""
        each = self._add(timed, loop.body, timed.offset)
        if timed.block is None or self._is_spent:
            return
        left = timed.block.length.estimate - timed.offset.estimate
        every = self._amount(loop.every, timed.values, 0.0).exact
        if every is None:
            last = left - _SHORTEST_PERIOD
        else:
            period = max(every, each.estimate, _SHORTEST_PERIOD)
            last = (ceil(left / period) - 1) * period
        if last > 0:
            begin = timed.offset.estimate + last
            self._add(
                timed, loop.body, Time(timed.offset.earliest, timed.block.length.latest, begin)
            )


def _is_call(expression: m.Expression, function: str) -> bool:
    return isinstance(expression, m.Apply) and expression.function == function
