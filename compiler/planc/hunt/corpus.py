"""What hunts have learned, night after night: a file for each, and all files of a folder count.

Corpora of two machines are merged by copying the files of one to the other.
"""

from __future__ import annotations

import json
from collections import Counter
from pathlib import Path
from typing import Any

from planc.atomic_write import write_atomically
from planc.errors import UsageError
from planc.hunt.search import Score
from planc.hunt.state_coverage import Visited
from planc_vocabulary.simulator_versions import CURRENT

_VERSION = 1


class Corpus:
    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self.seeds: set[int] = set()
        """Whose schedules were tried already."""
        self.hunts = 0
        self.runs = 0
        self.simulated = 0.0
        self.visited = Visited()
        for path in sorted(folder.glob("*.json")):
            self._read(path)

    def add(self, seed: int, score: Score) -> None:
        """Keep what a hunt has seen, and count it in; raises UsageError where that cannot be."""
        told = {
            "version": _VERSION,
            "seed": seed,
            "simulator": CURRENT,
            "runs": score.runs,
            "simulated": round(score.simulated, 1),
            "strikes": [[*what, count] for what, count in sorted(score.visited.strikes.items())],
            "roles": dict(sorted(score.visited.roles.items())),
            "states": sorted(score.visited.states),
        }
        number = 1
        while (path := self._folder / f"hunt-{seed}-{number}.json").exists():
            number += 1
        try:
            self._folder.mkdir(parents=True, exist_ok=True)
            write_atomically(path, json.dumps(told, indent=1) + "\n")
        except OSError as error:
            raise UsageError(f"cannot write `{path}`: {error.strerror}") from error
        self._count(told)

    def _read(self, path: Path) -> None:
        try:
            told = json.loads(path.read_text(encoding="utf-8"))
            if told["version"] > _VERSION:
                raise UsageError(f"`{path}` was written by a later planc", "update planc here")
            self._count(told)
        except (OSError, ValueError, KeyError, TypeError) as error:
            raise UsageError(
                f"`{path}` is not what a hunt has written", "take it out of the folder"
            ) from error

    def _count(self, told: dict[str, Any]) -> None:
        strikes = Counter({(str(kind), str(role)): int(count)
                           for kind, role, count in told["strikes"]})  # fmt: skip
        seen = Visited(strikes, Counter(told["roles"]), set(told.get("states", ())))
        self.seeds.add(int(told["seed"]))
        self.runs += int(told["runs"])
        self.simulated += float(told["simulated"])
        self.hunts += 1
        self.visited.add(seen)
