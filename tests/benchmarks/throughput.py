"""Benchmark of this checkout against an earlier commit: simulation, `local` runs and real hunts.

    python tests/benchmarks/throughput.py COMMIT [--only sim|local|hunt]

It takes about four minutes, and needs etcd and an idle host. Both versions run the earlier commit's
plans and services, so that only planc differs. The benchmark fails if a seed's history differs.
"""

import argparse
import itertools
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

from scenarios import ROOT, SCENARIOS, Side, import_path

from planc_runtime.linux.process import procfs

RAFT = [name for name in SCENARIOS if name.startswith("Raft")]
ROUNDS = 3
SCHEDULES = 4, 30
"""The schedules of each version's hunt. The earlier version has time for only a few."""
HUNT_LIMIT = "150s"
PLUG_INS = ("pytest-lsp", "anyio", "asyncio", "hypothesispytest", "rerunfailures")
"""The pytest plug-ins that only planc's own tests need. Users do not have them."""
Versions = tuple[Path, Path]
"""The checkouts of the earlier version and of this one."""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit", help="the earlier version")
    parser.add_argument("--only", choices=("sim", "local", "hunt"))
    options = parser.parse_args()
    title = f"measure, at a load average of {os.getloadavg()[0]:.1f}"
    table = [f"| {title} | {options.commit} | this version | ratio |", "| --- |" + " ---: |" * 3]
    print(*table, sep="\n")
    with tempfile.TemporaryDirectory(prefix="planc-") as folder:
        versions = check_out(options.commit, Path(folder, "earlier")), ROOT
        for version in versions:
            compile_sources(version)
        for line in measure(versions, Path(folder), options.only):
            print(line, flush=True)
            table.append(line)


def measure(versions: Versions, folder: Path, only: str | None) -> Iterator[str]:
    with ThreadPoolExecutor(4) as pool:
        if only in (None, "sim"):
            cores = sorted(os.sched_getaffinity(0)) * 2
            yield from pool.map(simulation_row, [versions] * 2, RAFT, cores)
        projects = [
            [
                Project(version, versions[0], folder / f"{use}-{n}")
                for n, version in enumerate(versions)
            ]
            for use in ("run", "hunt")
        ]
        if only in (None, "hunt"):
            # The earlier hunt runs one cluster and mostly waits, so it can share the host.
            earlier_rate = pool.submit(projects[1][0].hunt, SCHEDULES[0])
        if only in (None, "local"):
            for name, selection in (("three scenarios", ()), ("one scenario", ("-k", "killed"))):
                runs = list(pool.map(Project.run, projects[0], [selection] * 2))
                own = [total - nodes for total, nodes in runs]
                shares = [100 * (total - nodes) / total for total, nodes in runs]
                yield row(f"etcd on `local`, {name}: planc's user CPU time, s", *own)
                yield row(f"etcd on `local`, {name}: planc's share of user CPU time, %", *shares)
        if only in (None, "hunt"):
            rates = earlier_rate.result(), projects[1][1].hunt(SCHEDULES[1])
            yield row("hunt on three etcd members: schedules a minute", *rates)


def row(name: str, earlier: float, now: float) -> str:
    return f"| {name} | {earlier:.1f} | {now:.1f} | {now / earlier:.2f} |"


def check_out(commit: str, folder: Path) -> Path:
    folder.mkdir()
    archive = subprocess.run(
        ["git", "archive", commit], cwd=ROOT, check=True, stdout=subprocess.PIPE
    ).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    return folder


def environment(version: Path) -> dict[str, str]:
    inherited = {k: v for k, v in os.environ.items() if k != "PYTHONDONTWRITEBYTECODE"}
    return inherited | {
        "PYTHONPATH": import_path(version),
        "PYTEST_ADDOPTS": " ".join(f"-p no:{name}" for name in PLUG_INS),
    }


