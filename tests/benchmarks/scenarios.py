"""Benchmark of whole scenarios on the simulator: their CPU time, and its division by component.

    python tests/benchmarks/scenarios.py [--runs 5] [--base FOLDER]

Each run is a fork of a process that has loaded planc, as in `planc hunt`. It uses one seed, and
lasts from set-up until the history is written. The median counts. One more run is sampled every few
CPU milliseconds, and a function of the standard library counts toward its caller. `--base` names
another checkout, whose runs alternate with these, to compare two versions.
"""

import argparse
import gc
import hashlib
import importlib.util
import json
import os
import resource
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from types import FrameType
from typing import Any
from unittest import mock

lazy from planc_runtime.engine.options import Options, Test
lazy from planc_runtime.engine.run import run_scenario
lazy from planc_runtime.forkserver import server as forkserver
lazy from planc_runtime.plan.scenario import DECLARATION

ROOT = Path(__file__).parents[2]
SCENARIOS = {
    "Raft store: five nodes, 100 operations/s, three faults": (
        "quickstart/test_first.py",
        "test_an_acknowledged_write_is_never_lost",
    ),
    "Raft store: five nodes, 40 operations/s, a fault a second": (
        "consensus/test_elections.py",
        "test_no_term_has_two_leaders_under_random_faults",
    ),
    "Starlette, uvicorn, httpx: three nodes, six clients": (
        "web/test_notes.py",
        "test_with_one_replica_cut_off_notes_are_read_and_written",
    ),
    "Kademlia: twenty nodes, six of them die": (
        "kademlia/test_kademlia.py",
        "test_stored_values_are_found_when_30_of_the_nodes_are_dead",
    ),
}
_RUN_ISOLATED = "planc_runtime.engine.single_run.run_isolated"
EVERY = 0.002
"""CPU seconds between two samples."""


class Samples:
    """Sampling profiler that attributes CPU time to components."""

    def __init__(self) -> None:
        self.owners: Counter[str] = Counter()

    def take(self, number: int, frame: FrameType | None) -> None:
        while frame is not None:
            if (owner := _owner(frame.f_code.co_filename)) is not None:
                self.owners[owner] += 1
                return
            frame = frame.f_back

    def during(self, run: Callable[[], float]) -> None:
        signal.signal(signal.SIGPROF, self.take)
        signal.setitimer(signal.ITIMER_PROF, EVERY, EVERY)
        try:
            run()
        finally:
            signal.setitimer(signal.ITIMER_PROF, 0)


def _owner(path: str) -> str | None:
    if "/planc_runtime/backends/sim/" in path:
        return "simulator"
    if "/planc_runtime/" in path:
        return "rest of planc"
    if "/site-packages/" in path:
        return "libraries"
    return "service" if "/plans/" in path else None


def scenario(module: str, test: str, reports: Path) -> Callable[[], float]:
    """Return a function that runs a scenario and returns its simulated seconds."""
    path = Path("generated", module).absolute()
    spec = importlib.util.spec_from_file_location(path.stem, path)
    assert spec is not None
    assert spec.loader is not None
    loaded = sys.modules[path.stem] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(loaded)
    declaration = getattr(getattr(loaded, test), DECLARATION)

    def run() -> float:
        summary, folder = run_scenario(
            declaration, {}, Options(seed=1, reports=reports), Test(test)
        )
        if summary.verdict.value != "passed":
            raise RuntimeError(f"{test}: {summary.verdict.value}, {summary.because}")
        last = (folder / "events.jsonl").read_text().splitlines()[-1]
        return float(json.loads(last)["t"])

    return run


def in_a_fork(work: Callable[[], Any]) -> Any:
    """Return what a fork of this process has found."""
    reading, writing = os.pipe()
    process = os.fork()
    if not process:
        status = 1
        try:
            gc.unfreeze()
            os.write(writing, json.dumps(work()).encode())
            status = 0
        finally:
            os._exit(status)
    os.close(writing)
    with os.fdopen(reading, "rb") as answer:
        found = answer.read()
    if os.waitpid(process, 0)[1]:
        raise RuntimeError("a run has failed")
    return json.loads(found)


