"""Explanation of which checks of a scenario `planc hunt` evaluates, and why it omits the others."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from planc import model as m
from planc.hunt.plans.syntax_node_helpers import CHECKS, GENERATED, is_fault, names_in
from planc.hunt.scenarios.statement_filter import (
    is_cross_service_check,
    is_declared,
    is_history_check,
    marks_of,
)
from planc.syntax import nodes as n
from planc.syntax.printer import SyntaxPrinter
from planc.syntax.traversal import walk
from planc.syntax.variables import written_names

GUESS = "a guess"
_FAULT_FREE = "its scenario has no faults, so it may be meant for runs without them"


@dataclass(frozen=True)
class CheckNote:
    text: str
    is_checked: bool
    reason: str


def explain_flow_checks(plan: m.Plan, workloads: Iterable[m.Workload]) -> Iterator[CheckNote]:
    """Yield a note for each flow with an `expect` that the workloads send."""
    for workload in workloads:
        client = plan.declaration(workload.client.key)
        if not isinstance(client, m.Client):
            continue
        for each in client.operations:
            is_sent = not workload.mix or dict(workload.mix).get(each.name)
            if is_sent and each.has_check:
                yield CheckNote(f"{client.name}.{each.name}", True, "each `expect` of this flow")


def explain_suites(
    suites: Iterable[str], runs: Sequence[n.Run], target: n.Run
) -> Iterator[CheckNote]:
    later = {each.id for run in runs[runs.index(target) :] for each in run.workloads}
    for name in suites:
        if name in later:
            yield CheckNote(name, True, "each test that passes before a fault must pass after it")
        else:
            yield CheckNote(name, False, "it comes before the load")


def explain_checks(
    scenario: n.Scenario, kept: tuple[n.Node, ...], printer: SyntaxPrinter, has_faults: bool
) -> Iterator[CheckNote]:
    """Yield a note for each check in `kept`, and for each other check of the scenario."""
    checks = [each for step in kept for each in walk(step) if isinstance(each, CHECKS)]
    for check in checks:
        yield CheckNote(printer.one_line(check), True, _why_checked(check))
    # A check with a longer bound is a new node around the original condition.
    spans = {each.span for each in walk(tuple(checks))} - {GENERATED}
    after_load = after_fault = False
    updates = (each for each in scenario.body if not isinstance(each, n.Let))
    changing = {*written_names(each) for each in updates}
    for statement in scenario.body:
        for check in (each for each in walk(statement) if isinstance(each, CHECKS)):
            if check in checks or any(part.span in spans for part in walk(check)):
                continue
            if not changing.isdisjoint(names_in(check)):
                reason = "it reads a variable whose value may depend on the scenario's own faults"
            elif check is not statement:
                reason = _why_nested_is_omitted(check, has_faults)
            elif is_declared(check) and not marks_of(check):
                reason = "a value that it reads comes from a block that the hunt replaces"
            elif is_declared(check):
                reason = "a mark of its window is in a block whose times the hunt replaces"
            elif any(map(is_declared, walk(scenario))):
                reason = "the scenario declares its invariants, and this is not one of them"
            elif not after_load and not isinstance(check, n.Always | n.Never):
                reason = "it comes before the load"
            else:
                reason = _why_omitted(check, has_faults, after_fault)
            yield CheckNote(printer.one_line(check), False, reason)
        after_fault |= after_load and any(map(is_fault, walk(statement)))
        after_load |= isinstance(statement, n.Run)


def _why_checked(check: n.Node) -> str:
    if is_declared(check):
        return "declared"
    if is_history_check(check):
        return "a property of the history"
    if is_cross_service_check(check):
        return "an invariant across services"
    if isinstance(check, n.Always | n.Never):
        return "a plan expects it under faults"
    return GUESS


def _why_nested_is_omitted(check: n.Node, has_faults: bool) -> str:
    if is_declared(check):
        return "it is in a block whose faults or times the hunt replaces; move it after the load"
    if isinstance(check, n.Always | n.Never) and not has_faults:
        return _FAULT_FREE
    return "it is in a block, so it may depend on the scenario's own faults and times"


def _why_omitted(check: n.Node, has_faults: bool, after_fault: bool) -> str:
    parts = list(walk(check))
    if any(isinstance(each, n.Measure) for each in parts) or "metric" in names_in(check):
        return "a measure depends on the faults"
    if getattr(getattr(check, "expectation", None), "window", None) is not None:
        return "its window depends on the scenario's own faults"
    if any(isinstance(each, n.ExpectHistory) for each in parts):
        return "it expects a violation, which other faults may not cause"
    if any(isinstance(each, n.ExpectNoLogLine | n.ExpectReached) for each in parts):
        return "what nodes log depends on the faults"
    if after_fault:
        return "it follows a fault that the hunt removes"
    return "it may hold only under the scenario's own faults" if has_faults else _FAULT_FREE
