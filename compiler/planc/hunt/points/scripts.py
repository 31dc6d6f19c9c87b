"""The scenarios of the points stage: the run that traces a subject, and a trial as its own plan."""

import math
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from planc.hunt.findings.advisories import accepted_advisory
from planc.hunt.plans.plan_printer import print_plan_to_run, repeated_loads
from planc.hunt.points.cases import (
    FOR,
    Age,
    Case,
    Recipe,
    fault_text,
    namings,
    plain_fault,
)
from planc.hunt.points.scenario_parts import ScenarioParts
from planc.hunt.points.subjects import PointSubject
from planc.hunt.scenarios.base_scenario import BaseScenario, Load
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.hunt.trials.trial import FaultScript, PlanFile, Trial
from planc.syntax import nodes as n
from planc.syntax.printer import literal
from planc_runtime.results.failure_points import (
    DOWNTIME,
    WINDOW,
    Assignment,
    Exploration,
    Phase,
)
from planc_runtime.results.trial_steps import TrialStep, needs_second_restart, steps_of
from planc_vocabulary.faults import POWER_CUTS

_FIRST_LOAD = 0.5
"""The seconds of load that write the old data. Its reserved keys are never written again."""
_AGEING, _AGEING_AT_FULL_SPEED = 4.0, 0.5
"""The most seconds of load before the trials of a shared cluster, whose checks all read it."""
_LONGEST_LOAD = 60.0
_LONGEST_ABSENCE = 15.0
"""The seconds of load that a replica misses. The incident of a lagging node has the same."""
_CATCH_UP = "wait 3s"
_RESTARTS_AND_WAITS = 12.0
"""The seconds that a trace of the whole load takes besides its loads."""
_MARGIN = 1.25
"""The factor by which a step may come later in a trial than in its trace."""


class _Statements(NamedTuple):
    at_start: list[str]
    during: list[str]
    """Those in the block of the load."""
    after: list[str]


