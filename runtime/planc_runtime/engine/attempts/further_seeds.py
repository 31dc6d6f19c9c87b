"""The runs of a scenario whose seed was found with an earlier simulator.

Such a seed gives another run than the one that was saved, so a pass does not show that the bug is
fixed. The scenario gets the following seeds too, until one of them shows a bug.
"""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace

from planc_runtime.engine.attempts import Decision, ScenarioOutcome
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import JUDGED
from planc_vocabulary.simulator_versions import CURRENT

SEEDS = 20
"""The number of seeds in all. They miss a bug that one run in five shows about once in 100."""
_WITHOUT_BUG = (ScenarioVerdict.PASSED, ScenarioVerdict.INCONCLUSIVE, ScenarioVerdict.SKIPPED)


def with_further_seeds(
    config: ScenarioConfig,
    with_one_seed: Callable[[ScenarioConfig], Decision[ScenarioOutcome]],
    repeat: int,
    repeats: int,
) -> Decision[ScenarioOutcome]:
    """Return the first outcome that ends the search, or else that of the test's own seed.

    Repetitions have the following seeds already, so only the last one goes on.
    """
    own = outcome = yield from with_one_seed(config)
    # Without a verdict, the scenario cannot run, whatever its seed is.
    if repeat + 1 < repeats or repeats >= SEEDS or own.summary.verdict not in JUDGED:
        return own
    saved, verdicts = config.seed - repeat, Counter([own.summary.verdict])
    for seed in range(config.seed + 1, saved + SEEDS):
        if _ends_search(outcome.summary):
            break
        options = replace(config.options, seed=seed - repeat)
        outcome = yield from with_one_seed(replace(config, seed=seed, options=options))
        verdicts[outcome.summary.verdict] += 1
    if _ends_search(outcome.summary):
        result = _describe_end(outcome.summary, verdicts.total() - 1)
    else:
        outcome, counts = own, (f"{count} {verdict}" for verdict, count in verdicts.items())
        result = (
            f"planc tried {verdicts.total()} seeds, {config.seed} to {saved + SEEDS - 1}: "
            f"{', '.join(counts)}; if the bug is fixed, write `simulator {CURRENT}` to run only one"
        )
    doubt = f"seed {saved} is not from simulator {CURRENT} and may not repeat its run"
    return outcome.amended(seed_search=f"{doubt}; {result}")


def _ends_search(summary: ScenarioSummary) -> bool:
    """Return whether a run has shown each of its known bugs, or something worse."""
    if summary.verdict is ScenarioVerdict.XFAILED:
        return all(summary.shown_bugs.values())
    return summary.verdict not in _WITHOUT_BUG


def _describe_end(summary: ScenarioSummary, distance: int) -> str:
    if not distance:
        return f"if this is the saved bug, write `simulator {CURRENT}`"
    return (
        f"planc tried {distance + 1} seeds, and this is the run of the last one; to keep it, write "
        f"`seed {summary.seed}` and `simulator {CURRENT}`"
    )
