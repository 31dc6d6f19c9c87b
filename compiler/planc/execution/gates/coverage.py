"""The quality gate `plan-coverage`, which requires a minimum coverage of the catalogue."""

from collections.abc import Callable, Iterable

from planc.execution.gates.input_collection import GateInputs
from planc.execution.gates.threshold_checks import at_least, gate
from planc_runtime.results.percentages import percent
from planc_runtime.results.quality_gate_results import Gate, GateVerdict


def plan_coverage(inputs: GateInputs, share: float) -> Gate:
    """Evaluate the share of catalogue rows that a scenario passed and no scenario failed."""
    required = f"at least {percent(share)} of rows"
    named = {row for plan in inputs.compiled.plans for each in plan.scenarios
             for row in each.covers}  # fmt: skip
    removed = inputs.removed_rows
    rows = named if inputs.catalogue is None else {*inputs.catalogue, *removed}
    if not rows:
        return gate("plan coverage", GateVerdict.INCONCLUSIVE, "no plan has `covers`", required)
    ran = _rows_with(inputs, lambda _: True)
    passed = _rows_with(inputs, lambda verdict: verdict == "passed")
    failed = _rows_with(inputs, lambda verdict: verdict != "passed")
    known_bugs = _rows_with(inputs, lambda verdict: verdict == "xfailed")
    covered = (passed - failed) & (rows - set(removed))
    verdict = at_least(len(covered), len(rows), share)
    measured = f"{percent(len(covered) / len(rows))}, {len(covered)} of {len(rows)} rows"

    def reason(row: str) -> str:
        if row in removed:
            return f"it was removed from {removed[row]}"
        if row in known_bugs:
            return "it has a known bug"
        if row in named:
            return "not passed" if row in ran else "did not run"
        return "no scenario covers it"

    details = [f"{row}: {reason(row)}" for row in sorted(rows - covered)]
    return gate("plan coverage", verdict, measured, required, _if_failed(verdict, details))


def _rows_with(inputs: GateInputs, matches: Callable[[str], bool]) -> set[str]:
    """Return the rows of the scenarios that ran, and whose verdict matches."""
    covers = {(plan.key, each.test): each.covers
              for plan in inputs.compiled.plans for each in plan.scenarios}  # fmt: skip
    return {row for each in inputs.outcomes if each.has_run and matches(each.verdict)
            for row in covers.get((each.plan, each.function), ())}  # fmt: skip


def _if_failed(verdict: GateVerdict, details: Iterable[str]) -> Iterable[str]:
    return details if verdict is GateVerdict.FAILED else ()
