"""Benchmark of what the private files of nodes cost: the view, and the copy of a large project.

    python tests/benchmarks/private_files.py [--against OTHER/bin/planc] [--rounds N] [--files N]

The two versions of planc alternate, and their medians are compared. Under root, an ordinary user
runs the mode `userns`.
"""

import argparse
import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.project_copy import ProjectCopy

SCENARIOS, FILES_PER_FOLDER, FILE_SIZE = 5, 20, 4096
ORDINARY_USER = 54321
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
    parser.add_argument("--files", type=int, default=50_000, help="of the copied project")
    options = parser.parse_args()
    programs = [str(Path(sys.executable).with_name("planc")), *filter(None, [options.against])]
    users = {"root": None, "userns": ORDINARY_USER} if os.geteuid() == 0 else {"userns": None}
    with tempfile.TemporaryDirectory() as name:
        os.chmod(name, 0o755)
        for mode, user in users.items():
            runners = [
                Runner(Path(name, f"{mode}-{number}"), program, mode, user)
                for number, program in enumerate(programs)
            ]
            compare(runners, options.rounds)
        time_copy(Path(name, "large"), Path(name, "store"), options.files)


class Runner:
    """One release of planc in a project of its own, which is also its home."""

    def __init__(self, project: Path, program: str, mode: str, user: int | None) -> None:
        self.project, self.program, self.mode, self.user = project, program, mode, user
        self.starts: list[float] = []
        self.scenarios: list[float] = []
        self.cpu: list[float] = []
        (project / "plans").mkdir(parents=True)
        scenarios = "".join(map(SCENARIO.format, range(SCENARIOS)))
        (project / "plans/start.plan").write_text(SERVICE + scenarios)
        if user is not None:
            for path in (project, *project.rglob("*")):
                os.chown(path, user, user)

    def run(self) -> None:
        env = {name: value for name, value in os.environ.items() if not name.startswith("XDG_")}
        env |= {"PLANC_NETWORK_MODE": self.mode, "HOME": str(self.project)}
        command = [self.program, "run", "--on", "local", "-n", "1"]
        ended = subprocess.run(
            command, cwd=self.project, env=env, user=self.user, group=self.user, capture_output=True
        )
        if ended.returncode:
            sys.exit((ended.stdout + ended.stderr).decode())

    def measure(self) -> None:
        before = cpu_of_children()
        self.run()
        self.cpu.append(cpu_of_children() - before)
        for file in self.project.glob("reports/start/scenarios/*/summary.json"):
            summary = json.loads(file.read_bytes())
            phases = {each["phase"]: each["seconds"] for each in summary["time_use"]["phases"]}
            self.starts.append(phases["starting"])
            self.scenarios.append(summary["wall"])

    def medians(self) -> dict[str, float]:
        samples = {"start": self.starts, "scenario": self.scenarios, "CPU of a run": self.cpu}
        return {name: statistics.median(each) for name, each in samples.items()}


def compare(runners: list[Runner], rounds: int) -> None:
    for runner in runners:
        runner.run()  # The first run fills the caches.
    for runner in runners * rounds:
        runner.measure()
    base = runners[-1].medians()
    for runner in runners:
        figures = (
            f"{n} {s * 1000:.0f} ms ({s / base[n]:.2f})" for n, s in runner.medians().items()
        )
        print(f"{runner.mode}: {', '.join(figures)}, with {runner.program}", flush=True)


def cpu_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def time_copy(project: Path, store: Path, files: int) -> None:
    project.mkdir()
    for number in range(files):
        folder = project / f"package{number // FILES_PER_FOLDER}"
        folder.mkdir(parents=True, exist_ok=True)
        (folder / f"{number}.js").write_bytes(bytes(FILE_SIZE))
    began = time.perf_counter()
    ProjectCopy(project, store).make()
    copied = time.perf_counter()
    discard(str(store))
    removal = time.perf_counter() - copied
    print(f"{files:,} files: copy {copied - began:.1f} s, removal {removal:.1f} s")


if __name__ == "__main__":
    main()