class Scripts:
    def __init__(
        self,
        subject: PointSubject,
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
        self.omitted = omitted
        self._restarted = subject.restarted if restarts else []
        self.parts = parts = ScenarioParts(subject, omitted)
        # The warm-up would replace every value from before the fault, and so hide its loss.
        self._follow_up = parts.operation if subject.warm_up.verb == "write" else parts.warm_up

    def loop(
        self, known: Exploration | None, seconds: float, seed: int, *, only_traces: bool = False
    ) -> Trial:
        """Return the run that traces the subject unless it is known, and continues its trials."""
        subject, parts = self._subject, self.parts
        before = parts.parse(self._before_loop(is_traced=subject.is_load))
        # The hunt limits the run itself.
        settings = (*subject.base.settings, *parts.parse(["timeout 24h"]))
        base = replace(parts.base([*before, parts.warm_up], parts.operation), settings=settings)
        unclaimed = {node: subject.unclaimed_at(node) for node, _ in subject.faults}
        assignment = Assignment(
            loop_line=0,
            workload=parts.operation.workloads[0].id,
            follow_up=self._follow_up.workloads[0].id,
            load=[each.id.rpartition(".")[2] for each in subject.base.target_load.workloads],
            recovering=subject.recovering,
            is_first_start=subject.is_first_start,
            is_load=subject.is_load,
            faults={node: list(kinds) for node, kinds in subject.faults},
            unclaimed=unclaimed,
            accepted={
                node: [kind for kind in kinds if self._is_accepted(kind, node)]
                for node, kinds in unclaimed.items()
            },
            stock=subject.stock,
            only_traces=only_traces,
            restarts=self._restarts,
            seconds=seconds,
        )
        exploration = known or Exploration(assignment=assignment)
        trial = replace(self._trial(base, seed), exploration=exploration)
        loop = repeated_loads(PlanFile(base.plan, print_plan_to_run(trial)))[-1]
        exploration.assignment = assignment.model_copy(update={"loop_line": loop.span.line})
        exploration.rounds, exploration.has_shortened_wait = 0, False
        return trial

    def _is_accepted(self, kind: str, node: str) -> bool:
        fault = ScheduledFault(0, 0, self.parts.parse([plain_fault(kind, node)]))
        trial = Trial(self._subject.base, (fault,), None, 0, extra_kind=kind)
        return accepted_advisory(trial) is not None

    def baseline(self, known: Exploration, seed: int) -> Trial:
        """Return what a loop did before its first trial as a plan, whose faults are restarts."""
        parts, node = self.parts, self._subject.recovering
        after = [*self._restart(node)] if node else []
        earlier = [parts.run(parts.warm_up), parts.run(parts.operation), *after]
        before = [*self._before_loop(), *earlier * (known.rounds - 1), parts.run(parts.warm_up)]
        script = FaultScript(before_load=parts.parse(before), after_load=parts.parse(after))
        kinds = [(self._subject.restart_of(each), each) for each in self._restarted]
        faults = [(kind, node, f"{plain_fault(kind, node)} {FOR}") for kind, node in kinds]
        return self._scripted(script, parts.operation, faults, seed)

    def single(self, recipe: Recipe, known: Exploration, seed: int) -> Trial:
        """Return a trial as a plan. Its alternatives name the same place in less specific ways."""
        recipes = (replace(recipe, case=each) for each in namings(recipe.case, known.points))
        first, *others = (self._single(each, known, seed) for each in recipes)
        return replace(first, alternatives=tuple(others))

    def without_first_fault(self, trial: Trial, node: str) -> Trial:
        """Return a trial of the first start with only its later restart, which gets the blame."""
        assert trial.script is not None
        faults = [each for each in trial.script.after_load if isinstance(each, n.Fault)]
        unclaimed = (e.kind for e in faults if e.kind in self._subject.unclaimed_at(node))
        return replace(
            trial,
            script=trial.script._replace(at_start=()),
            schedule=tuple(ScheduledFault(0, 0, (each,)) for each in faults) or trial.schedule,
            extra_kind=next(unclaimed, ""),
            alternatives=(),
        )

    def _single(self, recipe: Recipe, known: Exploration, seed: int) -> Trial:
        case, parts = recipe.case, self.parts
        node, script = case.trial.target, self._statements(case, known)
        after = script.after
        if recipe.restarts_again and needs_second_restart(case.trial) and self._restarts:
            after += self._second_restart(case)
        if parts.waits_for(node) and after[-1:] == [self._ready(node)]:
            after.pop()
        lines = (script.at_start, script.during, after, self._before(recipe, known))
        cases = (case, *recipe.earlier)
        faults = [(each.trial.kind, each.trial.target, fault_text(each)) for each in cases]
        parsed = FaultScript(*map(parts.parse, lines))
        return self._scripted(parsed, self._load_of(recipe), faults, seed)

    def _scripted(
        self,
        script: FaultScript,
        load: Load,
        faults: Sequence[tuple[str, str, str]],
        seed: int,
    ) -> Trial:
        """`faults` are the kind, the node and the text of each fault that is to blame."""
        loads = (e for e in script.before_load if isinstance(e, n.Run | n.RepeatTimes))
        comparison = self.parts.parse(map(self.parts.without_faults, loads))
        schedule = tuple(ScheduledFault(0, 0, self.parts.parse([text])) for _, _, text in faults)
        unclaimed = (kind for kind, node, _ in faults if kind in self._subject.unclaimed_at(node))
        return replace(
            self._trial(self.parts.base((), load, script), seed),
            schedule=schedule,
            load_duration=None if load.seconds is None else round(load.seconds * 1000),
            script=script._replace(comparison=comparison),
            extra_kind=next(unclaimed, ""),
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
            if is_traced:
                yield f"mark {literal(phase)}"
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
        if self._restarts:
            for node in self._subject.catching_up:
                yield (
                    Phase.UNTRACED,
                    [self._take_down(node), parts.run(parts.load(_LONGEST_ABSENCE))],
                )
                yield f"{Phase.CATCH_UP}: {node}", [f"start {node}", self._ready(node), _CATCH_UP]
        yield Phase.UNTRACED, ()

    def _take_down(self, node: str) -> str:
        return plain_fault(self._subject.restart_of(node), node)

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
            if recipe.age and phase is not Phase.FIRST_LOAD:
                yield from self._old_data()
            if phase is Phase.CATCH_UP:
                yield self._take_down(recipe.case.trial.target)
            return
        yield from self._ageing(recipe.age)
        some, one = parts.run(parts.warm_up), parts.run(parts.operation)
        if recipe.rounds:
            yield f"repeat {recipe.rounds} times {{\n{some}\n{one}\n}}"
        # The operations before must have made their last steps, or one of those would trigger it.
        settle = f"wait {100 + round(known.settled_after * 10) * 100}ms"
        for case in recipe.earlier:
            _, during, after = self._statements(case, known)
            yield from (some, settle, *([f"{one} {{", *during, "}"] if during else [one]))
            yield from after
        yield from (some, settle)

    # --- the fault, and what brings its damage to light -------------------------------------------

    def _load_of(self, recipe: Recipe) -> Load:
        case, point = recipe.case, recipe.case.point
        if point.phase is None:
            return self.parts.operation
        load = self.parts.load(_LONGEST_ABSENCE if point.phase is Phase.CATCH_UP else _LONGEST_LOAD)
        if load.seconds is None or point.phase not in (Phase.FIRST_LOAD, Phase.LOAD):
            return load
        # Without the first load, a threshold is reached that much later.
        expected = point.seconds + (0 if recipe.age else _FIRST_LOAD)
        seconds = math.ceil(2 * (expected * _MARGIN + _FIRST_LOAD)) / 2
        return replace(load, seconds=seconds * (1 + case.trial.misses))

    def _statements(self, case: Case, known: Exploration) -> _Statements:
        """Print the steps of a trial."""
        printed, node = _Statements([], [], []), case.trial.target
        for step in steps_of(case.trial, case.point, known.assignment):
            if step is TrialStep.FAULT_IN_FIRST_START:
                printed.at_start.extend([_start_under(case), self._ready(node)])
            elif step is TrialStep.FAULT_UNDER_LOAD:
                printed.during.append(fault_text(case))
            else:
                printed.after.extend(self._after_load(step, case))
        return printed

    def _after_load(self, step: TrialStep, case: Case) -> Iterator[str]:
        trial, node = case.trial, case.trial.target
        match step:
            case TrialStep.TAKE_DOWN:
                yield self._take_down(node)
            case TrialStep.STOP:
                yield from (*self._before_stop(), f"stop {node}")
            case TrialStep.FAULT_IN_START:
                yield _start_under(case)
            case TrialStep.FAULT_IN_STOP:
                yield from (*self._before_stop(), fault_text(case), f"stop {node}")
                if trial.restart:
                    # The disk must work again before the node starts.
                    yield f"wait {2000 * DOWNTIME:.0f}ms"
                if trial.restart in POWER_CUTS:
                    yield plain_fault(trial.restart, node)
                yield "heal all"
            case TrialStep.FAULT_WHILE_IDLE:
                yield f"over {2 * WINDOW}s {{\n{fault_text(case)}\n}}"
            case TrialStep.AWAIT_CATCH_UP:
                yield _CATCH_UP
            case TrialStep.AWAIT_START:
                yield f"wait until ready({node}) or not {node}.running {self._bound(node)}"
            case TrialStep.SEND_AGAIN:
                yield self.parts.run(self._follow_up)
            case TrialStep.RESTART:
                yield _restart_even_if_down(trial.restart, node)
            case TrialStep.AWAIT_READY:
                yield self._ready(node)
            case _:
                raise AssertionError(f"{step} does not follow the load")

    def _second_restart(self, case: Case) -> Iterator[str]:
        if not self._subject.is_first_start:
            # So early, there may be no acknowledged write for a check to examine.
            if case.point.phase is not Phase.FIRST_LOAD:
                yield from self.parts.before_overwriting()
            yield self.parts.run(self._follow_up)
        yield from self._restart(case.trial.target)

    def _restart(self, node: str) -> Iterator[str]:
        yield f"{plain_fault(self._subject.restart_of(node), node)} {FOR}"
        yield self._ready(node)

    def _ready(self, node: str) -> str:
        return f"eventually {self._bound(node)} ready({node})"

    def _bound(self, node: str) -> str:
        return f"within {self._subject.model_of(node).recovery_seconds:g}s"


def seconds_of_load_trace(subject: PointSubject) -> float:
    """Estimate how long real servers take for the run that traces the whole load."""
    load = subject.base.target_load.seconds or 0.0
    absences = len(subject.catching_up) * min(load, _LONGEST_ABSENCE)
    return min(load, _LONGEST_LOAD) + absences + _RESTARTS_AND_WAITS


def _start_under(case: Case) -> str:
    return f"together {{\n{fault_text(case)}\nstart {case.trial.target}\n}}"


def _restart_even_if_down(kind: str, node: str) -> str:
    """A node may have exited because of a disk error."""
    fault = plain_fault(kind, node)
    if_down = f"{fault}\n" if kind in POWER_CUTS else ""
    return f"when {node}.running {{\n{fault} {FOR}\n}} else {{\n{if_down}start {node}\n}}"
