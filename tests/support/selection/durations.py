"""The record of what the tests cost. `make durations` writes it from the journals of `.ci/run`."""

import json
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from pathlib import Path
from statistics import fmean
from typing import NamedTuple

from support.selection.journal import JournalEntry, read_journal
from support.selection.phases import Phase
from support.selection.sampling import file_of, function_of

RECORD = Path("tests/durations.json")
JOURNALS = Path("build/ci")
FAST_SECONDS = 150
"""The budget of all unit tests of `make test`. Two workers also need time to collect them."""


class Durations(NamedTuple):
    fast_cases: dict[str, int]
    """The number of cases that `make test` runs, for each function that it cannot run whole."""
    files: dict[str, dict[str, int]]
    """For each phase, the seconds of each file that takes at least one."""

    @classmethod
    def read(cls, root: Path) -> Durations:
        return cls(**json.loads((root / RECORD).read_text("utf-8")))


def measured(
    journals: Mapping[Phase, Iterable[JournalEntry]], budget: float = FAST_SECONDS
) -> Durations:
    files: dict[str, dict[str, int]] = {}
    units: dict[str, list[float]] = defaultdict(list)
    for phase, entries in journals.items():
        totals: Counter[str] = Counter()
        for entry in (each for each in entries if not each.is_nightly):
            # This phase yields the CPU to the others, so its durations include their work.
            cost = entry.cpu if phase is Phase.DETERMINISTIC else entry.seconds
            totals[file_of(entry.test)] += cost
            if entry.is_unit:
                units[function_of(entry.test)].append(cost)
        files[phase] = {file: round(total) for file, total in totals.items() if total >= 1}
    return Durations(_cases_within(budget, units), files)


def _cases_within(budget: float, costs: Mapping[str, list[float]]) -> dict[str, int]:
    """Give every function the same time, and as much of it as the budget allows."""
    means = {name: fmean(cases) for name, cases in costs.items()}
    ends = sorted(
        (means[name] * number, name) for name in costs for number in range(1, len(costs[name]) + 1)
    )
    counts: Counter[str] = Counter()
    for _, name in ends:
        budget -= means[name]
        if budget < 0:
            break
        counts[name] += 1
    return {name: counts[name] for name in costs if counts[name] < len(costs[name])}


def record() -> None:
    durations = measured({phase: read_journal(JOURNALS / f"{phase}.jsonl") for phase in Phase})
    RECORD.write_text(json.dumps(durations._asdict(), indent=0, sort_keys=True) + "\n", "utf-8")
