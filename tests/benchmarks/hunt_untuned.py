"""Benchmark of `planc hunt` on planted bugs that its strategies were not tuned on.

    python tests/benchmarks/hunt_untuned.py [--plan NAME ...]

Each bug gets five hunts with the strategies and five with plain random schedules, without any
settings. The budget counts schedules, so the result does not depend on the host's speed. A failure
counts only if the same schedule passes without the bug and contains no fault of a written
scenario. Each plan is also hunted without a bug. A measurement resumes from stored results.
"""

from __future__ import annotations

import argparse
import json
import shutil
import statistics
import tempfile
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc.hunt.base_scenario import BaseScenario
from planc.hunt.base_scenario_loader import load_base_scenarios
from planc.hunt.finding_store import FindingStore
from planc.hunt.search import Search
from planc.hunt.time_budget import Budget
from planc.hunt.trial_executor import LocalTrialExecutor, local_executor
from planc.project.project import Project, write_modules

ROOT = Path(__file__).absolute().parents[2]
NEW = "tests/benchmarks/untuned"
BUGS = {
    f"{NEW}/register.plan": "no_write_back timeout_is_ack memory_only no_sync clock_versions",
    f"{NEW}/tickets.plan": "stores_block_start no_sync clock_numbers",
    f"{NEW}/meter.plan": "new_key_per_retry keys_in_memory gives_up_quietly",
    f"{NEW}/rumors.plan": "skips_failed_batch starts_at_end drops_slow_peer",
    "plans/guarantees/fencing.plan": "resets_tokens accepts_old_tokens",
    "plans/guarantees/gossip.plan": "overwrites_on_gossip counts_duplicates no_retry",
    "plans/storage/volumes.plan": "trusts_first_version only_two_copies never_repairs",
}
"""From the suites, these are the bugs that a scenario with faults and a history check claims."""
SEEDS = range(1, 6)
SCHEDULES = 18
WAYS = ("strategies", "random")
HEALTHY = "none"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--plan", nargs="*", help="hunt only the plans with these names")
    parser.add_argument("--into", type=Path, default=Path("build/untuned-hunts"))
    parser.add_argument("--processes", type=int, default=2)
    options = parser.parse_args()
    options.into.mkdir(parents=True, exist_ok=True)
    jobs = [
        (plan, bug, options.into / f"{Path(plan).stem}-{bug}.json")
        for plan, bugs in BUGS.items()
        if not options.plan or Path(plan).stem in options.plan
        for bug in (HEALTHY, *bugs.split())
    ]
    with ProcessPoolExecutor(options.processes) as pool:
        table = list(rows(list(pool.map(measure, *zip(*jobs, strict=True)))))
    print("\n".join(table))


def measure(plan: str, bug: str, stored: Path) -> dict[str, Any]:
    if not stored.exists():
        record: dict[str, Any] = {"plan": Path(plan).stem, "bug": bug}
        with tempfile.TemporaryDirectory(prefix="planc-bench-") as folder:
            project = create_project(Path(folder), ROOT / plan)
            bases = load_base_scenarios(project, [f"plans/{Path(plan).name}"])
            planted = None if bug == HEALTHY else bug
            bases = [each for each in bases if planted is None or bug in each.planted_bugs]
            with local_executor(project) as executor:
                for way in WAYS:
                    seeds = SEEDS if planted else SEEDS[:1]
                    record[way] = [hunt(project, bases, executor, planted, way, n) for n in seeds]
        stored.write_text(json.dumps(record))
        print(*record.values(), flush=True)
    return dict(json.loads(stored.read_text()))


def create_project(root: Path, plan: Path) -> Project:
    """Return a project with one plan, so that no other plan tells the hunt which faults to try."""
    others = [each.name for each in plan.parent.glob("*.plan") if each != plan]

    def ignored(folder: str, _: list[str]) -> list[str]:
        return others if Path(folder) == plan.parent else []

    shutil.copytree(plan.parent, root / "plans", ignore=ignored)
    (root / "planc.yaml").touch()
    project = Project.find(root)
    if (compiled := project.generate([])).has_errors:
        raise SystemExit(f"{plan} has errors")
    write_modules(compiled)
    return project


def hunt(
    project: Project,
    bases: list[BaseScenario],
    executor: LocalTrialExecutor,
    bug: str | None,
    way: str,
    seed: int,
) -> int | None:
    """Return the number of the first schedule that exposes the bug, or that fails without one."""
    store, number = FindingStore(project, None, ""), 0
    search = Search(bases, executor, store, seed, bug, budget=Budget(SCHEDULES))
    search.generator.is_plain = way == "random"
    while (attempt := search.run_next_trial()) is not None:
        (trial, result), number = attempt, number + 1
        is_written = any(e.from_scenario and not e.is_operator_action for e in trial.schedule)
        if is_written or not result.violations:
            continue
        if bug is None or executor.run(replace(trial, planted_bug=None), None).verdict == "passed":
            return number
    return None


def rows(records: list[dict[str, Any]]) -> Iterator[str]:
    yield "| plan | bug | strategies | schedules | random | schedules |"
    yield "| --- | --- |" + " ---: |" * 4
    planted = [each for each in records if each["bug"] != HEALTHY]
    for each in planted:
        cells = " | ".join(summary(each[way]) for way in WAYS)
        yield f"| {each['plan']} | `{each['bug']}` | {cells} |"
    for name, group in (
        ("all hunts with a bug", planted),
        ("hunts without a bug", [each for each in records if each["bug"] == HEALTHY]),
    ):
        cells = " | ".join(summary([n for each in group for n in each[way]]) for way in WAYS)
        yield f"| **{name}** | | {cells} |"


def summary(hunts: list[int | None]) -> str:
    found = [each for each in hunts if each is not None]
    median = f"{statistics.median(found):g}" if found else ""
    return f"{len(found)} of {len(hunts)} | {median}"


if __name__ == "__main__":
    main()
