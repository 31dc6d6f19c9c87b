"""How soon `planc hunt` meets each bug planted in the Raft store: runs and processor time.

    python tests/benchmarks/hunt.py [--way tactics|chance|guided] [--seconds 600] [--bug NAME]

It hunts from hunted/raft.plan, which names no bug and has no schedule, until something breaks or
the processor time is spent. `--shrink` makes that failure a find, outside of the time. `--bug none`
hunts the healthy store: each failure is a false find. What was measured is kept in a folder, a file
for each hunt, so that a measurement can be stopped, go on, and be shared by several processes.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from guiding import Guide
from tables import put

from planc.cli.output.diagnostics import compile_plans
from planc.hunt.base_scenario import Start
from planc.hunt.executor import Trying, trying_here
from planc.hunt.findings import Finds
from planc.hunt.parameter_variation import ranges
from planc.hunt.scenario_loader import starts_of
from planc.hunt.search import Hunt
from planc.hunt.strategies import scatter
from planc.project.project import Project

HERE = Path(__file__).absolute().parent
HEALTHY = "none"
HARMLESS = {"waits_for_all"}
"""It is slow, and breaks no guarantee."""
WAYS = ("tactics", "chance", "guided")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--way", choices=WAYS, default=WAYS[0])
    parser.add_argument("--seconds", type=float, default=600, help="of processor time a bug")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--bug", nargs="*", help="only these")
    parser.add_argument("--shrink", action="store_true")
    parser.add_argument("--into", type=Path, default=Path("build/hunts"))
    parser.add_argument("--write", action="store_true", help="the table of docs/performance.md")
    options = parser.parse_args()
    options.into.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="planc-bench-") as folder:
        project = generic(Path(folder))
        starts = starts_of(project, ["plans/raft.plan"])
        for bug in sorted(starts[0].bugs - HARMLESS) if options.bug is None else options.bug:
            if not (path := options.into / f"{bug}-{options.way}-{options.seed}.json").exists():
                told = hunted(project, starts, bug, options)
                path.write_text(json.dumps(told, indent=1))
                print(*(value for name, value in told.items() if name != "plans"), flush=True)
    table = list(rows([json.loads(each.read_text()) for each in options.into.glob("*.json")]))
    print("\n".join(table))
    if options.write:
        put("tests/benchmarks/hunt.py", table)


def generic(root: Path) -> Project:
    shutil.copytree(HERE.parents[1] / "plans/consensus/systems", root / "plans/systems")
    shutil.copy(HERE / "hunted/raft.plan", root / "plans")
    shutil.copy(HERE / "hunted/planc.yaml", root)
    project = Project.find(root)
    if compile_plans(project, [], "full") is None:
        raise SystemExit(1)
    return project


def hunted(project: Project, starts: list[Start], bug: str, options: Any) -> dict[str, Any]:
    """Hunt one bug until it is met; without one, count what breaks."""
    shutil.rmtree(project.root / "plans/found", ignore_errors=True)
    varied, planted = (
        list(ranges(project.config.hunt["vary"], starts)),
        None if bug == HEALTHY else bug,
    )
    with trying_here(project) as trying:
        hunt = Hunt(starts, trying, Finds(project, None, ""), options.seed, planted, varied)
        guide = Guide(hunt.drawer.draw)
        if options.way == "guided":
            hunt.drawer.draw = guide.draw
        elif options.way == "chance":
            hunt.drawer.tactic = lambda random, tactics: scatter
        before, failures = spent(trying), []
        while spent(trying) - before < options.seconds and not (failures and planted):
            case, tried = hunt.attempt()
            guide.learn(case, tried.visited.states)
            failures += [(case, tried)] if tried.broken else []
        told = {
            "bug": bug,
            "way": options.way,
            "runs": hunt.score.runs,
            "processor": round(spent(trying) - before, 1),
            "simulated": round(hunt.score.simulated),
            "states": len(guide.states),
            "verdicts": dict(hunt.score.verdicts),
            "broken": [tried.broken[0].text for _, tried in failures],
        }
        finds = [found for each in failures if options.shrink and (found := hunt.follow(*each))]
        left = [len(each.case.strikes) - len(each.case.steps) for each in finds]
        return {
            **told,
            "faults": left,
            "in all": round(spent(trying) - before),
            "plans": [each.text for each in finds],
        }


def spent(trying: Trying) -> float:
    """Return the processor time of this process, of the one that forks, and of its runs."""
    assert trying._warm._fork_server is not None
    ticks = Path(f"/proc/{trying._warm._fork_server._process.pid}/stat").read_text().split()[13:17]
    return time.process_time() + sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")


def rows(hunts: list[dict[str, Any]]) -> Iterator[str]:
    """Yield a table of the bugs: seconds of processor time until it was met, for each seed."""
    yield "| bug | runs | s | faults in the find | by plain chance, s | guided, s |"
    yield "| --- |" + " ---: |" * 5
    for bug in sorted({each["bug"] for each in hunts} - {HEALTHY}):
        ways = [
            [each for each in hunts if (each["bug"], each["way"]) == (bug, way)] for way in WAYS
        ]
        times = [", ".join(f"{'' if each['broken'] else '> '}{each['processor']:.0f}"
                           for each in way) for way in ways]  # fmt: skip
        runs = ", ".join(str(each["runs"]) for each in ways[0])
        faults = ", ".join(str(count) for each in ways[0] for count in each["faults"])
        yield f"| `{bug}` | {runs} | {times[0]} | {faults} | {times[1]} | {times[2]} |"


if __name__ == "__main__":
    main()
