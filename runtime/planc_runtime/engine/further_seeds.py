"""The runs of a scenario whose seed was found with an earlier simulator.

Such a seed gives another run than the one that was saved, so a pass does not show that the bug is
fixed. The scenario gets the following seeds too, until one of them shows a bug.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from pathlib import Path

from planc_runtime.engine.options import Test
from planc_runtime.engine.scenario_folder import writing
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import JUDGED
from planc_vocabulary.simulator_versions import CURRENT

SEEDS = 20
"""The number of seeds in all. They miss a bug that one run in five shows about once in 100."""
_WITHOUT_BUG = (ScenarioVerdict.PASSED, ScenarioVerdict.INCONCLUSIVE, ScenarioVerdict.SKIPPED)


def run_with_further_seeds(
    run: Callable[[int], tuple[ScenarioSummary, Path]], test: Test
) -> tuple[ScenarioSummary, Path]:
    """Return the first run that ends the search, or else the run of the test's own seed.

    `run` takes the distance from that seed. Repetitions have the following seeds already, so only
    the last one goes on.
    """
    if test.repeat + 1 < test.repeats or test.repeats >= SEEDS:
        return run(0)
    verdicts, wall = Counter[ScenarioVerdict](), 0.0
    for distance in range(SEEDS - test.repeat):
        summary, folder = run(distance)
        if not distance and summary.verdict not in JUDGED:
            return summary, folder  # The scenario cannot run, whatever its seed is.
        verdicts[summary.verdict] += 1
        wall += summary.wall
        if _ends_search(summary):
            saved = summary.seed - distance - test.repeat
            result = _describe_end(summary, distance)
            break
    else:
        # The folder must hold the run whose verdict is reported.
        summary, folder = run(0)
        wall += summary.wall
        saved, counts = summary.seed - test.repeat, (f"{n} {v}" for v, n in verdicts.items())
        result = (
            f"planc tried {verdicts.total()} seeds, {summary.seed} to {saved + SEEDS - 1}: "
            f"{', '.join(counts)}; if the bug is fixed, write `simulator {CURRENT}` to run only one"
        )
    summary.seed_search = (
        f"seed {saved} is not from simulator {CURRENT} and may not repeat its run; {result}"
    )
    summary.wall = wall
    with writing(folder):
        summary.write(folder)
    return summary, folder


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
