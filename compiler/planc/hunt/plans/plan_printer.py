"""Printer that turns a generated test case of `planc hunt` into the source text of a plan."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import groupby, pairwise, takewhile

from planc.hunt.findings.finding_titles import as_title
from planc.hunt.incidents.open_ended_steps import open_ended_steps
from planc.hunt.incidents.opening import episode_statements, hurried
from planc.hunt.incidents.opening_rounds import is_in_rounds
from planc.hunt.plans.syntax_node_helpers import (
    CALLS,
    GENERATED,
    declared_name,
    duration,
    names_in,
)
from planc.hunt.scenarios.base_scenario import LibraryUse, Load, Step
from planc.hunt.schedules.fault_schedule import Schedule, ScheduledFault
from planc.hunt.trials.trial import FaultScript, PlanFile, Trial
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.printer import SyntaxPrinter, comment, literal
from planc.syntax.traversal import walk
from planc.syntax.variables import definitions
from planc.tools.format import format_source
from planc.vocabulary.incident_steps import REJOIN
from planc_host import bundled_libraries
from planc_vocabulary.hunt_faults import (
    FINDING_TITLE_PREFIX,
    HUNTED,
    IN_ROUNDS,
    INTERRUPTED_ACTIONS,
    RESTORED_FILES,
)
from planc_vocabulary.io_steps import NEIGHBOURING_STEPS
from planc_vocabulary.rolled_back import FLUSH
from planc_vocabulary.simulator_versions import CURRENT

_ITERATIONS = 1000
"""A run that explores failure points decides itself when its loop ends."""
_OPENING_TIMEOUT = "25min"


IDLE_FAULTS = ("idle-faults", "a hunt does not require each fault to hit")
"""With this `allow` line, a fault that misses its target casts no doubt on a later failure."""


def print_plan(
    trial: Trial,
    comments: Sequence[str] = (),
    allowed_rules: Sequence[tuple[str, str]] = (),
    title: str = "",
    *,
    catches: bool = True,
    tags: Sequence[str] = (),
) -> str:
    """Return the formatted plan, with `comments` as its first lines.

    `allowed_rules` are lint rules with their reasons. A plan with its own `title` is a different
    scenario than its base, so it does not inherit `covers`.
    """
    trial = trial if catches else replace(trial, planted_bug=None)
    if trial.is_as_written:
        return _print_as_written(trial, as_title(title or trial.base.title), tags)
    printer = _PlanPrinter(trial)
    text = "\n".join(printer.lines(comments, allowed_rules, title, tags))
    return format_source(_without_unused_libraries(text, trial.base.uses))


def print_plan_to_run(trial: Trial) -> str:
    """Return the plan that a hunt runs for a trial. Line numbers in a request refer to it."""
    return print_plan(trial, allowed_rules=[IDLE_FAULTS])


def print_schedule(trial: Trial) -> list[str]:
    """Return one line for each fault of a trial."""
    printer = _PlanPrinter(trial)
    lines = map(printer.fault, trial.schedule)
    return [" ".join(each.split()) for each in lines]


def _print_as_written(trial: Trial, title: str, more_tags: Sequence[str]) -> str:
    written = trial.base.written
    assert written is not None
    tags = dict.fromkeys((*written.tags, *more_tags))
    settings = [f"catches {trial.planted_bug}"] if trial.planted_bug else []
    settings += [f"tags {', '.join(tags)}"] if tags else []
    settings += [f"seed {trial.seed}", f"simulator {CURRENT}"]
    return written.printed(trial.schedule, FINDING_TITLE_PREFIX + title, title, settings)


def repeated_loads(plan: PlanFile) -> list[n.RepeatTimes]:
    """Return the loops around loads that `print_plan` has written, with their lines."""
    scenario = parse(from_text(plan.text, plan.path))[0].declarations[-1]
    assert isinstance(scenario, n.Scenario)
    loops = (each for each in scenario.body if isinstance(each, n.RepeatTimes))
    return [each for each in loops if any(isinstance(e, n.Run | n.Over) for e in each.body)]


class _PlanPrinter:
    def __init__(self, trial: Trial) -> None:
        self._trial = trial
        self._syntax = SyntaxPrinter(trial.base.sources)

    def lines(
        self,
        comments: Sequence[str],
        allowed_rules: Sequence[tuple[str, str]],
        title: str,
        more_tags: Sequence[str],
    ) -> Iterator[str]:
        trial, base, text = self._trial, self._trial.base, self._syntax.text
        covers = [base.covers] if base.covers and not title else []
        title = as_title(title or base.title)
        loop_start = base.steps[base.target_index - 1] if trial.exploration else None
        outside_loop = takewhile(lambda step: step is not loop_start, base.steps)
        clean_up = base.clean_up.after(outside_loop) if base.clean_up else []
        fixed = [*base.settings, *trial.invariants, *clean_up]
        fixed += (e for one in (*trial.earlier, trial) for f in one.schedule for e in f.statements)
        steps = _without_unused(base.steps, fixed)
        declarations = _without_unused(base.declarations, [*fixed, *steps])

        yield from map(comment, comments)
        header = "\n".join((" {", *map(text, base.header), "}")) if base.header else ""
        yield from (f"plan {literal(FINDING_TITLE_PREFIX + title)}{header}", "")
        for use in base.uses:
            path = literal(bundled_libraries.written(use.path))
            yield f"use {path}{use.options}" + (f" as {use.alias}" if use.alias else "")
        yield ""
        for declaration in declarations:
            # The workload of a library's client, as in `run lib.kv`, can only be implied.
            if not (isinstance(declaration, n.Workload) and "." in declaration.name.id):
                yield from (*self._step(declaration), "")

        body = [*map(text, covers), f"catches {trial.planted_bug}" if trial.planted_bug else ""]
        tags = [HUNTED, IN_ROUNDS] if is_in_rounds(trial) else [HUNTED]
        tags += [NEIGHBOURING_STEPS] if trial.script and trial.schedule else []
        tags += [*_tags_of_faults(trial), *more_tags]
        body += [f"tags {', '.join(tags)}"]
        body += [*map(text, base.settings)]
        body += [f"seed {trial.seed}", f"simulator {CURRENT}"]
        body += [f"timeout {_OPENING_TIMEOUT}"] if trial.episode and trial.earlier else []
        body += [f"allow {rule} {literal(reason)}" for rule, reason in allowed_rules]
        body += ["", *(_joined(text(each)) for each in trial.invariants)]
        body += map(text, trial.script.at_start) if trial.script and trial.schedule else ()
        flushed = base.fault_models if trial.is_flushed else ()
        body += [f"exec {literal(FLUSH)} on {each.cluster}" for each in flushed]
        for step in self._grouped(steps):
            if step is base.target_load:
                body += self._earlier_rounds(steps[[e is step for e in steps].index(True) + 1 :])
            body += [f"repeat {_ITERATIONS} times {{"] if step is loop_start else []
            body += self._step(step)
        body += ["wait 1s"] if _ends_with_invariant(steps) else []
        body += ["}"] if loop_start else []
        body += ["heal"] if is_in_rounds(trial) else []
        body += map(text, clean_up)
        # Without indentation, a cluster would be parsed as the plan's next declaration.
        yield from (f"scenario {literal(title)} {{", *(f"  {line}" for line in body), "}", "")

    def _grouped(self, steps: Sequence[Step]) -> Iterator[Step]:
        """The last checks take their whole bound, so they stay as concurrent as in the plan."""
        # Rounds and explorations watch their checks side by side anyway.
        is_watched = self._trial.exploration is not None or is_in_rounds(self._trial)
        concurrent = () if is_watched else self._trial.base.concurrent_checks
        for is_concurrent, group in groupby(
            steps, lambda e: getattr(e, "span", None) in concurrent
        ):
            some = tuple(group)
            checks = tuple(each for each in some if isinstance(each, n.Expect))
            yield from [n.Together(GENERATED, checks)] if is_concurrent and some[1:] else some

    def _earlier_rounds(self, checks: Sequence[Step]) -> Iterator[str]:
        has_variable = any(any(definitions(each)) for each in checks)
        for each in self._trial.earlier:
            lines = [*self._round(each), *(line for step in checks for line in self._step(step))]
            # Only a block lets the next round define the same variables again.
            yield from ("repeat 1 times {", *lines, "}") if has_variable else lines
            yield from ("heal", "")

    def _round(self, trial: Trial) -> Iterator[str]:
        load, episode = trial.base.target_load, trial.episode
        if episode is None or trial.schedule == trial.operator_actions:
            yield from self._load(load, trial.load_duration, trial.schedule)
            return
        if self._trial.earlier and trial is not self._trial.earlier[0]:
            trial = hurried(trial)
        else:
            yield from episode.warm_up
        load = replace(load, workloads=()) if episode.incident.is_idle else load
        faults = self._load(load, trial.load_duration, trial.schedule)
        if steps := open_ended_steps(trial, episode, self._syntax.text):
            faults = self._load_during(load, trial.schedule, steps)
        yield from episode_statements(episode, faults)

    def _load_during(self, load: Load, schedule: Schedule, steps: Sequence[str]) -> Iterator[str]:
        """The steps take the place of the schedule, except for its background."""
        at = next(each.at for each in schedule if not each.is_background)
        [line] = self._load(replace(load, invariants=()), None, ())
        yield from (f"{line} {{", *map(self._syntax.text, load.invariants))
        yield from (self.fault(each) for each in schedule if each.is_background)
        yield from (f"at {self._time(at)} {{", *steps, "}", "}")

    def _step(self, step: Step) -> Iterator[str]:
        if isinstance(step, n.Run) and {e.id for e in step.workloads} <= self._trial.base.suites:
            yield from self._load(Load(step.workloads, None, None, ()), None, ())
        elif not isinstance(step, Load):
            yield self._syntax.text(step)
        elif step is self._trial.base.target_load and self._trial.script and self._trial.schedule:
            script, text = self._trial.script, self._syntax.text
            yield from map(text, script.before_load)
            [line] = self._load(step, self._trial.load_duration, ())
            during = [*map(text, script.during_load)]
            yield from (f"{line} {{", *during, "}") if during else (line,)
            yield from (*map(text, script.after_load), "")
        elif step is self._trial.base.target_load:
            yield from map(self._syntax.text, (self._trial.script or FaultScript()).comparison)
            yield from self._round(self._trial)
            yield ""
        else:
            yield from self._load(step, step.seconds and int(step.seconds * 1000), ())

    def _load(self, load: Load, milliseconds: float | None, schedule: Schedule) -> Iterator[str]:
        text = self._syntax.text
        line = "run " + ", ".join(map(text, load.workloads))
        timeline, watches = [*self._timeline(schedule)], [*map(text, load.invariants)]
        # A `let` is taken at the start, so it must not follow a timed line.
        has_variable = any(isinstance(each, n.Let) for each in walk(tuple(load.invariants)))
        body = [*watches, *timeline] if has_variable else [*timeline, *watches]
        may_be_open = milliseconds and load.workloads and not self._trial.base.suites
        if may_be_open and any(each.is_team_action for each in schedule):
            # An action takes an unknown time, so the duration is only a minimum.
            body.append(f"at 0s wait {self._time(int(milliseconds or 0))}")
            milliseconds = None
        line += "" if milliseconds is None else f" for {self._time(int(milliseconds))}"
        line += load.clauses(text)
        if not load.workloads:
            line = f"{'over' if body else 'wait'} {self._time(int(milliseconds or 0))}"
        yield from (f"{line} {{", *body, "}") if body else (line,)

    def _timeline(self, schedule: Schedule) -> Iterator[str]:
        """Yield one statement for each fault. All chained faults share one `at` block."""
        chain = [fault for fault in schedule if fault.chained]
        for fault in schedule:
            if fault.chained and fault is not chain[0]:
                continue
            text = "\n".join(self._chain(chain)) if fault.chained else self.fault(fault)
            if "\n" in text:
                yield f"at {self._time(fault.at)} {{\n{text}\n}}"
            else:
                yield text if fault.is_background else f"at {self._time(fault.at)} {text}"

    def _chain(self, faults: Sequence[ScheduledFault]) -> Iterator[str]:
        yield self.fault(faults[0])
        for previous, fault in pairwise(faults):
            if fault.at > previous.at:
                yield f"wait {self._time(fault.at - previous.at)}"
            yield self.fault(fault)

    def fault(self, fault: ScheduledFault) -> str:
        text = "\n".join(map(self._syntax.text, fault.statements))
        if fault.is_team_action:
            return f"{text}\nwait {self._time(REJOIN)}"
        return f"{text} for {self._time(fault.duration)}" if fault.duration else text

    def _time(self, milliseconds: int) -> str:
        return self._syntax.text(duration(milliseconds))


def _ends_with_invariant(steps: Sequence[Step]) -> bool:
    """Return whether an invariant is left with nothing to watch, without the scenario's faults."""
    timed = (Load, n.Run, n.Wait, n.WaitUntil, n.Eventually, n.CallStatement)
    last = takewhile(lambda step: not isinstance(step, timed), reversed(steps))
    return any(isinstance(part, n.Always | n.Never) for step in last for part in walk(step))


