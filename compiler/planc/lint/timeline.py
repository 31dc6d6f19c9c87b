"""A scenario's workloads, faults and checks on its timeline, as the lint rules read them.

Times are relative to the start of the enclosing `run` or `over`. A statement that depends on
randomness or on the run (`pick`, `repeat every`, `when`, random times) has no time or is not
`certain`. Rules that need this information skip such statements.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from planc import model as m
from planc.lint.static_values import Declarations, number
from planc.model.timeline import BRANCHES, LOOPS, Constants, Timed, timed_statements
from planc.vocabulary import FAULTS
from planc_vocabulary.faults import HEALING_FAULTS

_MIRRORED = {"<": ">", "<=": ">=", ">": "<", ">=": "<=", "==": "==", "!=": "!="}
READ_AT_THE_END = (
    "no-lost-writes", "replicas-equal", "set-total", "counter-total", "queue-total",
    "at-least-once", "exactly-once",
)  # fmt: skip
"""The properties that use final reads or a drain after the workload, and so observe any earlier
fault.
"""


@dataclass
class Load:
    """One run of a workload."""

    workload: m.Workload
    client: m.Client | None
    block: Block
    rate: float | None
    """Operations per second, or the final rate of a ramp. None for a closed loop or if unknown."""
    operations: float | None
    """The number of scheduled operations, or None if it is known only at run time."""
    length: float | None
    """Seconds until the last operation is due or the block ends."""

    @property
    def open_loop(self) -> bool:
        return self.workload.rate is not None or (
            isinstance(self.block.part, m.Run) and self.block.part.rate is not None
        )

    @property
    def mix(self) -> dict[str, float]:
        """The share of each operation, including the requests of flows. The default is equal."""
        operations = self.client.operations if self.client else ()
        shares = dict(self.workload.mix) or {each.name: 1 / len(operations) for each in operations}
        for flow in operations:
            for name in flow.calls:
                shares[name] = shares.get(name, 0.0) + shares.get(flow.name, 0.0)
        return shares


@dataclass
class Block:
    """A `run` or an `over`, or the statements outside them (`part` is then None)."""

    part: m.Run | m.Over | None
    order: int
    length: float | None = None
    loads: list[Load] = field(default_factory=list)
    has_suite: bool = False
    """Whether it runs a test command, which is both a load and a check."""


@dataclass(frozen=True)
class TimedFault:
    """A fault injection and its position in time."""

    injection: m.FaultInjection
    place: m.Item
    """The scenario's statement that causes it: the injection, or the invocation of a declared
    fault.
    """
    block: Block
    order: int
    start: float | None = None
    """Seconds from the start of the block."""
    length: float | None = None
    """The duration, or None if it is unknown or the fault lasts until it is healed."""
    certain: bool = True
    at: m.At | None = None

    @property
    def heals(self) -> bool:
        return self.injection.name in HEALING_FAULTS

    @property
    def end(self) -> float | None:
        """The end in seconds from the start of the block, at most the block's length."""
        if self.start is None or (self.injection.duration is not None and self.length is None):
            return None
        if FAULTS[self.injection.name].ends_itself:
            return None
        if self.length is None:
            return self.block.length
        until = self.start + self.length
        return until if self.block.length is None else min(until, self.block.length)


@dataclass(frozen=True)
class TimedCheck:
    """A statement that checks a condition or an expectation."""

    part: m.Statement
    block: Block
    order: int
    certain: bool = True


