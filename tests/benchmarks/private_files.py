"""Benchmark of what the private files of nodes cost: the view, and the copy of a large project.

    python tests/benchmarks/private_files.py [--against OTHER/bin/planc] [--rounds 3]

The two versions of planc alternate, and the medians of their start-ups are compared.
"""

from __future__ import annotations

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.project_copy import ProjectCopy

SCENARIOS, FILES, FILES_PER_FOLDER, FILE_SIZE = 5, 50_000, 20, 4096
SERVICE = f"""plan "Start"
service site {{
  command "{sys.executable} -m http.server {{port.http}} --bind {{node.ip}}"
  ports   http 8000
}}
"""
SCENARIO = 'scenario "s{}" {{ expect site.n1.running }}\n'


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--against", help="the planc of another release")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    programs = [str(Path(sys.executable).with_name("planc")), *filter(None, [options.against])]
    with tempfile.TemporaryDirectory() as name:
        for mode in ("root", "userns") if os.geteuid() == 0 else ("userns",):
            compare_starts(Path(name, mode), programs, mode, options.rounds)
        time_copy(Path(name, "large"), Path(name, "store"))


def compare_starts(folder: Path, programs: list[str], mode: str, rounds: int) -> None:
    seconds: dict[str, list[float]] = {each: [] for each in programs}
    for _ in range(rounds):
        for number, program in enumerate(programs):
            seconds[program] += scenario_times(folder / str(number), program, mode)
    medians = [statistics.median(each) for each in seconds.values()]
    for program, median in zip(programs, medians, strict=True):
        print(f"{mode}: {median * 1000:.0f} ms, {median / medians[-1]:.2f} times, with {program}")


def scenario_times(project: Path, program: str, mode: str) -> list[float]:
    """Return the time that each scenario needs to start its node."""
    (project / "plans").mkdir(parents=True, exist_ok=True)
    scenarios = "".join(map(SCENARIO.format, range(SCENARIOS)))
    (project / "plans/start.plan").write_text(SERVICE + scenarios)
    env = {**os.environ, "PLANC_NETWORK_MODE": mode}
    command = [program, "run", "--on", "local", "-n", "1"]
    subprocess.run(command, cwd=project, env=env, check=True, capture_output=True)
    summaries = project.glob("reports/start/scenarios/*/summary.json")
    phases = (e for file in summaries for e in json.loads(file.read_bytes())["time_use"]["phases"])
    return [each["seconds"] for each in phases if each["phase"] == "starting"]


def time_copy(project: Path, store: Path) -> None:
    for number in range(FILES):
        folder = project / f"package{number // FILES_PER_FOLDER}"
        folder.mkdir(parents=True, exist_ok=True)
        (folder / f"{number}.js").write_bytes(bytes(FILE_SIZE))
    began = time.perf_counter()
    ProjectCopy(project, store).make()
    copied = time.perf_counter()
    discard(str(store))
    removal = time.perf_counter() - copied
    print(f"{FILES:,} files: copy {copied - began:.1f} s, removal {removal:.1f} s")


if __name__ == "__main__":
    main()
