"""Benchmark of each verb and each kind of check, on a usual input and on one ten times as large.

    python -m tests.benchmarks.growth [--seed N] [--list] [ROW ...]

Ten times the input may take at most twelve times the CPU time and the memory. The exit status is 1
if a row takes more. The net ratio leaves out what the same command takes on the smallest input,
so that the start of planc hides no quadratic term. It varies much more on a busy host.
"""

import argparse
import fnmatch
import sys

from tests.benchmarks.growth import scenarios, verbs
from tests.benchmarks.growth.measurement import Row, Usage, measure

FACTOR, BOUND = 10, 12
ROWS = (*verbs.ROWS, *scenarios.ROWS)
_HEAD = """\
| row | input | CPU s | ratio | net ratio | peak MB | ratio |
| --- | --- | ---: | ---: | ---: | ---: | ---: |"""
_LEAST_NET_SECONDS = 0.05
"""A smaller difference between two runs is noise."""


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rows", nargs="*", default=["*"], help="names of rows, or patterns")
    parser.add_argument("--seed", type=int, default=1, help="of the generated inputs and the runs")
    parser.add_argument("--list", action="store_true", help="print the names of the rows")
    options = parser.parse_args()
    rows = [row for row in ROWS if any(fnmatch.fnmatch(row.name, e) for e in options.rows)]
    if not rows:
        parser.error("no row has such a name; see --list")
    if options.list:
        print("\n".join(row.name for row in rows))
        return 0
    print(_HEAD)
    empty: dict[str, Usage] = {}
    beyond = []
    for row in rows:
        if row.verb not in empty:
            # The first command may also compile planc's modules.
            empty[row.verb] = min(measure(row, 1, options.seed) for _ in range(2))
        if not report(row, empty[row.verb], options.seed):
            beyond.append(row.name)
    print(f"\n{len(rows) - len(beyond)} of {len(rows)} rows are within the bound of {BOUND}.")
    print(f"Beyond it: {', '.join(beyond)}\n" if beyond else "", end="")
    return int(bool(beyond))


def report(row: Row, empty: Usage, seed: int) -> bool:
    """Measure and print a row. Return whether it is within the bound."""
    usual, large = (measure(row, size, seed) for size in (row.size, FACTOR * row.size))
    time, memory = large.seconds / usual.seconds, large.megabytes / usual.megabytes
    net = (large.seconds - empty.seconds) / max(usual.seconds - empty.seconds, _LEAST_NET_SECONDS)
    over = "over " if large.was_stopped else ""
    cells = (
        row.name,
        f"{row.size:,} {row.unit}",
        f"{usual.seconds:.1f}, {over}{large.seconds:.1f}",
        f"{over}{time:.1f}",
        f"{over}{net:.1f}",
        f"{usual.megabytes:.0f}, {large.megabytes:.0f}",
        f"{memory:.1f}",
    )
    print(f"| {' | '.join(cells)} |", flush=True)
    return max(time, memory) <= BOUND and not large.was_stopped


if __name__ == "__main__":
    sys.exit(main())
