"""Table of the tags that change a verdict. Any other tag only selects or schedules scenarios."""

from collections.abc import Iterable
from typing import NamedTuple

from planc_vocabulary import hunt_faults
from planc_vocabulary.failure_rates import UNCONFIRMED, rate_in
from planc_vocabulary.io_steps import NEIGHBOURING_STEPS


class VerdictTag(NamedTuple):
    effect: str
    page: str
    is_demanding: bool = False
    """Whether it adds a check. The others excuse something."""


_MARKS = "pytest.md#marks-fixtures-and-plug-ins-of-pytest"
_REPLAYS = "hunt-results.md#how-often-a-finding-fails"
_ACTIONS = "hunt-results.md#tags-of-actions-and-damage"

VERDICT_TAGS = {
    hunt_faults.HUNTED: VerdictTag(
        "recovery and test commands are judged as in a hunt", "recovery.md#in-a-hunt"
    ),
    hunt_faults.IN_ROUNDS: VerdictTag(
        "each `heal` without a target ends a round, which is judged by itself",
        "hunt-results.md#scenarios-in-rounds",
        is_demanding=True,
    ),
    hunt_faults.INTERRUPTED_ACTIONS: VerdictTag(
        "during a load, a failed step ends only its line, `eventually` only waits, and `expect` "
        "and `stays` are skipped",
        _ACTIONS,
    ),
    hunt_faults.RESTORED_FILES: VerdictTag(
        "each start of a node writes the service's `file` lines again", _ACTIONS
    ),
    NEIGHBOURING_STEPS: VerdictTag(
        "if the I/O step of a fault never comes, the scenario runs again at those that did",
        "faults.md",
    ),
    hunt_faults.HUNT_ADVISORY: VerdictTag(
        "a scenario that has this tag itself is skipped, except with `--runxfail`",
        "hunt-results.md",
    ),
    UNCONFIRMED: VerdictTag(
        "a pass is inconclusive, because the finding has never failed in a replay",
        _REPLAYS,
        is_demanding=True,
    ),
    "skip": VerdictTag("pytest skips the scenario", _MARKS),
    "skipif": VerdictTag("pytest skips the scenario, because a tag has no condition", _MARKS),
    "xfail": VerdictTag("the scenario may fail or pass without failing the run", _MARKS),
}


def verdict_tags_among(tags: Iterable[str]) -> dict[str, VerdictTag]:
    """Return the tags that change a verdict, including those that record a failure rate."""
    found = {}
    for tag in tags:
        if tag in VERDICT_TAGS:
            found[tag] = VERDICT_TAGS[tag]
        elif (rate := rate_in([tag])) is not None:
            effect = f"the scenario runs {rate.passes_needed} times, because it failed in {rate}"
            found[tag] = VerdictTag(effect, _REPLAYS, is_demanding=True)
    return found
