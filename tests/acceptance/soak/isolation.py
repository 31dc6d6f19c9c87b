"""Soak test that compares the isolation checker with a brute-force oracle.

    python -m tests.acceptance.soak.isolation [--histories 100000] [--seed 1] [--most 5]

It covers lists and registers at every level, with reads of own writes, failed and unknown
transactions, sessions and real time. It prints the first wrong verdict, and counts inconclusive
ones.
"""

import argparse
import random
import sys
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2]))

from planc_runtime.checkers.transactions.levels import LEVELS
from support.isolation import IsolationOracle, judged, scribbled_transactions


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.acceptance.soak.isolation", description=__doc__
    )
    parser.add_argument("--histories", type=int, default=100_000, help="of each kind")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--most", type=int, default=5, help="transactions in a history")
    options = parser.parse_args()
    invalid: Counter[tuple[str, str]] = Counter()
    for seed in range(options.seed, options.seed + options.histories):
        for lists, kind in ((True, "lists"), (False, "registers")):
            made = scribbled_transactions(random.Random(seed), lists=lists, most=options.most)
            judge = IsolationOracle(made, lists=lists)
            for level in LEVELS:
                allowed, wrong = judged(judge, made, level)
                if wrong:
                    print(f"{kind}, seed {seed}: {wrong}")
                    return 1
                invalid[level, kind] += not allowed
    for (level, kind), count in invalid.items():
        print(f"{level:26} {kind:10} {count:10,} of {options.histories:,} violations found")
    return 0


if __name__ == "__main__":
    sys.exit(main())
