"""Evaluator that applies all configured quality gates to a run and derives the exit status.

A gate passes, fails or is inconclusive. A value that was not measured makes it inconclusive. Rates
are shares of the scenarios that ran, so only `unavailable-rate` tolerates one that could not run.
Known bugs do not count toward a success rate.
"""

from collections.abc import Sequence

from planc.execution.gates import verdict_rate_gates
from planc.execution.gates.input_collection import GateInputs
from planc.execution.gates.plan_weakening_detection import Weakening
from planc.exit_status import CLEAN, FINDINGS, INCONCLUSIVE, SKIPPED
from planc.project.project import Compiled
from planc_runtime.results.manifest import OmittedScenario
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.quality_gate_results import Gate, GateVerdict
from planc_vocabulary.phrases import noun_for
from planc_vocabulary.severities import SEVERITIES
lazy from planc.config.schema import Gates
lazy from planc.execution.gates.code_coverage_gate import code_coverage
lazy from planc.execution.gates.coverage import plan_coverage
lazy from planc.execution.gates.detection_power_gate import power
lazy from planc.execution.gates.performance_trend_gate import trend
lazy from planc.execution.gates.threshold_checks import gate
lazy from planc_runtime.results.percentages import percent


def evaluate(config: Gates, inputs: GateInputs) -> list[Gate]:
    """Return the results of the configured gates, in a fixed order."""
    ran = [each for each in inputs.outcomes if each.has_run]
    gates = [
        _no_pass_if_incomplete(rate(ran, share, each=each), inputs.not_reached)
        for share, rate, each in (
            (config.success_rate, verdict_rate_gates.success, True),
            (config.total_success_rate, verdict_rate_gates.success, False),
            (config.inconclusive_rate, verdict_rate_gates.inconclusive, True),
            (config.total_inconclusive_rate, verdict_rate_gates.inconclusive, False),
        )
        if share is not None
    ]
    for severity in reversed(SEVERITIES):
        if (share := getattr(config, severity)) is not None:
            gates.append(_severity(inputs, severity, share))
    gates += [
        _no_pass_if_incomplete(each, inputs.not_reached) for each in _measurements(config, inputs)
    ]
    if config.weakening is not None and inputs.weakening is not None:
        gates.append(_weakening(inputs.weakening, config.weakening))
    if config.unavailable_rate is not None:
        unavailable = verdict_rate_gates.unavailable(inputs.outcomes, config.unavailable_rate)
        # As the only gate, it is omitted while it has nothing to report.
        if gates or unavailable.details:
            gates.append(unavailable)
    return gates


def exit_status(config: Gates, gates: Sequence[Gate], inputs: GateInputs, ungated: int) -> int:
    """Return the exit status of a run, given its status without gates.

    A scenario that counts toward a gated rate no longer fails the run by itself.
    """
    verdicts = {each.verdict for each in gates}
    outcomes = inputs.outcomes
    if GateVerdict.FAILED in verdicts or any(each.fails_any_run for each in outcomes):
        return FINDINGS
    if ungated == CLEAN and inputs.not_reached:
        # Only `--lf` with a narrower selection ends well and still leaves such scenarios.
        return INCONCLUSIVE
    if ungated != CLEAN and (inputs.not_reached or all(each.ok for each in outcomes)):
        # No rate excuses a failure of the session or scenarios that did not run.
        return ungated
    status = ungated
    if ungated != CLEAN:
        severities = _severities(inputs.compiled)
        remaining = {
            each.verdict
            for each in outcomes
            if not each.ok
            and not _is_gated(config, each, severities.get((each.plan, each.function)))
        }
        status = FINDINGS if remaining - {"inconclusive"} else INCONCLUSIVE if remaining else CLEAN
    if status == CLEAN and outcomes and not any(each.has_run for each in outcomes):
        return SKIPPED
    return INCONCLUSIVE if status == CLEAN and GateVerdict.INCONCLUSIVE in verdicts else status