def cpu_time() -> float:
    """A simulation runs in a fork."""
    forks = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.process_time() + forks.ru_utime + forks.ru_stime


def measure(module: str, test: str, sampled: bool) -> dict[str, Any]:
    """Run a scenario once, and return its simulated seconds, CPU time and history's hash."""
    with tempfile.TemporaryDirectory(prefix="planc-bench-") as folder:
        samples, began = Samples(), cpu_time()
        run = scenario(module, test, Path(folder))
        if sampled:
            # The timer of the samples would not run in the simulation's fork.
            with mock.patch(_RUN_ISOLATED, lambda execute, *given: execute(*given[:2])):
                samples.during(run)
            return dict(samples.owners)
        simulated, spent = run(), cpu_time() - began
        history = hashlib.sha256(next(Path(folder).rglob("history.jsonl")).read_bytes())
        return {"simulated": simulated, "spent": spent, "history": history.hexdigest()}


def serve() -> None:
    """Answer each line of standard input, a scenario's, with a measurement."""
    forkserver.prepare()
    gc.freeze()
    for line in sys.stdin:
        print(json.dumps(in_a_fork(lambda: measure(*json.loads(line)))), flush=True)  # noqa: B023


def import_path(checkout: Path) -> str:
    return os.pathsep.join(str(checkout / part) for part in ("runtime", "grammar", "compiler"))


class Side:
    """A process that has loaded one version of planc, and runs the plans of a project."""

    def __init__(self, root: Path, project: Path = ROOT, core: int | None = None) -> None:
        self._process = subprocess.Popen(
            [sys.executable, root / "tests/benchmarks/scenarios.py", "--serve"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            cwd=project,
            env={**os.environ, "PYTHONPATH": import_path(root), "PYTHONHASHSEED": "0"},
        )
        if core is not None:
            os.sched_setaffinity(self._process.pid, {core})

    def ask(self, module: str, test: str, sampled: bool = False) -> dict[str, Any]:
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        print(json.dumps([module, test, sampled]), file=self._process.stdin, flush=True)
        return dict(json.loads(self._process.stdout.readline()))

    def close(self) -> None:
        assert self._process.stdin is not None
        self._process.stdin.close()
        self._process.wait()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=5, help="of each scenario")
    parser.add_argument("--base", type=Path, help="another checkout to compare with")
    parser.add_argument("--serve", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.serve:
        serve()
        return
    here, base = Side(ROOT), options.base and Side(options.base.absolute())
    print("| scenario | simulated s | CPU s per run | simulated s per CPU s |", end="")
    print(" service | its libraries | simulator | rest of planc |", end="")
    print(" times as fast as the base |" if base else "")
    print("| --- |" + " ---: |" * (8 if base else 7))
    for name, (module, test) in SCENARIOS.items():
        runs, before = [], []
        for _ in range(options.runs):
            runs.append(here.ask(module, test))
            if base:
                before.append(base.ask(module, test))
        spent = statistics.median(run["spent"] for run in runs)
        seconds = runs[0]["simulated"]
        owners = here.ask(module, test, True)
        cells = [f"{seconds:.1f}", f"{spent:.2f}", f"{seconds / spent:.1f}"]
        whole = sum(owners.values())
        for owner in ("service", "libraries", "simulator", "rest of planc"):
            cells.append(f"{owners.get(owner, 0) / whole:.0%}".replace("%", " %"))
        if base:
            cells.append(f"{statistics.median(run['spent'] for run in before) / spent:.2f}")
        print(f"| {name} | {' | '.join(cells)} |", flush=True)
    here.close()
    if base:
        base.close()


if __name__ == "__main__":
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # Users have bytecode caches.
    main()
