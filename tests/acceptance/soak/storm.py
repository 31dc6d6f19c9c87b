"""Soak test that kills every process of a run at a random moment, and looks for leftovers.

    python -m tests.acceptance.soak.storm [--times 20] [--seed 1] [--mode userns]

It starts `planc run` on a plan with three nodes, load and faults, and then sends SIGKILL to all its
processes at once. A process that was forked meanwhile must exit by itself. It uses every network
mode that is available to this user.
"""

import argparse
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path
from typing import NamedTuple

from tests.acceptance.soak.counting import marked

from planc_host.network_mode_variable import LOOPBACK
from planc_runtime.linux.detection import network_mode
from support.running_scenarios import running_files

ROOT = Path(__file__).parents[3]
MARK = "PLANC_STORM"
LIMIT = 5.0
"""Seconds after which every process must be gone."""
LONGEST = 6.0
"""Seconds from the start of a run, or of its last node, within which it is killed."""
EARLY = 0.25
"""The share of runs that are killed before or while their nodes start."""
PATIENCE = 60.0
PLAN = """
plan "A storm" {{
  owner    "tests"
  severity low
}}

use "systems/raft.plan"

cluster store {{
  nodes 3 of raft_kv
}}

workload registers on store {{
  client  kv
  clients 4
  think   20ms
  mix     read 50%, write 50%
  keys    5 uniform
}}

scenario "until it is killed" {{
  timeout 60s
  run registers for 30s {{
    {faults}
  }}
}}
"""
LINKS = """at 500ms  slow links of n1 by 20ms for 20s
    at 1s     partition n2 | n1, n3 for 20s
    """
ANYWHERE = """at 500ms  skew n1 by 1h for 20s
    at 1s     slow disk of n2 by 20ms for 20s
    at 2s     pause n3 for 20s"""


class Left(NamedTuple):
    """The resources that exist after a run and did not exist before it."""

    processes: list[str]
    places: list[str]
    """Mounts, interfaces, named network namespaces."""
    files: list[str]
    """Files outside the folders to which a run writes."""


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.acceptance.soak.storm", description=__doc__
    )
    parser.add_argument("--times", type=int, default=20)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--mode", choices=network_mode.MODES)
    options = parser.parse_args()
    who = "root" if os.geteuid() == 0 else "ordinary user"
    print("| who | mode | runs | killed at once, on average | left | last one gone after, s |")
    print("| --- | --- | ---: | ---: | ---: | ---: |")
    failed = False
    for mode in [options.mode] if options.mode else network_mode.MODES:
        if mode != LOOPBACK and not network_mode.probe(mode).capabilities:
            print(f"| {who} | {mode} | refused: {network_mode.probe(mode).missing['partition']} |")
            continue
        draw = random.Random(f"{options.seed}/{mode}")
        killed, left, slowest = storms(mode, options.times, draw)
        print(
            f"| {who} | {mode} | {options.times} | {killed / options.times:.0f} processes |"
            f" {len(left)} | {slowest:.2f} |",
            flush=True,
        )
        for line in left:
            print("LEFT BEHIND:", line)
        failed = failed or bool(left)
    return 1 if failed else 0


def storms(mode: str, times: int, draw: random.Random) -> tuple[int, list[str], float]:
    """Return the number of killed processes, the leftovers, and the longest time to exit."""
    killed, left, slowest = 0, list[str](), 0.0
    for _ in range(times):
        with tempfile.TemporaryDirectory(prefix="planc-storm-") as folder:
            early, moment = draw.random() < EARLY, draw.uniform(0.0, LONGEST)
            swept, found, took = storm(mode, moment, Path(folder), early=early)
        killed, slowest = killed + swept, max(slowest, took)
        left += [*found.processes, *found.places, *found.files]
    return killed, left, slowest


def storm(mode: str, moment: float, folder: Path, *, early: bool) -> tuple[int, Left, float]:
    """Start a run, kill it after a delay, and collect the leftovers."""
    project, temporary = folder / "project", folder / "tmp"
    temporary.mkdir()
    shutil.copytree(ROOT / "plans/consensus/systems", project / "plans/systems")
    faults = ANYWHERE if mode == LOOPBACK else LINKS + ANYWHERE
    (project / "plans/storm.plan").write_text(PLAN.format(faults=faults))
    places, files = _places(), _files(folder)
    word = uuid.uuid4().hex
    environment = {**os.environ, MARK: word, network_mode.VARIABLE: mode, "TMPDIR": str(temporary)}
    run = subprocess.Popen(
        [sys.executable, "-m", "planc", "run", "plans", "--on", "local", "--no-coverage"],
        cwd=project, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
    )  # fmt: skip
    if not early:
        _wait_for_nodes(project)
    time.sleep(moment)
    victims = marked(word)
    for pid in victims:
        _kill(pid)
    run.wait()
    took = _wait_gone(word)
    processes = [f"pid {pid}: {_command(pid)}" for pid in marked(word)]
    for pid in marked(word):
        _kill(pid)
    left = Left(processes, sorted(_places() - places), sorted(_files(folder) - files))
    return len(victims), left, took


def _wait_for_nodes(project: Path) -> None:
    began = time.monotonic()
    while (
        not running_files(project / "reports", "logs/n3.log")
        and time.monotonic() - began < PATIENCE
    ):
        time.sleep(0.02)


def _wait_gone(word: str) -> float:
    began = time.monotonic()
    while marked(word) and time.monotonic() - began < LIMIT:
        time.sleep(0.01)
    return time.monotonic() - began


def _places() -> set[str]:
    """Return planc's mounts and interfaces that this process can see, and named namespaces."""
    mounts = Path("/proc/self/mountinfo").read_text().splitlines()
    named = Path("/run/netns")
    return {
        *(f"mount {line.split()[4]}" for line in mounts if "planc" in line),
        *(f"interface {name}" for name in os.listdir("/sys/class/net")),
        *(f"namespace {path.name}" for path in (named.iterdir() if named.is_dir() else ())),
    }


def _files(folder: Path) -> set[str]:
    """Return the files that a run left outside its reports, modules and caches."""
    own = ("project/reports", "project/generated", "project/.planc", "project/.pytest_cache")
    found = (path.relative_to(folder).as_posix() for path in folder.rglob("*"))
    return {path for path in found if not path.startswith(own) and "__pycache__" not in path}


def _kill(pid: int) -> None:
    try:
        os.kill(pid, signal.SIGKILL)
    except ProcessLookupError:
        return


def _command(pid: int) -> str:
    try:
        return Path(f"/proc/{pid}/cmdline").read_bytes().replace(b"\0", b" ").decode()[:80]
    except OSError:
        return "(gone meanwhile)"


if __name__ == "__main__":
    sys.exit(main())