def _joined(statement: str) -> str:
    """Put a statement on one line, unless a line break may be in a comment, string or block."""
    return (
        statement
        if re.search(r'#|"""|^(for|when)\b', statement)
        else re.sub(r"\s*\n\s*", " ", statement)
    )


def _tags_of_faults(trial: Trial) -> Iterator[str]:
    has_action = any(each.is_team_action for each in trial.schedule)
    if has_action and trial.schedule != trial.operator_actions:
        yield INTERRUPTED_ACTIONS
    if trial.episode is not None and trial.episode.incident.damages_files:
        yield RESTORED_FILES


def _without_unused_libraries(text: str, uses: Sequence[LibraryUse]) -> str:
    """Any printed statement may name a cluster, so only the whole plan shows what is used."""
    declarations = parse(from_text(text, ""))[0].declarations
    used = set(names_in(declarations[len(uses) :]))
    for use, line in reversed(list(zip(uses, declarations, strict=False))):
        if not use.is_required and used.isdisjoint(use.names):
            text = text[: line.span.start] + text[line.span.end + 1 :]
    return text


def _without_unused(items: Sequence[Step], referrers: Sequence[Step]) -> list[Step]:
    """Drop each `let`, fault declaration and client that no other item or user refers to.

    An unused `let` of a call becomes the call, because the call may have side effects.
    """
    remaining = list(items)
    names, external = [_names([item]) for item in items], _names(referrers)
    for index, item in reversed(list(enumerate(items))):
        if isinstance(item, n.Let | n.FaultDeclaration | n.Client):
            others = (*names[:index], *names[index + 1 :], external)
            if any(declared_name(item) in each for each in others):
                continue
            if isinstance(item, n.Let) and isinstance(item.value, CALLS):
                remaining[index] = n.CallStatement(GENERATED, item.value, item.poll)
                names[index] = _names([item.value])
            else:
                del remaining[index], names[index]
    # A dropped block may have been the only user of a later declaration.
    return remaining if len(remaining) == len(items) else _without_unused(remaining, referrers)


def _names(steps: Sequence[Step]) -> set[str]:
    nodes = (
        (s.workloads, s.rate, s.settings, s.invariants) if isinstance(s, Load) else s for s in steps
    )
    return set(names_in(tuple(nodes)))
