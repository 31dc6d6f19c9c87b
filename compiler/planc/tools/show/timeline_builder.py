"""Builder of a scenario's Gantt-style diagram for `planc show`, with a bar for each statement.

Time starts at the first statement. A statement that runs until it is done, such as `operations
1000`, an exploration or a call, has no known duration. It is drawn as a short bar with a note.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from itertools import islice
from math import inf
from typing import Literal

from planc import model as m
from planc.model.blocks import places_of
from planc.model.scenario_facts import known_bug_of
from planc.model.timeline import Constants, Guesses, Time, Timed, timed_statements
from planc.model.titled_parts import sections
from planc.tools.show.checklist_terms import ChecklistEntry
from planc.tools.show.fault_ends import FaultEnds
from planc.tools.show.text_formatting import SourceText, seconds
from planc.vocabulary import FAULTS
from planc_vocabulary.faults import HEALING_FAULTS

Kind = Literal["load", "fault", "check", "step"]
_Timed = Timed[Constants]
UNKNOWN = Guesses.unknown_length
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
    checklist: tuple[ChecklistEntry, ...] = ()

    @property
    def length(self) -> float:
        return max((bar.end for bar in self.bars), default=0.0) or 1.0


def timeline(plan: m.Plan, scenario: m.Scenario, source_text: SourceText) -> Timeline:
    """Build the timeline of a scenario."""
    note = {True: " (stress on)", False: " (stress off)", None: ""}[plan.stress_of(scenario)]
    note += " (xfail)" if known_bug_of(plan, scenario) else ""
    statements = timed_statements(scenario.body, plan.find, Constants())
    drawing = _Drawing(plan, source_text, FaultEnds(statements, source_text))
    drawing.scenario(scenario, statements)
    is_certain = all(each.certain for each in drawing.bars)
    return Timeline(scenario.name + note, scenario.span.line, drawing.bars, is_certain)


class _Drawing:
    def __init__(self, plan: m.Plan, source_text: SourceText, fault_ends: FaultEnds) -> None:
        self.plan = plan
        self.fault_ends = fault_ends
        self.source_text = source_text
        self.bars: list[Bar] = []
        self.open: list[Bar] = []
        """Invariants that hold until the end of the scenario."""

    def add(self, kind: Kind, timed: _Timed, end: float | None, label: str = "") -> None:
        """Add a statement's bar. An `end` of None means that its duration is unknown."""
        start, span = timed.start.estimate, timed.statement.span
        until = start + UNKNOWN if end is None else end
        text = label or self.source_text.of(span)
        self.bars.append(Bar(kind, text, start, until, end is not None, span.line))

    def moment(self, kind: Kind, part: m.Item, timed: _Timed) -> None:
        at = timed.start.estimate
        self.bars.append(Bar(kind, self.source_text.of(part.span), at, at, True, part.span.line))

    # --- sequences ---

    def scenario(self, scenario: m.Scenario, body: Iterable[_Timed]) -> None:
        """Add the statements of a scenario, and one bar above those of each titled part."""
        remaining = iter(body)
        end = 0.0
        for part, statements in sections(scenario):
            place, start = len(self.bars), end
            section = list(islice(remaining, len(statements)))
            self.steps(section)
            end = section[-1].end.estimate
            if part is not None:
                label = f'steps "{part.title}"'
                self.bars.insert(place, Bar("step", label, start, end, line=part.span.line))
        self.bars += (replace(each, end=max(end, each.start + UNKNOWN)) for each in self.open)

    def steps(self, statements: Iterable[_Timed]) -> None:
        for each in statements:
            if not each.is_later_round:
                self.step(each)

    def step(self, timed: _Timed) -> None:
        match part := timed.statement:
            case m.Run() | m.Over():
                self.run(part, timed)
            case m.FaultInjection():
                self.fault(part, timed)
            case m.FaultUse() if part.place:
                self.shared_steps(timed)
            case m.FaultUse():
                self.declared_fault(part, timed)
            case m.ExploreTogether():
                for job in (each for each in part.known if each.seconds is not None):
                    self.moment("check", job, timed)
                self.add("check", timed, timed.end.estimate, "explore together")
            case m.Expect() if timed.duration is None:
                self.moment("check", part, timed)
            case m.Expect() | m.Eventually() | m.WaitUntil() | m.Stays() | m.RepeatUntil():
                self.add("check", timed, _stated_end(timed))
                self.steps(timed.children)
            case m.Bind(poll=m.WaitUntil()):
                self.add("check", timed, _stated_end(timed))
            case m.Within():
                self.add("check", timed, _stated_end(timed))
                self.steps(timed.children)
            case m.Always() | m.Never():
                self.invariant(timed)
            case m.Explore() | m.Play():
                self.add("load", timed, None)
            case m.Abort() | m.Heal() | m.Mark() | m.Invoke() | m.AfterScenario():
                self.moment("step", part, timed)
            case m.Bind() if part.call is not None:
                self.moment("step", part, timed)
            case m.At() if timed.block and not _is_stated(timed.offset):
                # It can come at any time of its block, as under a `for`.
                self.add("step", timed, _block_end(timed))
            case m.RepeatTimes() | m.For():
                self.rounds(timed)
            case m.RepeatEvery():
                self.add("fault", timed, _block_end(timed), self.repeated(part))
            case m.Pick():
                self.pick(part, timed)
            case _:
                self.steps(timed.children)

    def rounds(self, timed: _Timed) -> None:
        """Add the first round of a loop, and one bar for all of them if their number is known."""
        self.steps(timed.children)
        if timed.count and _is_stated(timed.count) and timed.length.estimate:
            self.add("step", timed, timed.end.estimate)

    def shared_steps(self, timed: _Timed) -> None:
        """Add the statements of `steps` with a `run` or an `at`, on the line of their use."""
        inner, line = self.drawn_apart(timed), timed.statement.span.line
        self.bars += (replace(each, line=line) for each in inner.bars)
        self.open += (replace(each, line=line) for each in inner.open)

    def drawn_apart(self, timed: _Timed) -> _Drawing:
        inner = _Drawing(self.plan, self.source_text, self.fault_ends)
        inner.steps(timed.children)
        return inner

    def summary(self, timed: _Timed, inner: _Drawing, label: str) -> None:
        """Add one bar that spans all the statements inside a statement."""
        end = max([timed.end.estimate, *(bar.end for bar in inner.bars)])
        self.add("fault", timed, end if end > timed.start.estimate else None, label)

    # --- load -----------------------------------------------------------------------------------

    def run(self, part: m.Run | m.Over, timed: _Timed) -> None:
        if isinstance(part, m.Run) and part.workloads:
            for each in part.workloads:
                self.add("load", timed, _stated_end(timed), f"{each.name}{self.pace(each, part)}")
                self.bars[-1] = replace(self.bars[-1], end=timed.end.estimate)
        else:
            self.add("step", timed, _stated_end(timed), "a timeline without load")
        self.steps(timed.children)

    def pace(self, reference: m.Reference, part: m.Run | m.Over) -> str:
        """Describe the amount of load that a workload generates."""
        declared = next((d for d in self.plan.declarations if d.key == reference.key), None)
        if not isinstance(declared, m.Workload):
            return ""
        rate = part.rate if isinstance(part, m.Run) else None
        if rate is not None:
            return f" at {self.source_text.of(rate.span)}"
        if declared.rate is not None:
            return f" at {self.source_text.of_rate(declared.rate.span)}"
        default = declared.default_clients(self.plan.find(declared.cluster.key))
        clients = self.source_text.of(declared.clients.span) if declared.clients else default
        return f" by {clients} clients in a closed loop"

    # --- faults ---------------------------------------------------------------------------------

    def fault(self, part: m.FaultInjection, timed: _Timed) -> None:
        if part.name in HEALING_FAULTS:
            self.moment("step", part, timed)
        elif FAULTS[part.name].ends_itself:
            self.moment("fault", part, timed)
        elif part.trigger is not None:
            # The step can come at any time from now on, and the scenario does not wait for it.
            self.add("fault", timed, None, self.source_text.of(part.span, 120))
        else:
            end, is_certain = self.fault_ends.of(part, timed)
            self.add("fault", timed, end if end > timed.start.estimate else None)
            self.bars[-1] = replace(self.bars[-1], certain=self.bars[-1].certain and is_certain)

    def declared_fault(self, part: m.FaultUse, timed: _Timed) -> None:
        inner = self.drawn_apart(timed)
        self.open += (replace(each, line=part.span.line) for each in inner.open)
        # A loop over faults injects each of them through its variable.
        written, bracket, arguments = self.source_text.of(part.span).partition("(")
        name = written if written.endswith(part.name) else part.name
        self.summary(timed, inner, name + bracket + arguments)

    def repeated(self, part: m.RepeatEvery) -> str:
        inside = "; ".join(self.source_text.of(each.span, 60) for each in part.body[:2])
        return f"every {self.source_text.of(part.every.span)}: {inside}"

    def pick(self, part: m.Pick, timed: _Timed) -> None:
        """Add one bar as long as the longest choice, unless a choice has a `run` or an `at`."""
        if places_of((part,)):
            self.moment("step", part, timed)
            self.steps(timed.children)
        else:
            label = f"{self.source_text.of(part.span).removesuffix(' ...')} of {len(part.choices)}"
            self.summary(timed, self.drawn_apart(timed), label)

    # --- invariants ---

    def invariant(self, timed: _Timed) -> None:
        if timed.block is not None:
            self.add("check", timed, _block_end(timed))
        else:
            span, now = timed.statement.span, timed.start.estimate
            self.open.append(Bar("check", self.source_text.of(span), now, now, line=span.line))


def _is_stated(time: Time) -> bool:
    return time.latest < inf


def _stated_end(timed: _Timed) -> float | None:
    """Return the end of a statement's `for` or `within`, or None if only a run shows it."""
    if timed.duration is None or not _is_stated(timed.duration):
        return None
    return timed.start.estimate + timed.duration.estimate


def _block_end(timed: _Timed) -> float | None:
    return timed.block.end.estimate if timed.block else None


def span_text(start: float, end: float) -> str:
    return seconds(start) if end <= start else f"{seconds(start)} to {seconds(end)}"
