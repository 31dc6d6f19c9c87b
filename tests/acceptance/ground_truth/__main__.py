"""Command that runs the ground-truth suite with more seeds and shapes than CI, and prints counts.

    python -m tests.acceptance.ground_truth [--seeds 5] [--from 1] [--shapes 4] [-n 2]
        [FAMILY[/BEHAVIOUR] ...]

A name can be a pattern: `'*@overlap'` selects every family under a condition, and `'*+grpc'` every
family through a protocol. Without a name, the families run by themselves, over HTTP.

Exits with 1 if a verdict is wrong.
"""

import argparse
import os
import sys
import tempfile
from collections import Counter
from concurrent.futures import ProcessPoolExecutor
from fnmatch import fnmatchcase
from pathlib import Path

from .families import FAMILIES
from .grid import SCENARIO, Comparison, Truth, cells, compare
from .variants import GRID

RESULTS = ("passed", "failed", "inconclusive")


def run(job: tuple[str, str, int, int]) -> list[list[Comparison]]:
    name, behaviour, seed, shapes = job
    with tempfile.TemporaryDirectory() as folder:
        chosen = cells(GRID[name], behaviour, seed, shapes)
        return [compare(cell, Path(folder)) for cell in chosen]


def _selects(pattern: str, name: str, behaviour: str) -> bool:
    family, _, wanted = pattern.partition("/")
    return fnmatchcase(name, family) and fnmatchcase(behaviour, wanted or "*")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=5, metavar="N")
    parser.add_argument("--from", type=int, default=1, dest="first", metavar="SEED")
    parser.add_argument("--shapes", type=int, default=4, metavar="N", help="for each behaviour")
    parser.add_argument("-n", type=int, default=2, dest="workers", metavar="N")
    parser.add_argument("--inconclusive", action="store_true", help="list these verdicts too")
    parser.add_argument("names", nargs="*", metavar="FAMILY[/BEHAVIOUR]")
    chosen = parser.parse_args()
    jobs = [
        (name, behaviour, seed, chosen.shapes)
        for seed in range(chosen.first, chosen.first + chosen.seeds)
        for name, family in (GRID if chosen.names else FAMILIES).items()
        for behaviour in family.behaviours
        if any(_selects(pattern, name, behaviour) for pattern in chosen.names or ["*"])
    ]
    if not jobs:
        parser.error(f"the families are {', '.join(FAMILIES)}")
    runs, counts, wrong = 0, Counter(), 0
    with ProcessPoolExecutor(chosen.workers) as pool:
        for results in pool.map(run, jobs):
            runs += len(results)
            for each in (each for result in results for each in result):
                wrong += each.wrong
                if each.expectation != SCENARIO:
                    counts[each.truth, each.result] += 1
                if each.wrong or (chosen.inconclusive and each.result == "inconclusive"):
                    print("WRONG " * each.wrong + str(each), flush=True)
    print(f"\n| truth | {' | '.join(RESULTS)} |\n| --- | ---: | ---: | ---: |")
    for truth in Truth:
        print(f"| {truth} | {' | '.join(f'{counts[truth, each]:,}' for each in RESULTS)} |")
    print(f"\n{runs:,} runs, {counts.total():,} verdicts of expectations, {wrong} wrong")
    return int(wrong > 0)


if __name__ == "__main__":
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # Users have bytecode caches.
    sys.exit(main())
