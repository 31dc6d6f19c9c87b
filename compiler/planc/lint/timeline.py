"""Static analysis that computes when a scenario's workloads, faults and checks occur, for use by
lint rules.

Times are relative to the start of the enclosing `run` or `over`. A statement that depends on
randomness or on the run (`pick`, `repeat every`, `when`, random times) has no time or is not
`certain`. Rules that need this information skip such statements.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from planc import model as m
from planc.lint.static_values import Declarations, number
from planc.model.blocks import substitute_parameters
from planc.vocabulary import FAULTS
from planc_vocabulary.faults import HEALING_FAULTS

READ_AT_THE_END = (
    "no-lost-writes", "replicas-equal", "set-total", "counter-total", "queue-total",
    "at-least-once", "exactly-once",
)  # fmt: skip
"""The properties that use final reads or a drain after the workload, and so observe any earlier
fault.
"""
_MOST_STEPS = 20_000
"""The limit on the expansion of declared faults, which can be exponential if they invoke each
other.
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
        return [load for block in self.blocks for load in block.loads]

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
    builder = _TimelineBuilder(StaticTimeline(scenario, known))
    builder.steps(scenario.body, _Position(builder.block(None)))
    return builder.timeline


@dataclass(frozen=True)
class _Position:
    """The builder's current position in the timeline."""

    block: Block
    now: float | None = 0.0
    certain: bool = True
    place: m.Item | None = None
    at: m.At | None = None


class _TimelineBuilder:
    def __init__(self, timeline: StaticTimeline) -> None:
        self.timeline = timeline
        self.order = 0
        self.open: list[str] = []

    def block(self, part: m.Run | m.Over | None) -> Block:
        self.order += 1
        ends_early = isinstance(part, m.Run) and part.until is not None
        length = None if part is None or ends_early else number(part.duration)
        result = Block(part, self.order, length)
        self.timeline.blocks.append(result)
        return result

    def steps(self, body: Iterable[m.Statement], at: _Position) -> _Position:
        for part in body:
            self.order += 1
            at = self.step(part, at)
        return at

    def step(self, part: m.Statement, at: _Position) -> _Position:
        timeline = self.timeline
        match part:
            case m.Run() | m.Over():
                self.run(part, at.place)
                return replace(at, block=self.block(None), now=0.0)
            case m.FaultInjection():
                self.timed_fault(part, at)
            case m.FaultUse():
                return self.use(part, at)
            case m.Expect() | m.Eventually() | m.Always() | m.Never() | m.Stays() | m.WaitUntil():
                timeline.checks.append(TimedCheck(part, at.block, self.order, at.certain))
                self.add_calls(part)
                # The length of the wait is not known statically.
                waits = isinstance(part, m.Eventually | m.WaitUntil) or (
                    isinstance(part, m.Expect) and isinstance(part.expectation, m.CrossServiceCheck)
                )
                return replace(at, now=None) if waits else at
            case m.RepeatUntil():
                self.steps(part.body, replace(at, now=None, certain=False))
                # Its condition is checked last, so it observes the faults of its rounds.
                timeline.checks.append(TimedCheck(part, at.block, self.order, at.certain))
                self.add_calls(part.condition)
                return replace(at, now=None)
            case m.AfterScenario():
                pass  # No check sees what it does.
            case m.Bind(call=call) if call is not None:
                self.add_calls(part)
            case m.Invoke() | m.ExploreTogether():
                self.add_calls(part)
            case m.Wait(duration=duration):
                timeline.steps.append((self.order, at.block, part))
                length = number(duration)
                known = at.now is not None and length is not None
                return replace(at, now=at.now + length if known else None)  # type: ignore[operator]
            case m.At(when=when, body=body):
                inner = replace(at, now=number(when), at=part)
                self.steps(body, inner)
            case _:
                self.compound(part, at)
        return at

    def compound(self, part: m.Statement, at: _Position) -> None:
        uncertain = replace(at, now=None, certain=False)
        match part:
            case m.RepeatTimes(body=body) | m.RepeatEvery(body=body) | m.For(body=body):
                self.timeline.steps.append((self.order, at.block, part))
                self.steps(body, uncertain)
            case m.Pick(choices=choices):
                for choice in choices:
                    self.steps(choice.body, replace(at, certain=False))
            case m.When(body=body, otherwise=otherwise):
                self.steps(body, uncertain)
                self.steps(otherwise, uncertain)
            case m.Together(body=body):
                for each in body:
                    self.order += 1
                    self.step(each, at)
            case _:
                self.timeline.steps.append((self.order, at.block, part))

    def add_calls(self, part: m.Part) -> None:
        kinds = (m.ClientCall, m.HttpCall, m.ExecCall, m.PythonCall)
        self.timeline.calls += [
            (self.order, each) for each in m.walk(part) if isinstance(each, kinds)
        ]

    # --- faults ---------------------------------------------------------------------------------

    def timed_fault(self, part: m.FaultInjection, at: _Position) -> None:
        self.timeline.timed_faults.append(
            TimedFault(
                part,
                at.place or part,
                at.block,
                self.order,
                at.now if at.block.part is not None and part.trigger is None else None,
                number(part.duration),
                at.certain,
                at.at,
            )
        )

    def use(self, part: m.FaultUse, at: _Position) -> _Position:
        """Expand a declared fault with its arguments."""
        declared = self.timeline.known.get(part.key)
        if (
            not isinstance(declared, m.FaultDeclaration)
            or part.key in self.open
            or (self.open and self.order > _MOST_STEPS)
        ):
            return at
        given = dict(zip(part.parameters, part.arguments, strict=False))
        self.open.append(part.key)
        body = substitute_parameters(declared.body, given)
        end = self.steps(body, replace(at, place=at.place or part))
        self.open.pop()
        return at if end.block is at.block else replace(end, place=at.place)

    # --- workloads --------------------------------------------------------------------------------

    def run(self, part: m.Run | m.Over, place: m.Item | None) -> None:
        block = self.block(part)
        if isinstance(part, m.Run):
            for reference in part.workloads:
                workload = self.timeline.known.get(reference.key)
                if isinstance(workload, m.Workload):
                    block.loads.append(self.load(workload, part, block))
                block.has_suite |= isinstance(workload, m.Suite)
        if block.length is None and block.loads and not block.has_suite:
            lengths = [load.length for load in block.loads]
            block.length = None if None in lengths else max(each or 0.0 for each in lengths)
        self.steps(part.body, _Position(block, place=place))
        if block.has_suite:
            self.timeline.checks.append(TimedCheck(part, block, self.order))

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
