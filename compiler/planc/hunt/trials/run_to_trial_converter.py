"""Converter from a recorded run to a replayable test case, so that the failure can be shrunk. That
has either the scenario's own statements, or the recorded faults at fixed times.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from math import ceil

from planc.hunt.plans.syntax_node_helpers import (
    GENERATED,
    UPGRADE_KINDS,
    group,
    name,
)
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.statement_filter import (
    is_cross_service_check,
    is_declared,
    is_history_check,
)
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.hunt.trials.trial import InvalidTrialError, Trial
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import substitute, with_fields
from planc_runtime.results.events import Event, WorkloadEvent
from planc_runtime.results.summary import ScenarioSummary


def trial_as_written(
    base: BaseScenario, summary: ScenarioSummary, events: Iterable[Event]
) -> Trial:
    """Return the trial that repeats a run with all statements of its scenario."""
    assert base.written is not None
    # With fewer faults, the mark of a known bug might no longer fit, so its check has to go.
    known = {" ".join(each.text.split()) for each in summary.expectations if each.known_bug}
    longest_load = max((end - start for start, end in _loads(events)), default=0.0)
    written = replace(base.written.without_checks(known), load_seconds=ceil(longest_load))
    base = replace(
        base,
        written=written,
        sources={**base.sources, **written.sources},
        inferred_checks=frozenset(filter(_may_need_fault, written.checks)),
        uses_local_files=True,
    )
    return Trial(
        base=base,
        schedule=written.schedule,
        load_duration=None,
        seed=summary.seed,
        planted_bug=summary.planted,
        is_as_written=True,
    )


def _may_need_fault(check: n.Node) -> bool:
    """Such a check may ask for the effect of a fault, and then fail because that is missing."""
    return not (is_declared(check) or is_history_check(check) or is_cross_service_check(check))


def trial_from_run(
    base: BaseScenario, summary: ScenarioSummary, events: Iterable[Event], planted_bug: str | None
) -> Trial | None:
    """Return the trial that repeats a run, or None if no load started before the first fault.

    Raise InvalidTrialError if a recorded fault cannot be written as a statement.
    """
    faults = summary.faults
    # The target load is the last one that started before the first fault.
    loads = [each for each in _loads(events) if not faults or each[0] <= faults[0].start + 0.001]
    if not loads:
        return None
    load_start, load_end = loads[-1]
    load_duration = int((load_end - load_start) * 1000)
    sources = dict(base.sources)
    schedule: list[ScheduledFault] = []
    for fault in (each for each in faults if each.start < load_end):
        if fault.kind in UPGRADE_KINDS:
            # One statement has a record for each node, and the base scenario has the statements.
            is_first = not any(each.action_time for each in schedule)
            if base.upgrades and is_first and fault.start >= load_start:
                at = max(1, int((fault.start - load_start) * 1000))
                schedule.append(replace(base.upgrades, at=at))
            continue
        path = f"<fault {len(schedule)}>"
        sources[path] = f'plan "recorded"\nscenario "recorded" {{\n  {fault.name}\n}}\n'
        targets = [_spelling(base, each) for each in fault.targets]
        statement = _with_fixed_targets(_parse_statement(sources[path], path), targets)
        if isinstance(statement, n.Fault) and statement.every is None:
            statement = with_fields(statement, span=GENERATED, duration=None)
        at = max(1, int((fault.start - load_start) * 1000))
        end = load_duration if fault.end is None else int((fault.end - load_start) * 1000)
        duration = max(0, min(end, load_duration) - at)
        schedule.append(ScheduledFault(at, duration, (statement,), from_scenario=True))
    return Trial(
        base=replace(base, sources=sources),
        schedule=tuple(schedule),
        load_duration=None if base.is_counted else load_duration,
        seed=summary.seed,
        invariants=base.invariants,
        planted_bug=planted_bug,
    )


def _spelling(base: BaseScenario, recorded: str) -> str:
    """Return the name that generated faults use for a node of the run's results."""
    return next(filter(None, (e.spelling_of(recorded) for e in base.fault_models)), recorded)


def _loads(events: Iterable[Event]) -> Iterator[tuple[float, float]]:
    """Yield the start and end time of each load."""
    starts: dict[str, float] = {}
    for event in events:
        match event:
            case WorkloadEvent(phase="start"):
                starts[event.name] = event.t
            case WorkloadEvent(phase="end") if event.name in starts:
                yield starts.pop(event.name), event.t


def _parse_statement(source: str, path: str) -> n.Node:
    """Return the only statement of a plan. A run records its faults in plan syntax."""
    tree, errors = parse(from_text(source, path))
    match tree.declarations:
        case (n.Scenario(body=(statement,)),) if not errors:
            return statement
    raise InvalidTrialError(errors[0].message if errors else "a recorded fault is not a statement")


def _with_fixed_targets(statement: n.Node, targets: Sequence[str]) -> n.Node:
    """Replace a target that may select other nodes in another run with the recorded nodes.

    With several such targets, the recorded nodes cannot be attributed, so all of them are kept.
    """
    dynamic: list[n.Node] = []

    def fix(node: n.Node) -> n.Node | None:
        match node:
            case n.Call(function=n.Name(id="leader")):
                return None
            case n.AnyOf(count=n.Number()) | n.Call():
                dynamic.append(node)
                return group(*map(name, targets))
        return None

    fixed = substitute(statement, fix)
    return fixed if len(dynamic) == 1 else statement