def has_measurements(config: Gates) -> bool:
    """Return whether a gate needs more of a scenario than its verdict."""
    shares = (config.code_coverage, config.plan_coverage, config.power, config.trend)
    return any(share is not None for share in shares)


def _measurements(config: Gates, inputs: GateInputs) -> list[Gate]:
    """Evaluate the gates on measurements other than verdicts."""
    gates = []
    if config.code_coverage is not None:
        gates += code_coverage(inputs.coverage, config.code_coverage)
    if config.plan_coverage is not None:
        gates.append(plan_coverage(inputs, config.plan_coverage))
    if config.power is not None:
        gates.append(power(inputs.summaries, config.power))
    if config.trend is not None:
        gates.append(trend(inputs.trends, config.trend, inputs.trends_error))
    return gates


def _no_pass_if_incomplete(result: Gate, not_reached: Sequence[OmittedScenario]) -> Gate:
    """Turn a pass into inconclusive if some of the gate's scenarios did not run."""
    if not not_reached:
        return result
    reasons = dict.fromkeys(row.because for row in not_reached)
    measured = f"{result.measured}; {len(not_reached)} did not run: {', '.join(reasons)}"
    verdict = GateVerdict.INCONCLUSIVE if result.verdict is GateVerdict.PASSED else result.verdict
    return result.model_copy(update={"verdict": verdict, "measured": measured})


def _is_gated(config: Gates, outcome: ScenarioResult, severity: str | None) -> bool:
    """Return whether the scenario counts toward a configured rate."""
    if outcome.unavailable:
        return config.unavailable_rate is not None
    shares = [config.success_rate, config.total_success_rate, getattr(config, severity or "", None)]
    if outcome.verdict == "inconclusive":
        shares += [config.inconclusive_rate, config.total_inconclusive_rate]
    return any(share is not None for share in shares)


def _severities(compiled: Compiled) -> dict[tuple[str, str], str]:
    """Return the severity of each scenario, by plan key and test name."""
    return {(plan.key, each.test): each.severity
            for plan in compiled.plans for each in plan.scenarios}  # fmt: skip


def _severity(inputs: GateInputs, severity: str, share: float) -> Gate:
    """Evaluate the success rate of one severity. It passes if no such scenario was selected."""
    severities = _severities(inputs.compiled)
    selected = [each for each in inputs.outcomes
                if severities.get((each.plan, each.function)) == severity]  # fmt: skip
    missed = [row for row in inputs.not_reached if row.severity == severity]
    name = f"success rate, {severity}"
    if not selected and not missed:
        count = sum(each == severity for each in severities.values())
        reason = f"{count or 'none'} of the scenarios of these plans {'are' if count > 1 else 'is'}"
        reason += f" of severity {severity}{', and not selected' if count else ''}"
        required = f"at least {percent(share)}"
        return gate(name, GateVerdict.PASSED, "none was selected", required, [reason])
    rate = verdict_rate_gates.success([each for each in selected if each.has_run], share)
    skipped = dict.fromkeys(
        f"{each.line}  {each.title}: skipped" for each in selected if not each.has_run
    )
    measured = rate.measured + (f"; {len(skipped)} skipped" if skipped else "")
    details = [*rate.details, *(f"{r.line}  {r.title}: did not run" for r in missed), *skipped]
    return _no_pass_if_incomplete(gate(name, rate.verdict, measured, rate.wanted, details), missed)


def _weakening(weakening: Weakening, ref: str) -> Gate:
    required = f"nothing weaker than at {ref}"
    if weakening.error:
        return gate(
            "weakening", GateVerdict.INCONCLUSIVE, weakening.error, required, weakening.help
        )
    count = len(weakening.weaker)
    measured = f"{count or 'no'} weakening {noun_for(count, 'change')}"
    if weakening.allowed:
        measured += f", {len(weakening.allowed)} allowed in the plans"
    verdict = GateVerdict.FAILED if count else GateVerdict.PASSED
    return gate("weakening", verdict, measured, required, [*weakening.weaker, *weakening.allowed])
