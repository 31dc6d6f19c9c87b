"""Benchmark of the runs and CPU time that `planc hunt` needs for each planted Raft bug.

    python tests/benchmarks/hunt.py [--way strategies|random] [--seconds 600] [--bug NAME]

The hunt starts from hunted/raft.plan, which names no bug and has no fault schedule. It ends at the
first violation or when the CPU time is spent. `--shrink` turns that failure into a finding, outside
the measured time. `--bug none` hunts the healthy store, where every failure is a false alarm. Each
hunt is stored in its own file, so a measurement can be resumed or shared by several processes.
"""

import argparse
import json
import os
import shutil
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.scenarios.parameter_variation import parse_ranges
from planc.hunt.search import Search
from planc.hunt.trials.trial_executor import LocalTrialExecutor, local_executor
from planc.project.project import Project, write_modules

HERE = Path(__file__).absolute().parent
HEALTHY = "none"
HARMLESS = {"waits_for_all"}
"""This bug makes the store slow but violates no invariant."""
WAYS = ("strategies", "random")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--way", choices=WAYS, default=WAYS[0])
    parser.add_argument("--seconds", type=float, default=600, help="CPU time for each bug")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--bug", nargs="*", help="hunt only these bugs")
    parser.add_argument("--shrink", action="store_true")
    parser.add_argument("--into", type=Path, default=Path("build/hunts"))
    options = parser.parse_args()
    options.into.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="planc-bench-") as folder:
        project = create_project(Path(folder))
        bases = load_base_scenarios(project, ["plans/raft.plan"])
        for bug in sorted(bases[0].planted_bugs - HARMLESS) if options.bug is None else options.bug:
            if not (path := options.into / f"{bug}-{options.way}-{options.seed}.json").exists():
                record = measure(project, bases, bug, options)
                path.write_text(json.dumps(record, indent=1))
                print(*(value for name, value in record.items() if name != "plans"), flush=True)
    records = [json.loads(each.read_text()) for each in options.into.glob("*.json")]
    print("\n".join(rows([each for each in records if each["way"] == options.way])))


def create_project(root: Path) -> Project:
    shutil.copytree(HERE.parents[1] / "plans/consensus/systems", root / "plans/systems")
    shutil.copy(HERE / "hunted/raft.plan", root / "plans")
    shutil.copy(HERE / "hunted/planc.yaml", root)
    project = Project.find(root)
    compiled = project.generate([])
    if compiled.has_errors:
        raise SystemExit("hunted/raft.plan has errors")
    write_modules(compiled)
    return project


def measure(project: Project, bases: list[BaseScenario], bug: str, options: Any) -> dict[str, Any]:
    """Hunt until a planted bug causes a failure. Without a bug, count the failures."""
    shutil.rmtree(project.root / "plans/found", ignore_errors=True)
    ranges = list(parse_ranges(project.config.hunt["vary"], bases))
    planted = None if bug == HEALTHY else bug
    with local_executor(project) as executor:
        store = FindingStore(project, None, "")
        search = Search(bases, executor, store, options.seed, planted, ranges)
        search.schedules.generator.is_plain = options.way == "random"
        start, failures = cpu_time(executor), []
        while cpu_time(executor) - start < options.seconds and not (failures and planted):
            trial, result = search.schedules.run_next_trial()
            failures += [(trial, result)] if result.violations else []
        record = {
            "bug": bug,
            "way": options.way,
            "runs": search.stats.runs,
            "cpu": round(cpu_time(executor) - start, 1),
            "simulated": round(search.stats.simulated_seconds),
            "states": len(search.stats.coverage.states),
            "verdicts": dict(search.stats.verdicts),
            "violations": [result.violations[0].text for _, result in failures],
        }
        if options.shrink:
            for each in failures:
                search.triage.submit(*each)
            while search.triage.confirm_next():
                pass
        findings = search.stats.findings
        return {
            **record,
            "faults": [len(e.trial.schedule) - len(e.trial.operator_actions) for e in findings],
            "total_cpu": round(cpu_time(executor) - start),
            "plans": [each.plan.text for each in findings],
        }


def cpu_time(executor: LocalTrialExecutor) -> float:
    """Return the CPU time of this process, of the fork server and of its runs."""
    pid = executor._executor._fork_server._process.pid
    ticks = Path(f"/proc/{pid}/stat").read_text().split()[13:17]
    return time.process_time() + sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")


def rows(records: list[dict[str, Any]]) -> Iterator[str]:
    """Yield a table with one row for each bug, and one value in each cell for each seed."""
    yield "| bug | runs | s | faults in the finding |"
    yield "| --- |" + " ---: |" * 3
    for bug in sorted({each["bug"] for each in records} - {HEALTHY}):
        hunts = [each for each in records if each["bug"] == bug]
        runs = ", ".join(str(each["runs"]) for each in hunts)
        times = ", ".join(f"{'' if e['violations'] else '> '}{e['cpu']:.0f}" for e in hunts)
        faults = ", ".join(str(count) for each in hunts for count in each["faults"])
        yield f"| `{bug}` | {runs} | {times} | {faults} |"


if __name__ == "__main__":
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # Users have bytecode caches.
    main()
