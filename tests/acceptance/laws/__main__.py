"""Command that tests the laws on many pairs, and writes each violating pair as a project.

    python -m tests.acceptance.laws --seed 7 --pairs 5000 [PATTERN ...]
    python -m tests.acceptance.laws --seed 7 --replay spelling/let/12

A pattern selects variations, as `spelling/*` or `*/protocol` do. Exits with 1 if a law is broken.
"""

import argparse
import itertools
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .runner import Runner, installation
from .trial import draw, pair_named, report, save

BATCH = 60
"""The pairs that share one start of planc."""


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    add = parser.add_argument
    add("--seed", type=int, default=1)
    add("--pairs", type=int, default=500, metavar="N", help="on sim")
    add("--skip", type=int, default=0, metavar="N", help="resume after the first N of these")
    add("--real-time", type=int, default=0, metavar="N", help="further pairs, on local")
    add("--replay", action="append", metavar="PAIR", help="run and write only this pair")
    add("--planc", type=Path, metavar="PROGRAM", help="test another installation")
    add("--out", type=Path, default=Path("build/laws"), metavar="DIR")
    add("-n", type=int, default=1, dest="workers", metavar="N")
    add("-v", action="store_true", dest="verbose", help="print the verdicts of every pair")
    add("patterns", nargs="*", default=["*"], metavar="PATTERN")
    return parser


def main() -> int:
    parser = _parser()
    chosen = parser.parse_args()
    pairs = [pair_named(name, chosen.seed) for name in chosen.replay or ()] or [
        *itertools.islice(draw(chosen.seed, chosen.patterns), chosen.skip, chosen.pairs),
        *itertools.islice(draw(chosen.seed, chosen.patterns, real_time=True), chosen.real_time),
    ]
    if not pairs:
        parser.error("no variation matches: a pattern has the form LAW/VARIATION")
    runner = Runner(installation(chosen.planc or Path(sys.executable).with_name("planc")))
    folder, outcomes = chosen.out / f"seed-{chosen.seed}", []
    with ThreadPoolExecutor(chosen.workers) as pool:
        batches = pool.map(runner.outcomes, itertools.batched(pairs, BATCH, strict=False))
        for outcome in itertools.chain.from_iterable(batches):
            outcomes.append(outcome)
            if len(outcomes) % BATCH == 0:
                print(f"{chosen.skip + len(outcomes)} pairs are done", file=sys.stderr)
            if outcome.is_violation or chosen.replay:
                save(outcome, folder)
            if outcome.is_violation or chosen.replay or chosen.verbose:
                print("VIOLATION " * outcome.is_violation + str(outcome), flush=True)
    print("", *report(outcomes), sep="\n")
    violations = sum(outcome.is_violation for outcome in outcomes)
    print(f"\n{len(outcomes):,} pairs, {violations:,} violations")
    if violations or chosen.replay:
        print(f"The plans are in {folder}.")
    return int(violations > 0)


if __name__ == "__main__":
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # Users have bytecode caches.
    sys.exit(main())
