"""The edit loop on the demo and on 500 plans, beside pytest on one empty test without plug-ins.

    python tests/benchmarks/edit_loop.py [--python CLEAN/bin/python] [--rounds 5] [--without mutate]

Of the installed pytest plug-ins, planc loads only those that come with it, so that installations
can be compared. Each round runs every command once, and the table has the medians.
"""

import argparse
import os
import re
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
ENVIRONMENT = {
    name: value for name, value in os.environ.items() if not name.startswith(("PYTHON", "PYTEST"))
}
BARE = ENVIRONMENT | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
OTHER_PLUGINS = """
from importlib.metadata import entry_points
for each in entry_points(group="pytest11"):
    if each.dist.name not in ("planc", "pytest-xdist", "anyio"):
        print("-p", "no:" + each.name, end=" ")
"""
PLANS = 500
BY_PATH, BY_KEYWORD = f"{PLANS} plans, run by path", f"{PLANS} plans, run -k"


def timed(folder: Path, *command: str, env: dict[str, str] = ENVIRONMENT) -> tuple[float, float]:
    """Return the wall-clock and CPU seconds of a command and its children."""
    began, cpu = time.perf_counter(), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    subprocess.run(command, cwd=folder, env=env, stdout=subprocess.DEVNULL, check=True)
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


def multiply(project: Path, folders: int) -> None:
    """Replace the demo's plan with numbered copies, which also have the short scenario."""
    first = project / "plans/first.plan"
    text = first.read_text().replace('"systems/', '"../systems/')
    text += SHORT[SHORT.index("scenario") :] % 1
    first.unlink()
    for number in range(PLANS):
        path = project / f"plans/team{number % folders}/p{number:03}.plan"
        path.parent.mkdir(exist_ok=True)
        path.write_text(re.sub(r'scenario "[^"]+', rf"\g<0> {number:03}", text))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--python", default=sys.executable, type=os.path.abspath)
    parser.add_argument("--rounds", default=5, type=int)
    parser.add_argument(
        "--without", nargs="+", default=(), choices=("run", "mutate", "watch", "many")
    )
    parser.add_argument("--folders", default=25, type=int, help="the folders of the many plans")
    options = parser.parse_args()
    planc = (options.python, "-m", "planc")
    pytest = (options.python, "-m", "pytest", "-q")
    others = subprocess.check_output((options.python, "-c", OTHER_PLUGINS), text=True)
    ENVIRONMENT["PYTEST_ADDOPTS"] = others
    on_many = {
        f"{PLANS} plans, collection": (*pytest, "--collect-only"),
        BY_PATH: (*planc, "run", "plans/team0/p000.plan::test_it_runs_000"),
        BY_KEYWORD: (*planc, "run", "-k", "it_runs_000"),
    }
    with tempfile.TemporaryDirectory() as name:
        demo, empty, many = Path(name, "demo"), Path(name, "empty"), Path(name, "many")
        empty.mkdir()
        (empty / "test_empty.py").write_text("def test_empty(): pass\n")
        timed(empty, *planc, "init", str(demo))
        # These fill the caches.
        timed(empty, *pytest, env=BARE)
        timed(demo, *planc, "run")
        if "many" in options.without:
            on_many.clear()
        else:
            timed(empty, *planc, "init", str(many))
            multiply(many, options.folders)
            timed(many, *planc, "compile")
            timed(many, options.python, "-m", "compileall", "generated")
            timed(many, *pytest, "--collect-only", "generated/team0/test_p000.py")
            timed(many, *on_many[BY_PATH])
        times = defaultdict(list)
        for number in range(options.rounds):
            times[REFERENCE].append(timed(empty, *pytest, env=BARE))
            for command in (["run"], ["mutate", "--controls"]):
                if command[0] not in options.without:
                    times[" ".join(command)].append(timed(demo, *planc, *command))
            with (demo / "plans/first.plan").open("a") as plan:
                plan.write(f"# edit {number}\n")
            times["check, changed plan"].append(timed(demo, *planc, "check"))
            timed(demo, *planc, "compile")
            for label, arguments in on_many.items():
                times[label].append(timed(many, *arguments))
        delays = [] if "watch" in options.without else watched(demo, options.python, options.rounds)
    medians = {name: [*map(median, zip(*each, strict=True))] for name, each in times.items()}
    print(f"{'':24}  wall s   ratio   CPU s   ratio   (load {os.getloadavg()[0]:.1f})")
    for name, values in medians.items():
        pairs = zip(values, medians[REFERENCE], strict=True)
        print(f"{name:24}" + "".join(f"{own:8.2f}{own / base:8.1f}" for own, base in pairs))
    if on_many:
        pairs = zip(medians[BY_KEYWORD], medians[BY_PATH], strict=True)
        print(f"{'-k relative to by path':24}" + "".join(f"{k / path:16.2f}" for k, path in pairs))
    if delays:
        print(f"{'--watch, save to verdict':24}{median(delays):8.2f}")


if __name__ == "__main__":
    main()
