"""A table with a value for each option of `planc run`, and the aspect of the run that it
changes.
"""

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

PLAN = """plan "Options"
service app {
  python "witness:main"
  ports  http 8000
  plant  bug "a bug" { env WORD = "planted" }
}
client kv over http on port http {
  read(k)     GET "/kv/{k}" returns json.value
  write(k, v) PUT "/kv/{k}" json { value: v }
}
cluster store { nodes 1 of app }
workload load on store {
  client kv
  rate   10/s
}
scenario "alpha fails" { expect 1 + 1 == 3 }
scenario "beta loads" {
  tags     quick
  severity critical
  catches  bug
  run load for 1s
  expect n1.running
}
scenario "gamma lacks a module" {
  cluster other { nodes 1 of lacking as x }
  expect x.running
}
service lacking {
  python "witness:main"
  needs  module no_such_module from wheel "none"
}
"""
SETTINGS = "profiles: {twice: {repeat: 2}}\n"


@dataclass(frozen=True)
class Observed:
    status: int
    output: str
    scenarios: list[dict[str, Any]]
    """The summaries, in the order in which the scenarios ran."""
    requests: list[str]
    """The method and path of each request of the load that a service logged."""
    logs: str
    files: set[str]


def observe(project: Path, status: int, output: str) -> Observed:
    summaries = sorted(
        project.glob("reports/**/scenarios/*/summary.json"),
        key=lambda file: file.stat().st_mtime_ns,
    )
    logs = "".join(file.read_text() for file in sorted(project.glob("reports/**/logs/*.log")))
    return Observed(
        status,
        output,
        [json.loads(file.read_text()) for file in summaries],
        [line.partition(" HTTP")[0] for line in logs.splitlines() if " /kv/" in line],
        logs,
        {file.relative_to(project).as_posix() for file in project.glob("reports/**/*")},
    )


def titles(run: Observed) -> list[str]:
    return [scenario["title"] for scenario in run.scenarios]


OPTIONS: dict[str, tuple[str, str, Callable[[Observed], object]]] = {
    # For each option: the arguments of both runs, its value, and the aspect that must differ.
    "--on": ("-k gamma", "local", lambda run: run.scenarios[0]["backend"]),
    "--profile": ("-k beta", "twice", titles),
    "--seed": ("-k beta", "5", lambda run: run.requests),
    "--simulator": ("-k beta", "1", lambda run: run.scenarios[0]["seed_search"]),
    "-k": ("", "beta", titles),
    "-m": ("", "quick", titles),
    "--phases": ("", "quick", titles),
    "--severity": ("", "critical", titles),
    "-x": ("", "", titles),
    "--repeat": ("-k beta", "2", lambda run: len(run.requests)),
    "--stretch": ("-k beta", "2", lambda run: len(run.requests)),
    "--reports": ("-k gamma", "reports/other", lambda run: "reports/other/run.json" in run.files),
    "--plant": ("-k beta", "bug", lambda run: "env planted" in run.logs),
    "--control": ("-k beta", "error-responses", lambda run: run.scenarios[0]["workloads"]),
}
ELSEWHERE = {
    # These need a repository, a scheduler, a terminal or several runs, and have tests of their own.
    "--allow-host": "runtime/external/test_hooks.py",
    "--allow-remote-engine": "runtime/container_engine/test_address.py",
    "--calls": "commands/hunt/test_overlaps.py",
    "--changed-since": "commands/cli/test_run_selection.py",
    "--check-determinism": "commands/cli/test_determinism.py",
    "--coverage": "commands/cli/test_run_selection.py",
    "--dask": "commands/hunt/test_dask_executor.py",
    "--hold": "execution/live/test_held_clusters.py",
    "--lf": "commands/cli/test_rerun_and_json.py",
    "--new-baseline": "execution/gates/test_trend.py",
    "--output-format": "commands/cli/test_main.py",
    "--pdb": "commands/cli/test_debugger.py",
    "--merge": "commands/cli/test_shards.py",
    "--shard": "commands/cli/test_shards.py",
    "--shrink": "commands/hunt/test_shrink_run.py",
    "--watch": "commands/cli/test_watch.py",
    "-v": "commands/cli/output/test_transcripts.py",
    "-n": "runtime/pytest_plugin/test_exclusive_lock.py",
    "--context": "runtime/kubernetes_api/test_command_line.py",
    "--namespace": "runtime/kubernetes_api/test_command_line.py",
    "--image": "runtime/kubernetes_api/test_command_line.py",
    "--image-pull-secret": "runtime/kubernetes_api/test_command_line.py",
    "--adopt": "runtime/kubernetes_api/test_command_line.py",
    "--allow-drain": "runtime/kubernetes_api/test_command_line.py",
    "--allow-host-access": "runtime/kubernetes_api/test_command_line.py",
    "--env": "runtime/kubernetes_api/test_command_line.py",
    "--runner-pod": "runtime/kubernetes_api/test_command_line.py",
    "--dry-run": "runtime/kubernetes_api/test_command_line.py",
}
