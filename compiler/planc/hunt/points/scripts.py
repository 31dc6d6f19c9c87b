"""The scenarios of the points stage: the loop of trials, and one trial as a plan of its own.

Both use the declarations of the user's plan, and add workloads that send one kind of operation. A
single trial must do what `planc_runtime.engine.points.point_probe` does in the loop.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace

from planc.hunt.base_scenario import BaseScenario, LibraryUse, Load, Step
from planc.hunt.fault_schedule import ScheduledFault
from planc.hunt.plan_printer import print_plan, repeated_loads
from planc.hunt.points.subjects import Subject
from planc.hunt.sent_operations import SentOperation
from planc.hunt.statement_filter import is_history_check
from planc.hunt.syntax_node_helpers import CHECKS, name, words_in
from planc.hunt.syntax_printer import SyntaxPrinter
from planc.hunt.trial import FaultScript, PlanFile, Trial
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk
from planc.vocabulary.faults import FAULTS
from planc_runtime.results.failure_points import (
    DOWNTIME,
    Assignment,
    Exploration,
    Point,
    PointTrial,
)
from planc_vocabulary.io_steps import Moment
from planc_vocabulary.operation_verbs import READING_VERBS

_SOME = 3
"""The operations before the one with the fault, and the reads after it."""
_FOR = f"for {DOWNTIME * 1000:.0f}ms"


@dataclass(frozen=True)
class Case:
    """A trial of the loop, with what a plan of its own needs to repeat it."""

    point: Point
    trial: PointTrial
    restarts_again: bool = False
    """Whether more operations and a crash follow. They show damage that only a later restart
    reveals, such as records behind a torn one."""


class Scripts:
    def __init__(
        self, subject: Subject, planted_bug: str | None, omitted: Collection[n.Node] = ()
    ) -> None:
        """`omitted` are the checks that do not hold for such a small load."""
        self._subject = subject
        self._planted_bug = planted_bug
        self._omitted = omitted
        self._sources = dict(subject.base.sources)
        self._workloads: dict[str, n.Node] = {}
        self._warm_up = self._workload("some", subject.warm_up, _SOME, is_large=True)
        self._operation = self._workload("one", subject.operation, 1)
        # The warm-up would replace every value from before the fault, and so hide its loss.
        self._sequel = self._operation if subject.warm_up.verb == "write" else self._warm_up

    def loop(
        self, known: Exploration | None, seconds: float, seed: int, *, is_flushed: bool = False
    ) -> Trial:
        """Return the run that traces the subject unless it is known, and continues its trials."""
        subject, base = self._subject, self._base(())
        # The hunt limits the run itself.
        settings = (*base.settings, *self._parse("timeout 24h"))
        assignment = Assignment(
            loop_line=0,
            workload=self._operation.workloads[0].id,
            sequel=self._sequel.workloads[0].id,
            recovering=subject.recovering,
            is_first_start=subject.is_first_start,
            faults={node: list(kinds) for node, kinds in subject.faults},
            seconds=seconds,
        )
        exploration = known or Exploration(assignment=assignment)
        trial = replace(
            self._trial(replace(base, settings=settings), seed),
            exploration=exploration,
            is_flushed=is_flushed,
            must_serve=True,
        )
        loop = repeated_loads(PlanFile(base.plan, print_plan(trial)))[-1]
        exploration.assignment = assignment.model_copy(update={"loop_line": loop.span.line})
        return trial

    def single(
        self, case: Case, known: Exploration, seed: int, *, is_flushed: bool = False
    ) -> Trial:
        """Return a trial as a plan. Its alternatives name the same place in less specific ways."""
        trials = (self._single(each, known, seed) for each in _namings(case, known.points))
        first, *others = (replace(each, is_flushed=is_flushed) for each in trials)
        return replace(first, alternatives=tuple(others))

    def _single(self, case: Case, known: Exploration, seed: int) -> Trial:
        kind, node = case.trial.kind, case.trial.target
        [fault] = self._parse(_fault_text(case))
        bound = f"within {self._subject.model_of(node).recovery_seconds:g}s"
        ready = f"eventually {bound} ready({node})"
        restart = f"together {{\n{_fault_text(case)}\nstart {node}\n}}"
        at_start = self._parse(f"{restart}\n{ready}") if self._subject.is_first_start else ()
        after = [*self._parse(f"crash {node}\n{restart}")] if self._subject.recovering else []
        during = () if at_start or after else (fault,)
        if case.trial.restart:
            more = f"run {self._sequel.workloads[0].id}\n" if case.trial.goes_on else ""
            after += self._parse(more + _restart_text(case.trial.restart, node))
        elif case.restarts_again:
            wait = "" if at_start else f"wait until ready({node}) {bound}\n"
            more = f"run {self._warm_up.workloads[0].id}\n"
            after += self._parse(wait + more + _restart_text("crash", node))
        if (after or kind != "cut") and not self._plan_waits_for(node):
            after += self._parse(ready)
        # The operations before must have made their last steps, or one of those would trigger it.
        settle = 100 + round(known.settled_after * 10) * 100
        base = self._base(self._parse(f"wait {settle}ms"))
        is_claimed = kind in self._subject.model_of(node).tolerated.kinds
        return replace(
            self._trial(base, seed),
            schedule=(ScheduledFault(0, 0, (fault,)),),
            script=FaultScript(at_start, during, tuple(after)),
            extra_kind="" if is_claimed else kind,
            must_serve=known.is_all_working,
        )

    def _trial(self, base: BaseScenario, seed: int) -> Trial:
        original = self._subject.base
        checks = (*original.invariants, *original.target_load.invariants)
        invariants = tuple(each for each in checks if self._applies(each))
        base = replace(base, sources=dict(self._sources))
        return Trial(base, (), None, seed, invariants, self._planted_bug)

    # --- the scenario around the fault ------------------------------------------------------------

    def _base(self, pause: Sequence[n.Node]) -> BaseScenario:
        base = self._subject.base
        checks = [*self._checks()]
        waits = [each for each in checks if _is_readiness(each)]
        rest = [each for each in checks if not _is_readiness(each)]
        follow_up = [*self._follow_up()] if any(map(is_history_check, walk(tuple(rest)))) else []
        setup = (*base.steps[: base.target_index], *self._other_operations(checks))
        before = (*setup, self._warm_up, *pause)
        uses = [LibraryUse(base.plan, None, frozenset(), is_required=True), *base.uses]
        return replace(
            base,
            uses=tuple(uses),
            declarations=tuple(self._workloads.values()),
            steps=(*before, self._operation, *waits, *follow_up, *rest),
            target_index=len(before),
            own_schedule=(),
            upgrades=None,
            variants=(),
            planned_workloads=(),
        )

    def _checks(self) -> Iterator[n.Node]:
        base = self._subject.base
        for step in base.steps[base.target_index + 1 :]:
            if not isinstance(step, Load) and self._applies(step):
                adapted = self._for_any_workload(step)
                yield from (adapted,) if self._applies(adapted) else ()

    def _applies(self, step: n.Node) -> bool:
        """A measure depends on the load, and an action such as an upgrade cannot be repeated."""
        return not any(
            isinstance(e, n.Measure | n.Fault) or e in self._omitted or self._is_of_other_data(e)
            for e in walk(step)
        )

    def _is_of_other_data(self, part: n.Node) -> bool:
        if not isinstance(part, n.ExpectHistory) or part.workload is None:
            return False
        named = (e for e in self._subject.base.operations if e.workload == part.workload.id)
        return not any(map(self._shares_data, named))

    def _shares_data(self, operation: SentOperation) -> bool:
        return operation.key_name in (
            self._subject.operation.key_name,
            self._subject.warm_up.key_name,
        )

    def _for_any_workload(self, step: n.Node) -> n.Node:
        """Remove `of WORKLOAD` from a check, because other workloads send the operations here.

        The history of a workload with keys includes those others by itself.
        """
        printer = SyntaxPrinter(self._sources)
        text = original = printer.text(step)
        for part in walk(step):
            is_keyless = isinstance(part, n.ExpectHistory) and not self._subject.operation.uses_keys
            workload = getattr(part, "workload", None)
            if workload and (is_keyless or isinstance(part, n.OperationSelection)):
                text = re.sub(rf"\s+of\s+{re.escape(workload.id)}\b", "", text)
        return step if text == original else self._parse(text)[0]

    def _other_operations(self, checks: Sequence[n.Node]) -> Iterator[Load]:
        """Yield the loads of the other operations that the checks are about."""
        subject = self._subject
        named = {e.operation.id for e in walk(tuple(checks)) if isinstance(e, n.OperationSelection)}
        for each in subject.base.operations:
            if each.name in named - {subject.operation.name, subject.warm_up.name}:
                yield self._workload("some", each, _SOME)

    @property
    def has_checks(self) -> bool:
        steps = (*self._checks(), *self._subject.base.invariants)
        return any(isinstance(each, CHECKS) and not _is_readiness(each) for each in walk(steps))

    def _follow_up(self) -> Iterator[Step]:
        """Yield the loads from which a check of the history can tell what the fault has done."""
        subject = self._subject
        for each in subject.base.operations:
            if each.verb in READING_VERBS and each.verb != "watch" and self._shares_data(each):
                yield self._workload("some", each, _SOME)
        # Another write would replace the value that may have been lost.
        if subject.warm_up.verb not in ("write", *READING_VERBS):
            yield replace(self._warm_up)

    def _plan_waits_for(self, node: str) -> bool:
        names = {node, self._subject.model_of(node).cluster}
        return any(_is_readiness(each) and names & words_in(each) for each in self._checks())

    def _workload(
        self, prefix: str, operation: SentOperation, count: int, *, is_large: bool = False
    ) -> Load:
        base = self._subject.base
        is_shared = sum(each.name == operation.name for each in base.operations) > 1
        label = f"{operation.name}_of_{operation.workload}" if is_shared else operation.name
        identifier = re.sub(r"\W", "_", f"{prefix}_{label}")
        while identifier in base.declared_names:
            identifier += "_"
        lines = operation.large_settings if is_large else operation.settings
        body = "\n  ".join([*lines, f"mix {operation.name} 100%", f"operations {count}"])
        text = f"workload {identifier} on {operation.cluster} {{\n  {body}\n}}"
        self._workloads.setdefault(identifier, self._file(text).declarations[0])
        return Load((name(identifier),), None, None, ())

    def _parse(self, statements: str) -> tuple[n.Node, ...]:
        indented = "".join(f"  {line}\n" for line in statements.splitlines())
        [scenario] = self._file(f'scenario "s" {{\n{indented}}}').declarations
        assert isinstance(scenario, n.Scenario)
        return scenario.body

    def _file(self, declarations: str) -> n.File:
        path, text = f"<generated {len(self._sources)}>", f'plan "p"\n{declarations}\n'
        self._sources[path] = text
        tree, problems = parse(from_text(text, path))
        assert not problems, (text, problems)
        return tree


def _is_readiness(step: n.Node) -> bool:
    match step:
        case n.Eventually(condition=n.Call(function=n.Name(id="ready"))):
            return True
    return False


def _restart_text(kind: str, node: str) -> str:
    """A node may have exited because of a disk error."""
    fault = FAULTS[kind].render(lambda slot: node if slot == "nodes" else "")
    if_down = f"{fault}\n" if kind == "lose_unsynced" else ""
    return f"when {node}.running {{\n{fault} {_FOR}\n}} else {{\n{if_down}start {node}\n}}"


def _fault_text(case: Case) -> str:
    point, trial = case.point, case.trial
    words = [
        FAULTS[trial.kind].render(lambda slot: trial.target if slot == "nodes" else ""),
        f"{trial.moment} {'it' if point.node == trial.target else point.node} {point.verb}",
        f'"{point.label}"',
        f"to {point.peer.removeprefix('mock-')}" if point.peer else "",
        f"occurrence {point.occurrence}" if point.occurrence > 1 else "",
        _FOR if FAULTS[trial.kind].lasts else "",
    ]
    return " ".join(filter(None, words))


def _namings(case: Case, points: Sequence[Point]) -> Iterator[Case]:
    """Yield the case, and then other triggers for its place. A fix often renames or removes a step,
    and a regression test must still reach its fault.
    """
    yield case
    point, trial = case.point, case.trial
    yield replace(case, point=_any_label(point))
    earlier = [each for each in points[: trial.point] if each.node == point.node]
    if earlier and trial.kind in ("crash", "lose_unsynced") and trial.moment is Moment.BEFORE:
        after = trial.model_copy(update={"moment": Moment.AFTER})
        yield replace(case, point=_any_label(earlier[-1]), trial=after)


def _any_label(point: Point) -> Point:
    return point.model_copy(update={"label": "*", "occurrence": point.verb_occurrence})
