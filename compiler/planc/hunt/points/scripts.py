"""The scenarios of the points stage: the run that traces a subject, and a trial as its own plan.

A trial of an operation or a recovery must do what `planc_runtime.engine.points.point_probe` does in
the loop.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from planc.hunt.base_scenario import BaseScenario, Load
from planc.hunt.fault_schedule import ScheduledFault
from planc.hunt.plan_printer import print_plan, repeated_loads
from planc.hunt.points.cases import FOR, Age, Case, Recipe, fault_text, namings, plain_fault
from planc.hunt.points.scenario_parts import ScenarioParts
from planc.hunt.points.subjects import Subject
from planc.hunt.trial import FaultScript, PlanFile, Trial
from planc.syntax import nodes as n
from planc_runtime.results.failure_points import (
    DOWNTIME,
    WINDOW,
    Assignment,
    Exploration,
    Phase,
)

_FIRST_LOAD = 0.5
"""The seconds of load that write the old data. Its reserved keys are never written again."""
_AGEING, _AGEING_AT_FULL_SPEED = 4.0, 0.5
"""The most seconds of load before the trials of a shared cluster, whose checks all read it."""
_LONGEST_LOAD = 60.0
_MARGIN = 1.25
"""The factor by which a step may come later in a trial than in its trace."""


class Scripts:
    def __init__(
        self,
        subject: Subject,
        planted_bug: str | None,
        omitted: Collection[n.Node] = (),
        *,
        is_flushed: bool = False,
        restarts: bool = True,
    ) -> None:
        """`omitted` are the checks that need another load. See also `Assignment.restarts`."""
        self._subject = subject
        self._planted_bug = planted_bug
        self._is_flushed = is_flushed
        self._restarts = restarts
        self._restarted = subject.restarted if restarts else []
        self.parts = parts = ScenarioParts(subject, omitted)
        # The warm-up would replace every value from before the fault, and so hide its loss.
        self._sequel = parts.operation if subject.warm_up.verb == "write" else parts.warm_up

    def loop(self, known: Exploration | None, seconds: float, seed: int) -> Trial:
        """Return the run that traces the subject unless it is known, and continues its trials."""
        subject, parts = self._subject, self.parts
        before = parts.parse(self._before_loop(is_traced=subject.is_load))
        # The hunt limits the run itself.
        settings = (*subject.base.settings, *parts.parse(["timeout 24h"]))
        base = replace(parts.base([*before, parts.warm_up], parts.operation), settings=settings)
        assignment = Assignment(
            loop_line=0,
            workload=parts.operation.workloads[0].id,
            sequel=self._sequel.workloads[0].id,
            load=[each.id.rpartition(".")[2] for each in subject.base.target_load.workloads],
            recovering=subject.recovering,
            is_first_start=subject.is_first_start,
            is_load=subject.is_load,
            faults={node: list(kinds) for node, kinds in subject.faults},
            stock=subject.stock,
            restarts=self._restarts,
            seconds=seconds,
        )
        exploration = known or Exploration(assignment=assignment)
        trial = replace(self._trial(base, seed), exploration=exploration, must_serve=True)
        loop = repeated_loads(PlanFile(base.plan, print_plan(trial)))[-1]
        exploration.assignment = assignment.model_copy(update={"loop_line": loop.span.line})
        exploration.rounds, exploration.was_hasty = 0, False
        return trial

    def baseline(self, known: Exploration, seed: int) -> Trial:
        """Return what a loop did before its first trial as a plan, whose faults are restarts."""
        parts, node = self.parts, self._subject.recovering
        after = [*self._restart(node)] if node else []
        earlier = [parts.run(parts.warm_up), parts.run(parts.operation), *after]
        before = [*self._before_loop(), *earlier * (known.rounds - 1), parts.run(parts.warm_up)]
        script = FaultScript(before_load=parts.parse(before), after_load=parts.parse(after))
        kinds = [(self._subject.restart_of(each), each) for each in self._restarted]
        faults = [(kind, node, f"{plain_fault(kind, node)} {FOR}") for kind, node in kinds]
        return self._scripted(script, parts.operation, faults, known, seed)

    def single(self, recipe: Recipe, known: Exploration, seed: int) -> Trial:
        """Return a trial as a plan. Its alternatives name the same place in less specific ways."""
        recipes = (replace(recipe, case=each) for each in namings(recipe.case, known.points))
        first, *others = (self._single(each, known, seed) for each in recipes)
        return replace(first, alternatives=tuple(others))

    def _single(self, recipe: Recipe, known: Exploration, seed: int) -> Trial:
        case, parts = recipe.case, self.parts
        node, is_first = case.trial.target, self._subject.is_first_start
        during, after = self._fault(case)
        at_start = [_start_under(case), self._ready(node)] if is_first else []
        if recipe.restarts_again and case.trial.kind != "cut" and self._restarts:
            after += self._second_restart(case)
        if case.trial.kind != "cut" and not (parts.waits_for(node) or (is_first and not after)):
            after.append(self._ready(node))
        lines = (at_start, during, after, self._before(recipe, known))
        cases = (case, *recipe.earlier)
        faults = [(each.trial.kind, each.trial.target, fault_text(each)) for each in cases]
        script = FaultScript(*map(parts.parse, lines))
        return self._scripted(script, self._load_of(recipe), faults, known, seed)

    def _scripted(
        self,
        script: FaultScript,
        load: Load,
        faults: Sequence[tuple[str, str, str]],
        known: Exploration,
        seed: int,
    ) -> Trial:
        """`faults` are the kind, the node and the text of each fault that is to blame."""
        loads = (e for e in script.before_load if isinstance(e, n.Run | n.RepeatTimes))
        control = self.parts.parse(map(self.parts.without_faults, loads))
        schedule = tuple(ScheduledFault(0, 0, self.parts.parse([text])) for _, _, text in faults)
        model_of = self._subject.model_of
        unclaimed = (kind for kind, node, _ in faults if kind not in model_of(node).tolerated.kinds)
        return replace(
            self._trial(self.parts.base((), load, script), seed),
            schedule=schedule,
            load_duration=None if load.seconds is None else round(load.seconds * 1000),
            script=script._replace(control=control),
            extra_kind=next(unclaimed, ""),
            must_serve=known.is_all_working,
        )

    def _trial(self, base: BaseScenario, seed: int) -> Trial:
        invariants, bug = self.parts.invariants, self._planted_bug
        return Trial(base, (), None, seed, invariants, bug, is_flushed=self._is_flushed)

    # --- before the fault -------------------------------------------------------------------------

    def _before_loop(self, *, is_traced: bool = False) -> Iterator[str]:
        if not self._subject.is_load:
            yield from self._ageing(self.age)
            return
        for phase, lines in self._phases():
            yield from [f'mark "{phase}"'] * is_traced
            yield from lines

    def _phases(self) -> Iterator[tuple[str, Sequence[str]]]:
        parts, window = self.parts, [f"wait {WINDOW}s"]
        first, *restarts = self._old_data()
        yield Phase.FIRST_LOAD, [first]
        yield Phase.RECOVERY, restarts
        yield Phase.LOAD, [parts.run(parts.load(_LONGEST_LOAD))]
        yield Phase.AFTER_LOAD, window
        yield Phase.IDLE, window
        yield Phase.UNTRACED, [parts.run(parts.warm_up), "wait 200ms"]
        yield from [(Phase.OPERATIONS, [*map(parts.run, parts.single_writes()), "wait 200ms"])] * 2
        for node in self._restarted:
            yield Phase.UNTRACED, self._before_stop()
            yield f"{Phase.STOP}: {node}", [f"stop {node}"]
            yield f"{Phase.START}: {node}", [f"start {node}", self._ready(node)]
        yield Phase.UNTRACED, ()

    def _before_stop(self) -> list[str]:
        """The stop gets something to flush, but none of the steps of those operations."""
        return [self.parts.run(self.parts.warm_up), "wait 100ms"]

    def _old_data(self) -> Iterator[str]:
        yield self.parts.run(self.parts.load(_FIRST_LOAD))
        for node in self._restarted:
            yield from self._restart(node)

    @property
    def age(self) -> Age:
        """That of the cluster in each trial. A trial of the whole load brings its own load."""
        if self._subject.is_first_start:
            return Age.NEW
        return Age.RESTARTED if self._subject.is_load else Age.LOADED

    def _ageing(self, age: Age) -> Iterator[str]:
        if age >= Age.RESTARTED:
            yield from self._old_data()
        if age is Age.LOADED:
            limit = _AGEING if self._subject.base.is_rate_limited else _AGEING_AT_FULL_SPEED
            yield self.parts.run(self.parts.load(limit))

    def _before(self, recipe: Recipe, known: Exploration) -> Iterator[str]:
        parts = self.parts
        if phase := recipe.case.point.phase:
            yield from self._old_data() if recipe.age and phase is not Phase.FIRST_LOAD else ()
            return
        yield from self._ageing(recipe.age)
        some, one = parts.run(parts.warm_up), parts.run(parts.operation)
        if recipe.rounds:
            yield f"repeat {recipe.rounds} times {{\n{some}\n{one}\n}}"
        # The operations before must have made their last steps, or one of those would trigger it.
        settle = f"wait {100 + round(known.settled_after * 10) * 100}ms"
        for case in recipe.earlier:
            during, after = self._fault(case)
            yield from (some, settle, *([f"{one} {{", *during, "}"] if during else [one]))
            yield from (*after, self._ready(case.trial.target))
        yield from (some, settle)

    # --- the fault, and what brings its damage to light -------------------------------------------

    def _load_of(self, recipe: Recipe) -> Load:
        case, point = recipe.case, recipe.case.point
        if point.phase is None:
            return self.parts.operation
        load = self.parts.load(_LONGEST_LOAD)
        if load.seconds is None or point.phase not in (Phase.FIRST_LOAD, Phase.LOAD):
            return load
        # Without the first load, a threshold is reached that much later.
        expected = point.seconds + (0 if recipe.age else _FIRST_LOAD)
        seconds = math.ceil(2 * (expected * _MARGIN + _FIRST_LOAD)) / 2
        return replace(load, seconds=seconds * max(1, case.trial.attempts))

    def _fault(self, case: Case) -> tuple[list[str], list[str]]:
        """Return the statements in the block of the load, and those after it."""
        subject, trial, node = self._subject, case.trial, case.trial.target
        phase, during, after = case.point.phase, list[str](), list[str]()
        if subject.recovering:
            after = [plain_fault(subject.restart_of(node), node), _start_under(case)]
        elif phase is Phase.START:
            after = [*self._before_stop(), f"stop {node}", _start_under(case)]
        elif phase is Phase.STOP:
            after = [*self._before_stop(), fault_text(case), f"stop {node}"]
            # The disk must work again before the node starts.
            after += [f"wait {2000 * DOWNTIME:.0f}ms"] if trial.restart else []
            after += [plain_fault(trial.restart, node)] if trial.restart == "lose_unsynced" else []
            return [], [*after, "heal all"]
        elif phase is Phase.AFTER_LOAD:
            after = [f"over {2 * WINDOW}s {{\n{fault_text(case)}\n}}"]
        elif not subject.is_first_start:
            during = [fault_text(case)]
        if trial.restart:
            if subject.recovering or phase is Phase.START:
                after.append(f"wait until ready({node}) or not {node}.running {self._bound(node)}")
            after += [self.parts.run(self._sequel)] * trial.goes_on
            after.append(_restart_even_if_down(trial.restart, node))
        return during, after

    def _second_restart(self, case: Case) -> Iterator[str]:
        parts, node = self.parts, case.trial.target
        if not self._subject.is_first_start:
            yield self._ready(node)
            # So early, there may be no acknowledged write for a check to examine.
            if case.point.phase is not Phase.FIRST_LOAD:
                yield from parts.before_overwriting()
            yield parts.run(self._sequel)
        yield f"{plain_fault(self._subject.restart_of(node), node)} {FOR}"

    def _restart(self, node: str) -> Iterator[str]:
        yield f"{plain_fault(self._subject.restart_of(node), node)} {FOR}"
        yield self._ready(node)

    def _ready(self, node: str) -> str:
        return f"eventually {self._bound(node)} ready({node})"

    def _bound(self, node: str) -> str:
        return f"within {self._subject.model_of(node).recovery_seconds:g}s"


def _start_under(case: Case) -> str:
    return f"together {{\n{fault_text(case)}\nstart {case.trial.target}\n}}"


def _restart_even_if_down(kind: str, node: str) -> str:
    """A node may have exited because of a disk error."""
    fault = plain_fault(kind, node)
    if_down = f"{fault}\n" if kind == "lose_unsynced" else ""
    return f"when {node}.running {{\n{fault} {FOR}\n}} else {{\n{if_down}start {node}\n}}"
