"""The run without faults on a fresh stack, after which a plan keeps only what has passed."""

from collections.abc import Callable, Mapping, Sequence

from planc.init.learning.learned_load import LearnedLoad
from planc.init.learning.stack_facts import StackFacts
from planc.init.printing.draft import Check, Line, Moment, Probe
from planc.init.printing.stack_plan import StackPlan
from planc.init.starting.stack_session import SessionResult, StackSessions, exported
from planc_runtime.results.summary import ExpectationSummary
from planc_runtime.results.verdict_rule import Result

_ROUNDS = 2
_PlanOf = Callable[[StackFacts], StackPlan]


def try_plan(sessions: StackSessions, use: str, plan: StackPlan, plan_of: _PlanOf) -> None:
    """Remove from a plan's facts what does not pass, and give them to `plan_of` after each change.

    Raises NotObserved.
    """
    for left in reversed(range(_ROUNDS)):
        if not (plan.draft.probes or plan.checks):
            return
        lines = plan.trial_lines(use)
        result = run_lines(sessions, lines, plan.draft.variables)
        if result.has_passed:
            sessions.forget()
            return
        results = result.results
        # A scenario that ended early has not tried the rest.
        count = len(plan.draft.probes) + len(plan.checks)
        is_settled = prune(lines, results) and len(results) >= count
        if not (is_settled or left):
            plan.facts.doubts.append("a pass without faults")
            plan.facts.warnings.append(f"without faults, the plan did not pass: {result.reason}")
        plan = plan_of(plan.facts)
        if is_settled:
            return


def run_lines(
    sessions: StackSessions, lines: Sequence[object], variables: Mapping[str, str]
) -> SessionResult:
    with exported(variables):
        return sessions.run(lambda _: "\n".join(map(str, lines)))


def failures_of[T](
    lines: Sequence[T], results: Sequence[ExpectationSummary]
) -> list[tuple[T | None, ExpectationSummary]]:
    """Return the results that did not pass, each after its line."""
    by_location = {f"survey.plan:{number}": each for number, each in enumerate(lines, 1)}
    return [(by_location.get(e.line), e) for e in results if e.result is not Result.PASSED]


def prune(lines: Sequence[Line], results: Sequence[ExpectationSummary]) -> bool:
    """Remove the operations and the checks that did not pass. Return whether there were any."""
    failures = failures_of(lines, results)
    probes = [(line, found) for line, found in failures if isinstance(line, Probe)]
    checks = [(line, found) for line, found in failures if isinstance(line, Check)]
    for probe, found in probes:
        if probe.learned_load:
            _leave_out(
                probe.learned_load, probe.step, f"it failed on a fresh system: {measured(found)}"
            )
    # If a write itself fails, its probes fail too, and its final checks have no verdict.
    final = [(e, found) for e, found in checks if e.moment in (Moment.WAIT, Moment.END)]
    for check, found in checks:
        if found.result is Result.FAILED:
            check.write.failed[check.claim] = measured(found)
        elif not any(e.write is check.write and f.result is Result.FAILED for e, f in final):
            reason = f"its check had no verdict on a fresh system: {measured(found)}"
            _leave_out(check.learned_load, check.write.step.index, reason)
    return bool(probes or checks)


def measured(found: ExpectationSummary) -> str:
    """Say what a line has measured, with the first response that shows why."""
    parts = (each.strip().partition("\n")[0] for each in (found.measured, *found.evidence[:1]))
    return "; ".join(filter(None, parts)) or "no result"


def _leave_out(learned_load: LearnedLoad, index: int, reason: str) -> None:
    if learned_load.reads.pop(index, None) is not None and learned_load.bound.is_recorded:
        learned_load.left_out.append((learned_load.bound.steps[index].label, reason))
    for write in [e for e in learned_load.writes if e.step.index == index]:
        learned_load.writes.remove(write)
        learned_load.left_out.append((write.step.label, reason))
