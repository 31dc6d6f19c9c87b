"""Rates of a run: of all scenarios together, and of each one for itself.

Nineteen scenarios that pass hide one that never does. So a rate holds where all of them together
reach it, and where of none it is proven that it doesn't: Wilson's interval of 95 % of its own runs
lies beyond. One red run of one scenario proves that it does not pass in 95 % of them; of 60 % it
doesn't.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from planc.gates.thresholds import Gate, GateVerdict, at_least, percent
from planc.runner.flake_rates import by_scenario, wilson
from planc.runner.result import ScenarioResult


def success(outcomes: Sequence[ScenarioResult], share: float, *, each: bool = True) -> Gate:
    """Judge the share of runs that passed; `each`: also of every scenario for itself."""
    name = "success rate" if each else "total success rate"
    wanted = f"at least {percent(share)}"
    passed = _hits(outcomes, "passed")
    if not outcomes:
        return Gate(name, GateVerdict.UNKNOWN, "no scenario ran", wanted)
    below = list(_beyond(outcomes, "passed", lambda low, high: high < share)) if each else []
    state = GateVerdict.FAILED if below else at_least(passed, len(outcomes), share)
    return Gate(name, state, _measured(passed, len(outcomes), below), wanted, below)


def inconclusive(outcomes: Sequence[ScenarioResult], share: float, *, each: bool = True) -> Gate:
    """Judge the share of runs that proved nothing."""
    name = "inconclusive rate" if each else "total inconclusive rate"
    wanted = f"at most {percent(share)}"
    open_ = _hits(outcomes, "inconclusive")
    if not outcomes:
        return Gate(name, GateVerdict.UNKNOWN, "no scenario ran", wanted)
    above = list(_beyond(outcomes, "inconclusive", lambda low, high: low > share)) if each else []
    state = GateVerdict.FAILED if above else at_least(-open_, len(outcomes), -share)
    return Gate(name, state, _measured(open_, len(outcomes), above), wanted, above)


def _hits(outcomes: Sequence[ScenarioResult], verdict: str) -> int:
    return sum(each.verdict == verdict for each in outcomes)


def _beyond(
    outcomes: Sequence[ScenarioResult], verdict: str, proven: Callable[[float, float], bool]
) -> Iterator[str]:
    """Yield a line for each scenario whose own runs prove that it does not reach the rate."""
    for runs in by_scenario(outcomes).values():
        hits = _hits(runs, verdict)
        if proven(*wilson(hits, len(runs))):
            yield f"{runs[0].line}  {runs[0].title}: {hits} of {len(runs)} {verdict}"


def _measured(hits: int, ran: int, beyond: Sequence[str]) -> str:
    low, high = wilson(hits, ran)
    text = f"{percent(hits / ran)}, {hits} of {ran}"
    text += f" (95 % interval {percent(low)} to {percent(high)})"
    if beyond:
        miss = "scenario certainly misses" if len(beyond) == 1 else "scenarios certainly miss"
        text += f"; {len(beyond)} {miss} it"
    return text
