"""The loads and faults of one test of a scenario, each at its estimated time.

Values are canonical forms, so they are comparable between revisions. Where a time is random, faults
are as late and blocks as short as the plan allows.
"""

from bisect import bisect_left, bisect_right
from dataclasses import dataclass, field
from math import inf

from planc import model as m
from planc.model.timeline import BRANCHES, Guesses, Timed, timed_statements
from planc.source.span import Span
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Env, Form, contains
from planc.tools.diff.recovery.form_values import FormValues
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.tools.diff.statements.fault_comparison import ends
from planc_vocabulary.faults import FAULTS, HEALED_BY, HEALING_FAULTS, SELF_HEALING

_GUESSES = Guesses(
    place_in_range=1.0,
    share_of_deadline=0.0,
    unknown_wait=0.0,
    unknown_length=1e6,
    unknown_rounds=2,
    statement=1e-6,
)

_Timed = Timed[FormValues]
Lines = tuple[Span, ...]
"""A statement, preceded by the uses of the declared faults that lead to it."""
Branch = tuple[tuple[_Timed, int], ...]
"""Each `pick` and `when` around a statement, with the choice on which the statement depends."""


@dataclass
class Fault:
    """A fault on one of its targets."""

    kind: str
    target: Form
    all_targets: frozenset[Form]
    start: float
    end: float
    lines: Lines
    branch: Branch
    is_permanent: bool = False


@dataclass(frozen=True)
class Load:
    workloads: tuple[m.Workload | m.Suite, ...]
    start: float
    end: float
    is_open_ended: bool
    """Whether the plan does not say when it ends, so that `end` is only an upper bound."""


@dataclass
class Trace:
    loads: list[Load] = field(default_factory=list)
    faults: list[Fault] = field(default_factory=list)


def trace(side: Revision, scenario: m.Scenario, row: Env) -> Trace:
    """Return the trace of the test that has these values of the scenario's table and loops."""
    tracer = _Tracer(side)
    values = FormValues(Canonicalizer(side), row)
    for each in timed_statements(scenario.body, side.declarations.get, values, _GUESSES):
        tracer.add(each)
    tracer.apply_heals()
    return tracer.trace


class _Tracer:
    def __init__(self, side: Revision) -> None:
        self.side = side
        self.trace = Trace()
        self.heals: list[Fault] = []

    def add(self, timed: _Timed) -> None:
        for each in timed.children:
            self.add(each)
        match part := timed.statement:
            case m.Run():
                self.load(part, timed)
            case m.FaultInjection() if part.name in HEALING_FAULTS:
                self.heal(part.name, ends(part), timed)
            case m.FaultInjection():
                self.fault(part, timed)
            case m.Heal():
                self.heal("heal", [part.target] if part.target else [], timed)

    def load(self, part: m.Run, timed: _Timed) -> None:
        found = (self.side.declarations.get(each.key) for each in part.workloads)
        workloads = tuple(each for each in found if isinstance(each, m.Workload | m.Suite))
        is_open_ended = timed.length.latest == inf or part.until is not None
        end = _end_of(timed)
        self.trace.loads.append(Load(workloads, timed.start.estimate, end, is_open_ended))

    # --- faults ---

    def fault(self, part: m.FaultInjection, timed: _Timed) -> None:
        targets, block_end = timed.values.targets(part), _end_of(timed.block)
        every = timed.values.bounds(part.every) if part.every else None
        for position, target in enumerate(targets):
            start = timed.start.estimate + position * (every[1] if every else 0.0)
            if start < block_end:
                end = _end_of_fault(part, timed, start)
                lines, branch = _lines(timed), _branch(timed)
                for_good = part.duration is not None and timed.duration is None
                self.trace.faults.append(
                    Fault(
                        part.name,
                        target,
                        frozenset(targets),
                        start,
                        end,
                        lines,
                        branch,
                        for_good,
                    )
                )

    def heal(self, kind: str, targets: list[m.Expression], timed: _Timed) -> None:
        forms, now = timed.values.form(tuple(targets)), timed.start.estimate
        named = frozenset({*forms, *(each for form in forms for each in timed.values.split(form))})
        if now < _end_of(timed.block):
            self.heals.append(Fault(kind, None, named, now, now, (), _branch(timed)))

    def apply_heals(self) -> None:
        """End the faults that are healed. An `at` may precede the statements above it."""
        heals = sorted(self.heals, key=lambda each: each.start)
        starts = [each.start for each in heals]
        for fault in self.trace.faults:
            during = range(bisect_right(starts, fault.start), bisect_left(starts, fault.end))
            fault.end = next((starts[at] for at in during if _ends(heals[at], fault)), fault.end)


def _lines(timed: _Timed) -> Lines:
    uses = (each.statement for each in timed.path if isinstance(each.statement, m.FaultUse))
    return (*(each.span for each in uses), timed.statement.span)


def _branch(timed: _Timed) -> Branch:
    return tuple(
        (each.parent, each.index)
        for each in timed.path
        if each.parent and isinstance(each.parent.statement, BRANCHES)
    )


def _end_of(block: _Timed | None) -> float:
    """Return the end of a `run` or `over`, or infinity outside one."""
    if block is None:
        return inf
    return block.start.estimate + (block.length.earliest or block.length.estimate)


def _end_of_fault(part: m.FaultInjection, timed: _Timed, start: float) -> float:
    block_end = _end_of(timed.block)
    if part.duration is None:
        lasts = FAULTS[part.name].lasts and part.name not in SELF_HEALING
        return block_end if lasts else start
    if timed.duration is None:
        return inf  # It lasts `for good`.
    if timed.block is None and part.trigger is not None:
        return start  # The next line does not wait for the step, and may already follow the heal.
    if timed.block is not None and timed.duration.latest == inf:
        return block_end
    return min(start + timed.duration.estimate, block_end)


def _ends(heal: Fault, fault: Fault) -> bool:
    """Return whether a `heal`, `start` or `resume` certainly ends a fault."""
    kinds = HEALED_BY.get(heal.kind, FAULTS)
    if fault.kind not in kinds or fault.branch[: len(heal.branch)] != heal.branch:
        return False
    # A fault between groups of nodes ends as a whole.
    affected = fault.all_targets if FAULTS[fault.kind].category == "link" else {fault.target}
    return not heal.all_targets or any(contains(a, b) for a in affected for b in heal.all_targets)