@dataclass
class StaticTimeline:
    scenario: m.Scenario
    known: Declarations
    blocks: list[Block] = field(default_factory=list)
    timed_faults: list[TimedFault] = field(default_factory=list)
    checks: list[TimedCheck] = field(default_factory=list)
    calls: list[tuple[int, m.Call]] = field(default_factory=list)
    steps: list[tuple[int, Block, m.Statement]] = field(default_factory=list)
    """All other statements, such as waits, heals, marks and explorations."""

    @property
    def loads(self) -> list[Load]:
        return [*block.loads for block in self.blocks]

    @property
    def faults(self) -> list[TimedFault]:
        return [timed_fault for timed_fault in self.timed_faults if not timed_fault.heals]

    def expectations(self, kind: type[Any]) -> list[tuple[m.Expect, Any, TimedCheck]]:
        """Return the expectations of one kind with their statements, in order."""
        return [
            (each.part, each.part.expectation, each)
            for each in self.checks
            if isinstance(each.part, m.Expect) and isinstance(each.part.expectation, kind)
        ]

    @cached_property
    def limits(self) -> list[tuple[m.Expect, m.ExpectMeasure]]:
        """The limits on measures that must hold, including those that `and` joins in one line."""
        found = []
        for statement, expectation, _ in self.expectations(m.Item):
            if isinstance(expectation, m.ExpectMeasure):
                found.append((statement, expectation))
            elif isinstance(expectation, m.ExpectCondition):
                limits = _limits_in(expectation.condition, expectation.window)
                found += [(statement, each) for each in limits]
        return found

    @cached_property
    def calls_user_code(self) -> bool:
        """Whether the scenario calls user code, whose effects are unknown."""
        parts = m.walk((self.scenario, *(call for _, call in self.calls)))
        return any(isinstance(each, m.PythonCall) for each in parts)

    def clusters(self) -> list[m.Cluster]:
        keys = [*self.scenario.clusters, *(own.key for own in self.scenario.own_clusters)]
        found = [self.known.get(key) for key in keys]
        return [each for each in found if isinstance(each, m.Cluster)]

    def services(self) -> list[m.Service]:
        keys = {member.service.key: None for each in self.clusters() for member in each.members}
        found = [self.known.get(key) for key in keys]
        return [each for each in found if isinstance(each, m.Service)]


def build_timeline(scenario: m.Scenario, known: Declarations) -> StaticTimeline:
    """Build the static timeline of a scenario."""
    collector = _Collector(StaticTimeline(scenario, known))
    for each in timed_statements(scenario.body, known.get, Constants()):
        collector.add(each)
    return collector.timeline


