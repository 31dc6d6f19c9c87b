"""Benchmark of the start-up of Compose stacks, compared with `docker compose up --wait`.

    sudo python tests/benchmarks/compose_startup.py [--rounds 5] [--stack NAME]

It starts a private engine with a bridge, unless the one that PLANC_ENGINE names is running.
Docker Compose is `docker-compose` on the PATH, or the program that PLANC_DOCKER_COMPOSE names. The
sides alternate, and medians are compared.
"""

import argparse
import contextlib
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).parents[2]
SUITE = ROOT / "plans/compose"
COMPOSE = os.environ.get("PLANC_DOCKER_COMPOSE", "docker-compose")
CACHE = "  cache{0}:\n    image: planc.invalid/redis\n    pull_policy: never\n"
PROBE = "    healthcheck: {test: [CMD, redis-cli, ping], interval: 1s}\n"
PLAN = 'plan "Start-up"\nuse "compose.yaml"\nscenario "it is up" {{ expect ready({0}) }}\n'


class Stack(NamedTuple):
    label: str
    text: str | None
    """The Compose file, or None for that of the suite."""
    service: str


STACKS = {
    "orders": Stack("`plans/compose`: seven containers in four stages", None, "gateway"),
    "probed": Stack(
        "three Redis servers with health checks",
        "services:\n" + "".join(CACHE.format(n) + PROBE for n in range(3)),
        "cache0",
    ),
    "bare": Stack(
        "three Redis servers without health checks",
        "services:\n" + "".join(CACHE.format(n) for n in range(3)),
        "cache0",
    ),
}
HEADER = (
    "| stack | `up --wait` | `planc run` | ratio | one scenario | ratio |\n"
    "| --- | ---: | ---: | ---: | ---: | ---: |\n"
)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--stack", action="append", choices=STACKS)
    options = parser.parse_args()
    if shutil.which(COMPOSE) is None:
        sys.exit(f"there is no {COMPOSE}; set PLANC_DOCKER_COMPOSE to its path")
    with _engine():
        _run(ROOT, sys.executable, str(SUITE / "base_images.py"))
        rows = [_row(STACKS[name], options.rounds) for name in options.stack or STACKS]
    table = HEADER + "".join(rows)
    print(f"{table}load average: {os.getloadavg()[0]:.1f}")


@contextlib.contextmanager
def _engine() -> Iterator[None]:
    script = str(ROOT / "tests/support/docker_engine")
    os.environ.setdefault("PLANC_ENGINE", "/tmp/planc-engine-benchmark")
    # Compose needs the plug-in buildx for BuildKit. Builds are not measured.
    os.environ |= {"PLANC_ENGINE_BRIDGE": "1", "DOCKER_BUILDKIT": "0"}
    was_running = subprocess.run([script, "status"], capture_output=True).returncode == 0
    os.environ["DOCKER_HOST"] = _run(ROOT, script, "start").strip().partition("=")[2]
    try:
        yield
    finally:
        if not was_running:
            _run(ROOT, script, "stop")


def _row(stack: Stack, rounds: int) -> str:
    with tempfile.TemporaryDirectory(prefix="planc-startup-") as name:
        folder = Path(name)
        if stack.text is None:
            shutil.copytree(SUITE / "systems", folder / "systems")
        (folder / "compose.yaml").write_text(stack.text or (SUITE / "compose.yaml").read_text())
        (folder / "planc.yaml").write_text("backend: docker\npytest: isolated\n")
        (folder / "plans").mkdir()
        (folder / "plans/up.plan").write_text(PLAN.format(stack.service))
        # The first round builds the images on both sides, and is not counted.
        times = [(_compose(folder), *_planc(folder)) for _ in range(rounds + 1)][1:]
    print(
        stack.label, *(" ".join(f"{t:.2f}" for t in each) for each in times), sep="\n  ", flush=True
    )
    up, command, scenario = map(statistics.median, zip(*times, strict=True))
    cells = (up, command, command / up, scenario, scenario / up)
    return f"| {stack.label} | " + " | ".join(f"{cell:.2f}" for cell in cells) + " |\n"


def _compose(folder: Path) -> float:
    command = (COMPOSE, "--project-name", f"planc-startup-{os.getpid()}")
    began = time.monotonic()
    try:
        _run(folder, *command, "up", "--wait")
        return time.monotonic() - began
    finally:
        _run(folder, *command, "down", "--volumes", "--timeout", "0")


def _planc(folder: Path) -> tuple[float, float]:
    """Return the seconds to the scenario's first step, from the command's start and its own."""
    shutil.rmtree(folder / "reports", ignore_errors=True)
    scenario = folder / "reports/up/scenarios/test_it_is_up"
    events = scenario / "events.jsonl"
    command = [sys.executable, "-m", "planc", "run"]
    began, scenario_began = time.monotonic(), None
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True) as process:
        while process.poll() is None and not (events.exists() and '"drive"' in events.read_text()):
            if scenario_began is None and scenario.exists():
                scenario_began = time.monotonic()
            time.sleep(0.02)
        up = time.monotonic()
        output = process.communicate()[0]
    if process.returncode or scenario_began is None:
        sys.exit(f"planc run failed:\n{output}")
    return up - began, up - scenario_began


def _run(folder: Path, *command: str) -> str:
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    if done.returncode:
        sys.exit(f"{' '.join(command)} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


if __name__ == "__main__":
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # Users have bytecode caches.
    main()
