"""Command that compares generated plans with the reference interpreter, on the simulator.

    python -m tests.acceptance.meaning --seed 7 --plans 10000
    python -m tests.acceptance.meaning --seed 7 --replay 4711

It prints the number of each plan that disagrees, and then exits with 1. `--replay` shrinks that
plan, and prints it.
"""

import argparse
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

from .comparison import describe, disagreement, expected_of
from .compiled import Project
from .generator import TOPICS, numbered_case
from .shrinker import shrink

BATCH = 250


def compare(project: Project, seed: int, count: int, topics: list[str]) -> bool:
    verdicts, disagreements = Counter(), 0
    for first in range(0, count, BATCH):
        numbers = range(first, min(first + BATCH, count))
        cases = [numbered_case(seed, number, topics) for number in numbers]
        results = project.run([case.plan for case in cases])
        for number, case, observed in zip(numbers, cases, results, strict=True):
            verdicts[observed.verdict] += 1
            if difference := disagreement(case.expected, observed):
                disagreements += 1
                print(f"plan {number}: {difference}")
        counts = ", ".join(f"{total} {verdict}" for verdict, total in verdicts.most_common())
        progress = f"seed {seed}: {disagreements} of {numbers.stop} plans disagree"
        print(f"{progress} ({counts}; {time.process_time():.0f} s of CPU)", flush=True)
    return disagreements == 0


def replay(project: Project, plan: str) -> bool:
    (observed,) = project.run([plan])
    if disagreement(expected_of(plan), observed):
        plan = shrink(plan, project)
        (observed,) = project.run([plan])
    difference = disagreement(expected_of(plan), observed)
    print(describe(plan, observed, difference or f"both agree: {observed.verdict}"))
    return not difference


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--plans", type=int, default=500)
    parser.add_argument("--replay", type=int, metavar="NUMBER")
    parser.add_argument("--topics", nargs="+", choices=TOPICS, default=TOPICS)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        project = Project(Path(folder))
        if options.replay is None:
            agrees = compare(project, options.seed, options.plans, options.topics)
        else:
            case = numbered_case(options.seed, options.replay, options.topics)
            agrees = replay(project, case.plan)
    return 0 if agrees else 1


if __name__ == "__main__":
    sys.exit(main())
