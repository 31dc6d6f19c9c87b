"""What each live test does with its runs: it judges them again, and may add them to the corpus."""

import os
import re
from pathlib import Path

from planc_runtime.engine.summary.replay import replay_scenario
from planc_runtime.results.redaction import TRIALS
from planc_runtime.results.summary import ScenarioSummary
from support.rechecks import outcome_of

from . import store

_MASK = re.compile(r"\*\d*\*+")
_of_this_test: list[str] = []


def rechecked(folder: Path) -> ScenarioSummary:
    """Return the summary of a scenario, for which `planc recheck` must derive the same."""
    live, again = ScenarioSummary.read(folder), replay_scenario(folder)
    assert outcome_of(again) == outcome_of(live)
    assert _texts(again) == _texts(live)
    if (folder / TRIALS).exists():
        _of_this_test.append((folder / TRIALS).read_text())
    return live


def end_test(node_id: str, *, has_passed: bool) -> None:
    if has_passed and os.environ.get(store.RECORDS):
        for number, trials in enumerate(_of_this_test, start=1):
            store.store(name_of(node_id, number), trials)
    _of_this_test.clear()


def name_of(node_id: str, number: int = 1) -> str:
    """Return the name in the corpus of a test's first or later run."""
    test = node_id.rpartition("::")[2].removeprefix("test_")
    name = re.sub(r"[^a-z\d]+", "_", test.lower()).strip("_")
    return name if number == 1 else f"{name}.{number}"


def _texts(summary: ScenarioSummary) -> list[object]:
    return [
        (_MASK.sub("*", each.measured), each.symptom, each.data.get("trial_list"))
        for each in summary.expectations
    ]
