"""On-disk store of the used seeds, the passed trials and the state coverage of many hunts.

Each hunt adds one file, so the corpora of two hosts are merged by copying files.
"""

import json
from collections import Counter
from pathlib import Path
from typing import Any

from planc.errors import UsageError
from planc.hunt.corpus_progress import Progress
from planc.hunt.schedules.state_coverage import StateCoverage
from planc.hunt.stats import HuntStats
from planc_formats.migrations import CORPORA, upgrade
from planc_host.atomic_files import write_atomically
from planc_vocabulary.simulator_versions import CURRENT

_VERSION = 1
_INJECTIONS_KEY = "strikes"  # stored key
Target = tuple[str, str]
"""The backend and the planted bug. A pass says nothing about another of either."""


class Corpus:
    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self.seeds: set[int] = set()
        self.hunts = 0
        self.runs = 0
        self.simulated_seconds = 0.0
        self.coverage = StateCoverage()
        self._results: list[tuple[int, Target, dict[str, bool]]] = []
        """For each hunt, its number and whether each of its trials passed."""
        for path in sorted(folder.glob("*.json")):
            self._read(path)

    def progress(self, target: Target) -> Progress:
        earlier: dict[str, int] = {}
        for number, other, results in sorted(self._results, key=lambda each: each[0]):
            if other == target:
                earlier.update((key, number if passed else 0) for key, passed in results.items())
        return Progress(earlier)

    def add(self, seed: int, stats: HuntStats, target: Target, progress: Progress) -> None:
        """Store a hunt and add it to the totals. Raise UsageError if it cannot be written."""
        coverage = stats.coverage
        entry = {
            "version": _VERSION,
            "seed": seed,
            "simulator": CURRENT,
            "runs": stats.runs,
            "simulated": round(stats.simulated_seconds, 1),
            _INJECTIONS_KEY: [[*key, count] for key, count in sorted(coverage.injections.items())],
            "roles": dict(sorted(coverage.roles.items())),
            "states": sorted(coverage.states),
            "number": 1 + max((each[0] for each in self._results), default=0),
            "target": target,
            "passed": dict(sorted(progress.results.items())),
        }
        number = 1
        while (path := self._folder / f"hunt-{seed}-{number}.json").exists():
            number += 1
        try:
            self._folder.mkdir(parents=True, exist_ok=True)
            write_atomically(path, json.dumps(entry, indent=1) + "\n")
        except OSError as error:
            raise UsageError(f"cannot write `{path}`: {error.strerror}") from error
        self._accumulate(entry)

    def _read(self, path: Path) -> None:
        try:
            entry = json.loads(path.read_text(encoding="utf-8"))
            if entry["version"] > _VERSION:
                raise UsageError(f"`{path}` was written by a newer planc", "update planc")
            upgrade(entry, CORPORA)
            self._accumulate(entry)
        except (OSError, ValueError, KeyError, TypeError) as error:
            raise UsageError(
                f"`{path}` is not a valid corpus file", "remove it from the corpus folder"
            ) from error

    def _accumulate(self, entry: dict[str, Any]) -> None:
        rows = entry[_INJECTIONS_KEY]
        injections = Counter({(str(kind), str(role)): int(count) for kind, role, count in rows})
        coverage = StateCoverage(injections, Counter(entry["roles"]), set(entry["states"]))
        self.seeds.add(int(entry["seed"]))
        self.runs += int(entry["runs"])
        self.simulated_seconds += float(entry["simulated"])
        self.hunts += 1
        backend, bug = entry["target"]
        self._results.append((int(entry["number"]), (backend, bug), dict(entry["passed"])))
        self.coverage.add(coverage)
