"""Command that tests the gate on many edits, and writes each violation as two projects.

    python -m tests.acceptance.review_soundness --seed 7 --edits 2000
    python -m tests.acceptance.review_soundness --seed 7 --replay 12

Exits with 1 if the gate lets an edit through after which a failing plan passes.
"""

import argparse
import itertools
import os
import sys
from pathlib import Path

from tests.acceptance.laws.runner import installation

from .edits import edit_of
from .trial import outcomes_of, report, write_versions

BATCH = 100
"""The edits that share one start of planc."""


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    add = parser.add_argument
    add("--seed", type=int, default=1)
    add("--edits", type=int, default=200, metavar="N")
    add("--replay", type=int, nargs="+", metavar="NUMBER", help="run and write only these edits")
    add("--out", type=Path, default=Path("build/review_soundness"), metavar="DIR")
    chosen = parser.parse_args()
    start = installation(Path(sys.executable).with_name("planc"))
    folder, outcomes = chosen.out / f"seed-{chosen.seed}", []
    for numbers in itertools.batched(chosen.replay or range(chosen.edits), BATCH, strict=False):
        for each in outcomes_of([edit_of(chosen.seed, number) for number in numbers], start):
            outcomes.append(each)
            if each.is_violation or chosen.replay:
                place = folder / each.edit.name.replace("/", ".")
                write_versions(each.edit, place)
                print("VIOLATION " * each.is_violation + f"{place}: {each.gate}", flush=True)
        print(next(report(outcomes)), file=sys.stderr, flush=True)
    print(*report(outcomes), sep="\n")
    return int(any(each.is_violation for each in outcomes))


if __name__ == "__main__":
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # Users have bytecode caches.
    sys.exit(main())
