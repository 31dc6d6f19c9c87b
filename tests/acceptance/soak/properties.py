"""Soak test that runs the property tests with new seeds until one fails.

    python -m tests.acceptance.soak.properties [--seeds 20] [--from 1] [-n 2] [PATHS ...]

Each round is one pytest run with one Hypothesis seed. If a round fails, it prints the seed that
reproduces it and exits with 1.
"""

import argparse
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=20, metavar="N", help="so many rounds")
    parser.add_argument("--from", type=int, default=1, dest="first", metavar="SEED")
    parser.add_argument("-n", type=int, default=2, dest="workers", metavar="N")
    parser.add_argument("paths", nargs="*", default=["tests"], metavar="PATHS")
    chosen = parser.parse_args()
    for seed in range(chosen.first, chosen.first + chosen.seeds):
        print(f"seed {seed}", flush=True)
        if _round(seed, chosen.workers, chosen.paths) != 0:
            print(f"seed {seed} failed; again: --from {seed} --seeds 1", flush=True)
            return 1
    return 0


def _round(seed: int, workers: int, paths: list[str]) -> int:
    command = [sys.executable, "-m", "pytest", "-q", "-m", "hypothesis", "-n", str(workers)]
    return subprocess.run(
        [*command, f"--hypothesis-seed={seed}", *paths], cwd=ROOT, check=False
    ).returncode


if __name__ == "__main__":
    sys.exit(main())
