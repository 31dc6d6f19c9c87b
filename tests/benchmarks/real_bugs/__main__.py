"""Command that installs the pairs of real bugs, runs them and prints a table."""

from __future__ import annotations

import argparse
import os
import statistics
import sys
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from .installation import InstallationError
from .manifest import Pair, load_pairs
from .measurement import Benchmark, Row


@dataclass(frozen=True)
class Mode:
    measure: Callable[[Benchmark, Pair], Row]
    columns: tuple[str, ...]
    total: str


MODES = {
    "install": Mode(Benchmark.install, ("buggy", "fixed"), "pairs installed"),
    "baseline": Mode(Benchmark.baseline, ("buggy", "fixed"), "pairs passed without faults"),
    "informed": Mode(Benchmark.informed, ("shown by", "buggy", "fixed"), "bugs shown"),
    "hunt": Mode(
        Benchmark.hunt,
        ("found after", "replays on buggy/fixed", "findings on fixed", "exit statuses"),
        "bugs found",
    ),
}


def main(arguments: Sequence[str]) -> int:
    options, pairs = parse(arguments)
    output = Path(tempfile.mkdtemp(prefix="real-bugs-"))
    # Databases run as their own users, who must reach their data below this folder.
    output.chmod(0o755)
    print(f"Logs, reports and findings: {output}\n")
    hunt_options = ["--for", options.time, "--seed", str(options.seed)]
    hunt_options += ["-n", str(options.n)] if options.n else []
    benchmark = Benchmark(options.cache.absolute(), output, hunt_options)
    rows = print_table(benchmark, MODES[options.mode], pairs)
    return int(any(each.is_broken for each in rows))


def parse(arguments: Sequence[str]) -> tuple[argparse.Namespace, list[Pair]]:
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "planc-real-bugs"
    parser = argparse.ArgumentParser("python -m tests.benchmarks.real_bugs", description=__doc__)
    parser.add_argument("mode", choices=MODES)
    parser.add_argument("names", nargs="*", metavar="PAIR", help="default: all pairs")
    parser.add_argument("--cache", type=Path, default=cache, help="default: %(default)s")
    parser.add_argument("--set-aside", action="store_true", help="take only the pairs set aside")
    parser.add_argument("--for", dest="time", default="5m", help="time per hunt (default: 5m)")
    parser.add_argument("--seed", type=int, default=1, help="seed of each hunt (default: 1)")
    parser.add_argument("-n", type=int, help="concurrent runs within a hunt")
    options = parser.parse_intermixed_args(arguments)
    known = {each.name: each for each in load_pairs()}
    allowed = list(known.values())
    if options.set_aside or options.mode == "hunt":
        allowed = [each for each in allowed if (each.group == "set-aside") == options.set_aside]
    for name in options.names:
        if name not in known:
            parser.error(f"there is no pair `{name}`; choose from {', '.join(known)}")
        if known[name] not in allowed:
            parser.error(
                f"`{name}` {'does not take' if options.set_aside else 'needs'} --set-aside"
            )
    return options, [each for each in allowed if not options.names or each.name in options.names]


def print_table(benchmark: Benchmark, mode: Mode, pairs: Sequence[Pair]) -> list[Row]:
    """Measure one pair after another, and print each row as soon as it is known."""
    header = ("pair", "registry", "kind", *mode.columns)
    _print_cells(*header)
    _print_cells(*["---"] * len(header))
    rows = []
    for pair in pairs:
        try:
            row = mode.measure(benchmark, pair)
        except InstallationError as error:
            row = Row((str(error),), counts=False, is_broken=True)
        _print_cells(pair.name, pair.registry, pair.kind, *row.cells)
        rows.append(row)
    counted = [row.counts for pair, row in zip(pairs, rows, strict=True) if pair.fixed]
    times = [row.seconds for row in rows if row.seconds is not None]
    median = f", after a median of {statistics.median(times):.0f} s" if times else ""
    print(f"\n{sum(counted)} of {len(counted)} {mode.total}{median}")
    return rows


def _print_cells(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