class _Collector:
    """Sorts the statements of a scenario into the lists of its `StaticTimeline`."""

    def __init__(self, timeline: StaticTimeline) -> None:
        self.timeline = timeline
        self.order = 0
        self.begin_block(None)

    def begin_block(self, part: m.Run | m.Over | None) -> None:
        self.order += 1
        ends_early = isinstance(part, m.Run) and part.until is not None
        length = None if part is None or ends_early else number(part.duration)
        self.block = Block(part, self.order, length)
        self.timeline.blocks.append(self.block)

    def add(self, timed: Timed[Constants]) -> None:
        self.order += 1
        match part := timed.statement:
            case m.Run() | m.Over():
                self.add_run(timed, part)
            case m.FaultInjection():
                self.add_fault(timed, part)
            case m.Expect() | m.Eventually() | m.Always() | m.Never() | m.Stays() | m.WaitUntil():
                self.add_check(timed, part)
            case m.RepeatUntil():
                # Its condition is checked last, so it observes the faults of its rounds.
                self.add_children(timed)
                self.add_check(timed, part.condition)
            case m.Within():
                # Its deadline is checked last too, and is about whatever its calls reach.
                self.add_children(timed)
                self.add_check(timed, part)
            case m.Bind(poll=m.WaitUntil() as wait):
                self.add_check(timed, wait)
            case m.AfterScenario():
                pass  # No check sees what it does.
            case m.Invoke() | m.ExploreTogether():
                self.add_calls(part)
            case m.Bind() if part.call is not None:
                self.add_calls(part)
            case m.At() | m.Pick() | m.When() | m.Together() | m.FaultUse():
                self.add_children(timed)
            case _:
                self.timeline.steps.append((self.order, self.block, part))
                self.add_children(timed)

    def add_children(self, timed: Timed[Constants]) -> None:
        for each in timed.children:
            if not each.is_later_round:
                self.add(each)

    def add_check(self, timed: Timed[Constants], condition: m.Part) -> None:
        check = TimedCheck(timed.statement, self.block, self.order, _is_certain(timed))
        self.timeline.checks.append(check)
        self.add_calls(condition)

    def add_calls(self, part: m.Part) -> None:
        kinds = (m.ClientCall, m.HttpCall, m.ExecCall, m.PythonCall)
        self.timeline.calls += [
            (self.order, each) for each in m.walk(part) if isinstance(each, kinds)
        ]

    def add_fault(self, timed: Timed[Constants], part: m.FaultInjection) -> None:
        around = [each.statement for each in timed.path]
        is_scheduled = part.trigger is None and _is_scheduled(around)
        self.timeline.timed_faults.append(
            TimedFault(
                part,
                next((each for each in around if isinstance(each, m.FaultUse)), part),
                self.block,
                self.order,
                timed.offset.exact if is_scheduled else None,
                timed.duration.exact if timed.duration else None,
                _is_certain(timed),
                next((each for each in around if isinstance(each, m.At)), None),
            )
        )

    # --- workloads --------------------------------------------------------------------------------

    def add_run(self, timed: Timed[Constants], part: m.Run | m.Over) -> None:
        self.begin_block(part)
        block = self.block
        if isinstance(part, m.Run):
            for reference in part.workloads:
                workload = self.timeline.known.get(reference.key)
                if isinstance(workload, m.Workload):
                    block.loads.append(self.load(workload, part, block))
                block.has_suite |= isinstance(workload, m.Suite)
        if block.length is None and block.loads and not block.has_suite:
            lengths = [load.length for load in block.loads]
            block.length = None if None in lengths else max(each or 0.0 for each in lengths)
        self.add_children(timed)
        if block.has_suite:
            self.timeline.checks.append(TimedCheck(part, block, self.order))
        self.begin_block(None)

    def load(self, workload: m.Workload, part: m.Run | m.Over, block: Block) -> Load:
        client = self.timeline.known.get(workload.client.key)
        result = Load(workload, client if isinstance(client, m.Client) else None, block,
                    None, number(workload.operations), block.length)  # fmt: skip
        given = part.rate if isinstance(part, m.Run) else None
        if given is not None:
            result.rate = number(given)
        elif workload.rate is not None:
            result.rate = number(workload.rate.end or workload.rate.start)
        ramp = workload.rate if given is None else None
        due = _due(ramp, result.rate, block.length)
        if result.rate and result.operations is not None and (ramp is None or ramp.end is None):
            ends = result.operations / result.rate
            result.length = ends if block.length is None else min(ends, block.length)
        if due is not None:
            result.operations = due if result.operations is None else min(due, result.operations)
        elif result.operations is not None and block.length is not None:
            # A closed loop may be cut off before it completes all of its operations.
            result.operations = None
        return result


def _is_certain(timed: Timed[Constants]) -> bool:
    """Return whether a statement runs exactly once each time that its block does."""
    for each in reversed(timed.path[:-1]):
        if each is timed.block:
            break
        if isinstance(each.statement, LOOPS + BRANCHES):
            return False
    return True


def _is_scheduled(around: list[m.Statement]) -> bool:
    """Return whether the last statement has one time in a block, unlike the rounds of a loop."""
    for each in reversed(around):
        if isinstance(each, m.At | m.Run | m.Over):
            return True
        if isinstance(each, (*LOOPS, m.When)):
            break
    return False


def _due(ramp: m.Rate | None, rate: float | None, seconds: float | None) -> float | None:
    """Return the number of operations that are due within `seconds`."""
    if rate is None or seconds is None:
        return None
    if ramp is None or ramp.end is None:
        return rate * seconds
    start, over = number(ramp.start), number(ramp.over)
    if start is None or not over:
        return None
    inside = min(seconds, over)
    return start * inside + (rate - start) * inside**2 / (2 * over) + rate * max(0, seconds - over)


def _limits_in(condition: m.Item, window: m.Window | None) -> Iterator[m.ExpectMeasure]:
    """`window` is that of the line, which applies to the measures that have none."""
    match condition:
        case m.Operator(op="and", operands=operands):
            for each in operands:
                yield from _limits_in(each, window)
        case m.Operator(op=op, operands=(left, right)) if op in _MIRRORED:
            for subject, form, value in ((left, op, right), (right, _MIRRORED[op], left)):
                if isinstance(subject, m.Measure):
                    own = subject.changed(window=subject.window or window)
                    yield m.ExpectMeasure(span=condition.span, measure=own, form=form, value=value)
