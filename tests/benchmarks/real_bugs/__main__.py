"""Command that installs the pairs of real bugs, runs them and prints a table."""

import argparse
import os
import statistics
import sys
import tempfile
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass
from pathlib import Path
from typing import get_args

from .installation import InstallationError
from .manifest import Pair, Version, load_pairs
from .measurement import Benchmark, Row


@dataclass(frozen=True)
class Mode:
    measure: Callable[[Benchmark, Pair, Version], Row]
    columns: tuple[str, ...]
    total: str


MODES = {
    "install": Mode(Benchmark.install, ("folder",), "installed"),
    "baseline": Mode(Benchmark.baseline, ("verdict",), "passed without faults"),
    "informed": Mode(Benchmark.informed, ("shown by", "verdict"), "had the expected verdict"),
    "hunt": Mode(
        Benchmark.hunt,
        ("exit status", "findings after", "replays on buggy/fixed", "bug"),
        "had a finding",
    ),
}


def main(arguments: Sequence[str]) -> int:
    options, pairs = parse(arguments)
    output = Path(options.output or tempfile.mkdtemp(prefix="real-bugs-")).absolute()
    output.mkdir(parents=True, exist_ok=True)
    # Databases run as their own users, who must reach their data below this folder.
    output.chmod(0o755)
    print(f"Logs, reports and findings: {output}\n")
    hunt_options = ["--for", options.time, "--seed", str(options.seed)]
    hunt_options += ["-n", str(options.n)] if options.n else []
    benchmark = Benchmark(options.cache.absolute(), output, hunt_options)
    work = [(pair, each) for each in options.versions for pair in pairs if each in pair.versions]
    rows = print_table(benchmark, MODES[options.mode], work, options.jobs)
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
    parser.add_argument("-j", "--jobs", type=int, default=1, help="concurrent measurements")
    parser.add_argument("--versions", default="buggy,fixed", help="default: %(default)s")
    parser.add_argument("--output", type=Path, help="a new folder (default: a temporary one)")
    options = parser.parse_intermixed_args(arguments)
    options.versions = list(dict.fromkeys(options.versions.split(",")))
    if not set(options.versions) <= set(get_args(Version)):
        parser.error(f"the versions are {', '.join(get_args(Version))}")
    if options.output and options.output.exists():
        parser.error(f"`{options.output}` exists; name a new folder")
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


def print_table(
    benchmark: Benchmark, mode: Mode, work: Sequence[tuple[Pair, Version]], jobs: int
) -> list[Row]:
    """Print each row as soon as it is known, and keep a copy in results.md."""

    def show(line: str) -> None:
        print(line, flush=True)
        with (benchmark.output / "results.md").open("a", encoding="utf-8") as results:
            print(line, file=results)

    header = ("pair", "registry", "kind", "version", *mode.columns)
    show(_line(*header))
    show(_line(*["---"] * len(header)))
    rows: dict[tuple[Pair, Version], Row] = {}
    pool = ThreadPoolExecutor(jobs)
    try:
        started = {pool.submit(mode.measure, benchmark, *each): each for each in work}
        for future in as_completed(started):
            pair, version = started[future]
            try:
                row = future.result()
            except (InstallationError, OSError) as error:
                row = Row((str(error),), counts=False, is_broken=True)
            show(_line(pair.name, pair.registry, pair.kind, version, *row.cells))
            rows[pair, version] = row
    finally:
        pool.shutdown(cancel_futures=True)
    show("")
    for version in dict.fromkeys(version for _, version in work):
        counted = [row for (pair, each), row in rows.items() if each == version and pair.fixed]
        times = [row.seconds for row in counted if row.seconds is not None]
        total = "bugs found" if mode is MODES["hunt"] and version == "buggy" else mode.total
        median = f", after a median of {statistics.median(times):.0f} s" if times else ""
        show(f"{version}: {sum(row.counts for row in counted)} of {len(counted)} {total}{median}")
    return list(rows.values())


def _line(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
