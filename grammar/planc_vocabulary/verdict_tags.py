"""Table of the tags that change a verdict. Any other tag only selects or schedules scenarios."""

from __future__ import annotations

from typing import NamedTuple

from planc_vocabulary import hunt_faults
from planc_vocabulary.io_steps import NEIGHBOURING_STEPS


class VerdictTag(NamedTuple):
    effect: str
    page: str
    is_demanding: bool = False
    """Whether it adds a check. The others excuse something."""


_MARKS = "pytest.md#marks-fixtures-and-plug-ins-of-pytest"
_ACTIONS = "hunt-results.md#tags-of-actions-and-damage"

VERDICT_TAGS = {
    hunt_faults.SERVES_AGAIN: VerdictTag(
        "each load goes on until all its requests work, with a shorter wait and fewer exemptions",
        "recovery.md#lasting-errors",
        is_demanding=True,
    ),
    hunt_faults.EVERY_REPLICA: VerdictTag(
        "the final reads ask each running node, which must have every acknowledged write",
        "passes.md#final-reads",
        is_demanding=True,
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
    "skip": VerdictTag("pytest skips the scenario", _MARKS),
    "skipif": VerdictTag("pytest skips the scenario, because a tag has no condition", _MARKS),
    "xfail": VerdictTag("the scenario may fail or pass without failing the run", _MARKS),
}
