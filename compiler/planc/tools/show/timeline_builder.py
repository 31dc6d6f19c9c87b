"""Builder of a scenario's Gantt-style timeline for `planc show`, with a statically estimated start
and end for each statement.

Time starts at the first statement. A statement that runs until it is done, such as `operations
1000`, an exploration or a call, has no known duration. It is drawn as a short bar with a note.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Literal

from planc import model as m
from planc.model.blocks import inlined, places_of, statements_of
from planc.model.scenario_facts import known_bug_of
from planc.model.titled_parts import sections
from planc.tools.show.checklist_terms import Entry
from planc.tools.show.text_formatting import SourceText, seconds
from planc.vocabulary import FAULTS
from planc_vocabulary.faults import HEALING_FAULTS

Kind = Literal["load", "fault", "check", "step"]
UNKNOWN = 2.0
"""The seconds that are drawn for an unknown duration."""


@dataclass(frozen=True)
class Bar:
    """An activity on the timeline. For an instant, the end equals the start."""

    kind: Kind
    label: str
    start: float
    end: float
    certain: bool = True
    """Whether the plan specifies its duration."""
    line: int = 0

    @property
    def is_moment(self) -> bool:
        return self.end <= self.start


@dataclass
class Timeline:
    title: str
    line: int
    bars: list[Bar] = field(default_factory=list)
    certain: bool = True
    checklist: tuple[Entry, ...] = ()

    @property
    def length(self) -> float:
        return max((bar.end for bar in self.bars), default=0.0) or 1.0


def timeline(plan: m.Plan, scenario: m.Scenario, source_text: SourceText) -> Timeline:
    """Build the timeline of a scenario."""
    note = {True: " (stress on)", False: " (stress off)", None: ""}[plan.stress_of(scenario)]
    note += " (xfail)" if known_bug_of(plan, scenario) else ""
    result = Timeline(scenario.name + note, scenario.span.line)
    walker = _TimelineBuilder(plan, source_text, result)
    end = walker.scenario(scenario)
    walker.finish(end)
    return result


class _TimelineBuilder:
    def __init__(self, plan: m.Plan, source_text: SourceText, result: Timeline) -> None:
        self.plan = plan
        self.source_text = source_text
        self.result = result
        self.open: list[Bar] = []
        """Invariants that hold until the end of the scenario."""
        self.origin = 0.0
        """The start of the current `run` or `over`, from which `at` counts."""

    # --- values ---------------------------------------------------------------------------------

    def number(self, value: m.Expression | None) -> float | None:
        """Return a number that is known at compile time. For a range, return its midpoint."""
        match value:
            case m.Constant(value=int() | float() as found):
                return float(found)
            case m.Reference(known=True, value=int() | float() as found):
                return float(found)
            case m.Interval(low=low, high=high):
                ends = self.number(low), self.number(high)
                return sum(e for e in ends if e is not None) / 2 if None not in ends else None
            case m.Spread(center=center):
                return self.number(center)
        return None

    def add(
        self, kind: Kind, part: m.Item, start: float, end: float | None, label: str = ""
    ) -> float:
        """Add a bar and return its end. An `end` of None means that the duration is unknown."""
        certain = end is not None
        self.result.certain &= certain
        until = end if end is not None else start + UNKNOWN
        text = label or self.source_text.of(part.span)
        self.result.bars.append(Bar(kind, text, start, until, certain, part.span.line))
        return until

    def moment(self, kind: Kind, part: m.Item, at: float) -> float:
        self.result.bars.append(
            Bar(kind, self.source_text.of(part.span), at, at, True, part.span.line)
        )
        return at

    # --- sequences ---

    def scenario(self, scenario: m.Scenario) -> float:
        """Add the statements of a scenario, and one bar above those of each titled part."""
        now, bars = 0.0, self.result.bars
        for part, statements in sections(scenario):
            place, start = len(bars), now
            now = self.steps(statements, now)
            if part is not None:
                label = f'steps "{part.title}"'
                bars.insert(place, Bar("step", label, start, now, line=part.span.line))
        return now

    def steps(self, body: Iterable[m.Statement], now: float, until: float | None = None) -> float:
        """Add consecutive statements. `until` is the end of the enclosing block."""
        for each in body:
            now = self.step(each, now, until)
        return now

    def step(self, part: m.Statement, now: float, until: float | None) -> float:
        match part:
            case m.Run() | m.Over():
                return self.run(part, now)
            case m.FaultInjection():
                return self.fault_statement(part, now, until)
            case m.FaultUse() if part.place:
                return self.shared_steps(part, now, until)
            case m.FaultUse():
                return self.fault(part, now, until)
            case m.Wait(duration=duration):
                return now + (self.number(duration) or UNKNOWN)
            case (
                m.Eventually(within=within)
                | m.WaitUntil(within=within)
                | m.Expect(
                    expectation=m.ExpectAppears(within=within) | m.ExpectAgrees(within=within)
                )
            ):
                length = self.number(within)
                return self.add("check", part, now, None if length is None else now + length)
            case m.Stays(duration=duration):
                length = self.number(duration)
                return self.add("check", part, now, None if length is None else now + length)
            case m.ExploreTogether():
                for job in (each for each in part.known if each.seconds is not None):
                    self.moment("check", job, now)
                return self.add("check", part, now, now + part.limit, "explore together")
            case m.Abort():
                return self.moment("step", part, now)
            case m.Always() | m.Never():
                self.rule(part, now, until)
                return now
            case m.Expect() | m.Explore() | m.Play():
                kind: Kind = "check" if isinstance(part, m.Expect) else "load"
                return self.moment(kind, part, now) if kind == "check" else self.add(
                    kind, part, now, None)  # fmt: skip
            case m.Heal() | m.Mark() | m.Invoke() | m.AfterScenario():
                return self.moment("step", part, now)
            case m.Bind():
                return self.moment("step", part, now) if part.call else now
        return self.composed(part, now, until)

    def composed(self, part: m.Statement, now: float, until: float | None) -> float:
        match part:
            case m.At(when=when, body=body):
                if (offset := self.number(when)) is None:
                    # It can come at any time of its block, as under a `for`.
                    self.add("step", part, self.origin, until)
                else:
                    self.steps(body, self.origin + offset, until)
                return now
            case m.RepeatTimes(times=times):
                return self.rounds(part, self.number(times), now, until)
            case m.For(values=m.Interval(low=low, high=high), largest=False):
                first, last = self.number(low), self.number(high)
                count = None if first is None or last is None else last - first + 1
                return self.rounds(part, count, now, until)
            case m.RepeatUntil(within=within, body=body):
                length = self.number(within)
                end = self.add("check", part, now, None if length is None else now + length)
                return max(end, self.steps(body, now, until))
            case m.Pick(choices=choices) if places_of((part,)):
                self.moment("step", part, now)
                return max(self.steps(each.body, now, until) for each in choices)
            case m.RepeatEvery():
                return self.add("fault", part, now, until, self.repeated(part))
            case m.Pick():
                return self.picked(part, now, until)
            case m.Together(body=body):
                return max((self.step(each, now, until) for each in body), default=now)
            case m.For(body=body):
                return self.steps(body, now, until)
            case m.When(body=body, otherwise=otherwise):
                return max(self.steps(body, now, until), self.steps(otherwise, now, until))
        return now

    def rounds(
        self, part: m.RepeatTimes | m.For, count: float | None, now: float, until: float | None
    ) -> float:
        """Add the first round of a loop, and one bar for all of them."""
        first = self.steps(part.body, now, until)
        if count and first > now:
            return self.add("step", part, now, now + (first - now) * count)
        return first

    def shared_steps(self, part: m.FaultUse, now: float, until: float | None) -> float:
        """Add the statements of `steps` with a `run` or an `at`, on the line of their use."""
        bars = self.result.bars
        drawn, watched = len(bars), len(self.open)
        end = self.steps(inlined((part,), self.plan.find), now, until)
        bars[drawn:] = (replace(each, line=part.span.line) for each in bars[drawn:])
        self.open[watched:] = (replace(each, line=part.span.line) for each in self.open[watched:])
        return end

    # --- load -----------------------------------------------------------------------------------

    def run(self, part: m.Run | m.Over, now: float) -> float:
        length = self.number(part.duration)
        end = now + length if length is not None else None
        self.origin = now
        names = [each.name for each in part.workloads] if isinstance(part, m.Run) else []
        until = self.end_of_statements(part, now) if end is None else end
        for name, reference in zip(names, part.workloads if names else (), strict=True):  # type: ignore[union-attr]
            self.add("load", part, now, end, f"{name}{self.pace(reference, part)}")
            self.result.bars[-1] = replace(self.result.bars[-1], end=until)
        if not names:
            self.add("step", part, now, end, "a timeline without load")
        for each in part.body:
            self.step(each, now, until)
        return until

    def end_of_statements(self, part: m.Run | m.Over, now: float) -> float:
        """Estimate the end of a block whose duration is unknown."""
        scratch = Timeline("", 0)
        inner = _TimelineBuilder(self.plan, self.source_text, scratch)
        inner.origin = now
        if part.duration is None:
            for each in part.body:
                inner.step(each, now, now + UNKNOWN)
        return max([now + UNKNOWN, *(bar.end for bar in scratch.bars)])

    def pace(self, reference: m.Reference, part: m.Run | m.Over) -> str:
        """Describe the amount of load that a workload generates."""
        declared = next((d for d in self.plan.declarations if d.key == reference.key), None)
        if not isinstance(declared, m.Workload):
            return ""
        rate = part.rate if isinstance(part, m.Run) else None
        if rate is not None:
            return f" at {self.source_text.of(rate.span)}"
        if declared.rate is not None:
            return f" at {self.source_text.of(declared.rate.span).removeprefix('rate ')}"
        clients = self.source_text.of(declared.clients.span) if declared.clients else "1"
        return f" by {clients} clients in a closed loop"

    # --- faults ---------------------------------------------------------------------------------

    def fault_statement(self, part: m.FaultInjection, now: float, until: float | None) -> float:
        if part.name in HEALING_FAULTS:
            return self.moment("step", part, now)
        if FAULTS[part.name].ends_itself:
            return self.moment("fault", part, now)
        if part.trigger is not None:
            # The step can come at any time from now on, and the scenario does not wait for it.
            self.add("fault", part, now, None, self.source_text.of(part.span, 120))
            return now
        length = self.number(part.duration)
        if length is not None:
            end = self.add("fault", part, now, now + length)
            return end if until is None else now
        if part.duration is not None:
            return self.add("fault", part, now, None)
        self.add("fault", part, now, until if until is not None and until > now else None)
        return now

    def fault(self, part: m.FaultUse, now: float, until: float | None) -> float:
        """Add one bar for a declared fault, which spans all of its statements."""
        declared = next((d for d in self.plan.declarations if d.key == part.key), None)
        if not isinstance(declared, m.FaultDeclaration):
            return self.add("fault", part, now, None)
        scratch = Timeline("", 0)
        inner = _TimelineBuilder(self.plan, self.source_text, scratch)
        end = max(inner.steps(statements_of(part, declared), now, until), now)
        self.open += (replace(each, line=part.span.line) for each in inner.open)
        end = max([end, *(bar.end for bar in scratch.bars)])
        # A loop over faults injects each of them through its variable.
        written, bracket, arguments = self.source_text.of(part.span).partition("(")
        name = written if written.endswith(part.name) else part.name
        self.add("fault", part, now, end if end > now else None, name + bracket + arguments)
        return end if until is None else now

    def repeated(self, part: m.RepeatEvery) -> str:
        inside = "; ".join(self.source_text.of(each.span, 60) for each in part.body[:2])
        return f"every {self.source_text.of(part.every.span)}: {inside}"

    def picked(self, part: m.Pick, now: float, until: float | None) -> float:
        """Add one bar for a `pick`, as long as its longest choice."""
        scratch = Timeline("", 0)
        inner = _TimelineBuilder(self.plan, self.source_text, scratch)
        for each in part.choices:
            inner.steps(each.body, now, until)
        end = max([now, *(bar.end for bar in scratch.bars)])
        label = f"{self.source_text.of(part.span).removesuffix(' ...')} of {len(part.choices)}"
        self.add("fault", part, now, end if end > now else None, label)
        return end if until is None else now

    # --- invariants ---

    def rule(self, part: m.Item, now: float, until: float | None) -> None:
        if until is not None:
            self.add("check", part, now, until)
        else:
            label = self.source_text.of(part.span)
            self.open.append(Bar("check", label, now, now, line=part.span.line))

    def finish(self, end: float) -> None:
        """Add the bars of the invariants that hold until the end of the scenario."""
        for bar in self.open:
            self.result.bars.append(replace(bar, end=max(end, bar.start + UNKNOWN)))


def span_text(start: float, end: float) -> str:
    return seconds(start) if end <= start else f"{seconds(start)} to {seconds(end)}"
