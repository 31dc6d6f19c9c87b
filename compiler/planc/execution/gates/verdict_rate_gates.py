"""Quality gates on the percentages of passed, inconclusive and unavailable scenarios in a run.

Nineteen scenarios that pass can hide one that never does. A rate is therefore met only if all runs
together meet it and no single scenario provably misses it, which means that the 95 % Wilson
interval of its own runs lies beyond the threshold. One failed run proves that a scenario misses a
success rate of 95 %, but not one of 60 %.
"""

from collections.abc import Callable, Iterator, Sequence

from planc.execution.runner.flake_rates import by_scenario
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.quality_gate_results import Gate, GateVerdict
lazy from planc.execution.gates.threshold_checks import at_least, gate
lazy from planc_runtime.results.confidence_intervals import wilson
lazy from planc_runtime.results.percentages import percent


def success(outcomes: Sequence[ScenarioResult], share: float, *, each: bool = True) -> Gate:
    """Evaluate the share of runs that passed. With `each`, also evaluate every scenario alone."""
    name = "success rate" if each else "total success rate"
    required = f"at least {percent(share)}"
    if not outcomes:
        return gate(name, GateVerdict.INCONCLUSIVE, "no scenario ran", required)
    outcomes = [each for each in outcomes if not (each.known_bug and each.ok)]
    if not outcomes:
        return gate(name, GateVerdict.PASSED, "only known bugs ran", required)
    count = _count(outcomes, "passed")
    below = list(_outliers(outcomes, "passed", lambda low, high: high < share)) if each else []
    verdict = GateVerdict.FAILED if below else at_least(count, len(outcomes), share)
    return gate(name, verdict, _describe(count, len(outcomes), below), required, below)


def inconclusive(outcomes: Sequence[ScenarioResult], share: float, *, each: bool = True) -> Gate:
    """Evaluate the share of runs that were inconclusive."""
    name = "inconclusive rate" if each else "total inconclusive rate"
    required = f"at most {percent(share)}"
    if not outcomes:
        return gate(name, GateVerdict.INCONCLUSIVE, "no scenario ran", required)
    count = _count(outcomes, "inconclusive")
    above = list(_outliers(outcomes, "inconclusive", lambda low, _: low > share)) if each else []
    verdict = GateVerdict.FAILED if above else at_least(-count, len(outcomes), -share)
    return gate(name, verdict, _describe(count, len(outcomes), above), required, above)


def unavailable(outcomes: Sequence[ScenarioResult], share: float) -> Gate:
    """Evaluate the share of scenarios that could not run although their plan declares no skip."""
    expected = [each for each in outcomes if each.has_run or each.unavailable]
    missing = [each for each in expected if each.unavailable]
    details = dict.fromkeys(
        f"{each.line}  {each.title}: {_first_line(each.because)}" for each in missing
    )
    remedy = "provide what is missing, or declare the skip with `skip on` or `only on`"
    return gate(
        "unavailable rate",
        at_least(len(expected) - len(missing), len(expected), 1 - share),
        f"{len(missing)} of {len(expected)} did not run, for a missing program or capability",
        f"at most {percent(share)}",
        [remedy, *details] if missing else (),
    )


def _first_line(text: str) -> str:
    return sanitize(text).partition("\n")[0]


def _count(outcomes: Sequence[ScenarioResult], verdict: str) -> int:
    return sum(each.verdict == verdict for each in outcomes)


def _outliers(
    outcomes: Sequence[ScenarioResult], verdict: str, misses: Callable[[float, float], bool]
) -> Iterator[str]:
    """Yield a line for each scenario whose own confidence interval misses the rate."""
    for runs in by_scenario(outcomes).values():
        count = _count(runs, verdict)
        if misses(*wilson(count, len(runs))):
            yield f"{runs[0].line}  {runs[0].title}: {count} of {len(runs)} {verdict}"


def _describe(count: int, runs: int, outliers: Sequence[str]) -> str:
    low, high = wilson(count, runs)
    text = f"{percent(count / runs)}, {count} of {runs}"
    text += f" (95 % interval {percent(low)} to {percent(high)})"
    if outliers:
        miss = "scenario certainly misses" if len(outliers) == 1 else "scenarios certainly miss"
        text += f"; {len(outliers)} {miss} it"
    return text
