"""The edit loop on the demo, beside pytest on one empty test without planc's plug-ins.

    python tests/benchmarks/edit_loop.py [--python CLEAN/bin/python] [--rounds 5] [--without mutate]

Use an installation without the extra `test`, whose plug-ins would slow down the reference. Each
round runs every command once, and the table has the medians.
"""

from __future__ import annotations

import argparse
import os
import resource
import signal
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from pathlib import Path
from statistics import median

REFERENCE = "pytest, one empty test"
SHORT = """plan "Short"
use "systems/register.plan"
cluster one {
  nodes 1 of register
}
scenario "it runs" {
  wait %ds
  expect n1.running
}
"""
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}


def timed(folder: Path, *command: str) -> tuple[float, float]:
    """Return the wall-clock and CPU seconds of a command and its children."""
    began, cpu = time.perf_counter(), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    subprocess.run(command, cwd=folder, env=ENVIRONMENT, stdout=subprocess.DEVNULL, check=True)
    return time.perf_counter() - began, sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - cpu


def watched(demo: Path, python: str, rounds: int) -> list[float]:
    """Return the seconds from each save to the line with its verdict."""
    plan, delays = demo / "plans/short.plan", []
    plan.write_text(SHORT % 1)
    command = (python, "-m", "planc", "run", "--watch", "plans/short.plan")
    with subprocess.Popen(command, cwd=demo, env=ENVIRONMENT, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        try:
            for number in range(rounds):
                next(line for line in process.stdout if line.startswith(b"watching"))
                began = time.perf_counter()
                plan.write_text(SHORT % (number + 2))
                next(line for line in process.stdout if b" passed " in line)
                delays.append(time.perf_counter() - began)
        finally:
            process.send_signal(signal.SIGINT)
            process.communicate()
    return delays


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--python", default=sys.executable, type=os.path.abspath)
    parser.add_argument("--rounds", default=5, type=int)
    parser.add_argument("--without", nargs="+", default=(), choices=("run", "mutate", "watch"))
    options = parser.parse_args()
    planc = (options.python, "-m", "planc")
    pytest = (options.python, "-m", "pytest", "-q", "-p", "no:planc", "-p", "no:planc_files")
    with tempfile.TemporaryDirectory() as name:
        demo, empty = Path(name, "demo"), Path(name, "empty")
        empty.mkdir()
        (empty / "test_empty.py").write_text("def test_empty(): pass\n")
        timed(empty, *planc, "init", str(demo))
        # These fill the caches.
        timed(empty, *pytest)
        timed(demo, *planc, "run")
        times = defaultdict(list)
        for number in range(options.rounds):
            times[REFERENCE].append(timed(empty, *pytest))
            for command in (["run"], ["mutate", "--controls"]):
                if command[0] not in options.without:
                    times[" ".join(command)].append(timed(demo, *planc, *command))
            with (demo / "plans/first.plan").open("a") as plan:
                plan.write(f"# edit {number}\n")
            times["check, changed plan"].append(timed(demo, *planc, "check"))
            timed(demo, *planc, "compile")
        delays = [] if "watch" in options.without else watched(demo, options.python, options.rounds)
    medians = {name: [*map(median, zip(*each, strict=True))] for name, each in times.items()}
    print(f"{'':24}  wall s   ratio   CPU s   ratio   (load {os.getloadavg()[0]:.1f})")
    for name, values in medians.items():
        pairs = zip(values, medians[REFERENCE], strict=True)
        print(f"{name:24}" + "".join(f"{own:8.2f}{own / base:8.1f}" for own, base in pairs))
    if delays:
        print(f"{'--watch, save to verdict':24}{median(delays):8.2f}")


if __name__ == "__main__":
    main()