def compile_sources(version: Path) -> None:
    """Write the bytecode of the modules and templates, as an installation and its first run do."""
    templates = "from planc_runtime.report.html import compile_templates; compile_templates()"
    for arguments in (
        ["-m", "compileall", "-q", "compiler", "grammar", "runtime"],
        ["-c", templates],
    ):
        subprocess.run(
            [sys.executable, *arguments], cwd=version, env=environment(version), check=True
        )


def simulation_row(versions: Versions, name: str, core: int) -> str:
    """Run both versions at the same time on one core, where they meet the same noise."""
    with (
        closing(Side(versions[0], versions[0], core)) as earlier,
        closing(Side(versions[1], versions[0], core)) as now,
        ThreadPoolExecutor(2) as pool,
    ):
        rounds = [
            list(pool.map(lambda side: side.ask(*SCENARIOS[name]), (earlier, now)))
            for _ in range(ROUNDS)
        ]
    if len({run["history"] for pair in rounds for run in pair}) != 1:
        raise SystemExit(f"{name}: the histories differ")
    rates = [[run["simulated"] / run["spent"] for run in pair] for pair in rounds]
    rates.sort(key=lambda pair: pair[1] / pair[0])
    return row(f"{name}: simulated seconds per CPU second", *rates[ROUNDS // 2])


class Project:
    """A copy of the etcd plan, for one version of planc."""

    def __init__(self, version: Path, source: Path, root: Path) -> None:
        self._version, self._root = version, root
        (root / "plans").mkdir(parents=True)
        (root / "planc.yaml").touch()
        shutil.copy(source / "plans/etcd/etcd.plan", root / "plans")
        self._finish(self._start("compile"))

    def run(self, selection: tuple[str, ...]) -> tuple[float, float]:
        """Return the user CPU seconds of all processes of a run, and those of its nodes.

        The nodes are sampled, so their last twentieth of a second counts as planc's.
        """
        process, ticks = self._start("run", "--on", "local", *selection), {}
        for sample in itertools.count():
            if (ended := os.wait4(process.pid, os.WNOHANG))[0]:
                break
            # Listing all processes is slow, so new ones are looked for less often.
            if sample % 10 == 0:
                pids = [each.pid for each in procfs.descendants(process.pid)]
            for pid in pids:
                with suppress(OSError):
                    name, _, rest = Path(f"/proc/{pid}/stat").read_text().rpartition(")")
                    if name.endswith("(etcd"):
                        ticks[pid] = int(rest.split()[11])
            time.sleep(0.05)
        process.returncode = os.waitstatus_to_exitcode(ended[1])
        self._finish(process)
        return ended[2].ru_utime, sum(ticks.values()) / os.sysconf("SC_CLK_TCK")

    def hunt(self, schedules: int) -> float:
        """Return the schedules per minute of a whole command, with start-up and calibration."""
        began = time.monotonic()
        limits = "--runs", str(schedules), "--for", HUNT_LIMIT
        output = self._finish(self._start("hunt", "--on", "local", "--seed", "1", *limits))
        summary = re.findall(r"^(\d+) schedules?,.*", output, re.MULTILINE)[-1]
        return 60 * int(summary) / (time.monotonic() - began)

    def _start(self, *arguments: str) -> subprocess.Popen[bytes]:
        with (self._root / "output").open("wb") as output:
            return subprocess.Popen(
                [sys.executable, "-m", "planc", *arguments],
                cwd=self._root,
                env=environment(self._version),
                stdout=output,
                stderr=subprocess.STDOUT,
            )

    def _finish(self, process: subprocess.Popen[bytes]) -> str:
        """Return a command's output. Show it if the command did not simply pass."""
        status, output = process.wait(), (self._root / "output").read_text()
        if status:
            print(f"{self._version}: exit status {status}\n{output}", file=sys.stderr)
        if status not in (0, 1, 3):
            raise SystemExit("the command could not run")
        return output


if __name__ == "__main__":
    main()
