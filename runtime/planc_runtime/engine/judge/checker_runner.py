"""Runner that executes a history checker and, after a pass, measures its power to detect
anomalies.
"""

from collections.abc import Mapping
from random import Random
from typing import Any

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.verdicts import vacuous
from planc_runtime.detection_power import with_power
from planc_runtime.engine.record.facts import Rules
from planc_runtime.history.history import History
from planc_runtime.history.verdict import Result, Verdict
lazy from planc_runtime.checkers.account.builder import with_account


def run_checker(
    name: str,
    history: History,
    options: Mapping[str, Any],
    rules: Rules,
    *,
    measures_power: bool = True,
) -> Verdict:
    """Return the verdict of a checker, with its power if it passed, or else with its account."""
    if name not in HISTORY_CHECKS:
        return Verdict(Result.INCONCLUSIVE, f"planc has no checker for {name} yet", name)
    if not len(history):
        return vacuous(name, "no operation was attempted")
    verdict = HISTORY_CHECKS[name](history, options=options, budget=Budget())
    if verdict.result is Result.FAILED:
        return with_account(name, verdict, history)
    if not (rules.measures_power and measures_power):
        return verdict
    rng = Random(f"{rules.seed}/power/{name}")
    return with_power(name, verdict, history, options=options, rng=rng)
