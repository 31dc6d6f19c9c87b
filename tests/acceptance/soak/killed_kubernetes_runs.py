"""Measurement of how long faults outlive a run on Kubernetes that is killed with SIGKILL.

    python -m tests.acceptance.soak.killed_kubernetes_runs [--runs 20] [--seed 1]

Each run adopts five pods and injects seven faults, one per second, that would last two minutes. At
a random moment it kills the command, the runner pod, or both. An independent check then repeats
until it finds no fault. The status is 1 if that takes more than 30 seconds in any run.
"""

import argparse
import contextlib
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from random import Random

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from planc_runtime.kubernetes_api.settings import COMPONENT_LABEL, LEASE_NAME, OPT_IN_LABEL
from support.kubernetes import CONTEXT, KubernetesCluster, require_cluster
from support.kubernetes_fault_check import Pod, find_faults, pids_in_cgroup, ruleset
from support.kubernetes_probes import probe_pod
from support.kubernetes_runs import PLANC, load_runner_image

LIMIT, PATIENCE = 30.0, 90.0
KILL_WINDOW = 8.0
"""The kill comes within this many seconds after the first fault."""
VICTIMS = ("command", "runner pod", "both")
PLAN = """\
plan "Faults that outlast their run"

service probe {
  ports tcp 7101
}

cluster probes {
  nodes    5 of probe
  selector "app=probe"
}

scenario "many faults" {
  partition n1 | n2
  wait 1s
  pause n4
  wait 1s
  crash n5
  wait 1s
  slow links between n1 and n3 by 500ms
  wait 1s
  drop 50% on links between n2 and n3
  wait 1s
  flap links between n1 and n4 every 200ms
  wait 1s
  isolate n3
  wait 120s
  expect true
}
"""


class Experiment:
    def __init__(self, cluster: KubernetesCluster, namespace: str, project: Path) -> None:
        self._cluster = cluster
        self._namespace = namespace
        self._project = project
        self._image = load_runner_image(cluster, project.parent)
        project.mkdir()
        (project / "faults.plan").write_text(PLAN)

    def run(self, victim: str, moment: float) -> tuple[float, int, list[str]]:
        """Return the seconds until no fault is found, the pods with rules, and what remains."""
        pods = self._healthy_pods()
        target = ("--context", CONTEXT, "--namespace", self._namespace, "--image", self._image)
        argv = self._cluster.command(*PLANC, "run", "faults.plan", "--on=kubernetes", *target)
        with tempfile.TemporaryFile("w+") as log:
            command = subprocess.Popen(argv, cwd=self._project, stdout=log, stderr=log)
            try:
                while command.poll() is None and "elements" not in ruleset(pods[0]):
                    time.sleep(0.2)
                kill_at = time.monotonic() + moment
                runner = self._runner_pid() if command.poll() is None else 0
                time.sleep(max(0.0, kill_at - time.monotonic()))
                had_rules = sum("elements" in ruleset(pod) for pod in pods)
                if not runner or had_rules < 2:
                    command.wait(PATIENCE)
                    log.seek(0)
                    raise RuntimeError(f"the faults were not active:\n{log.read()}")
                killed = time.monotonic()
                if victim != "runner pod":
                    command.kill()
                if victim != "command":
                    os.kill(runner, signal.SIGKILL)
                while (faults := find_faults(pods)) and time.monotonic() < killed + PATIENCE:
                    if (elapsed := time.monotonic() - killed) > LIMIT:
                        load = os.getloadavg()[0]
                        print(f"  after {elapsed:.0f} s, at load {load:.0f}: {'; '.join(faults)}")
                    time.sleep(0.2)
                seconds = time.monotonic() - killed
                with contextlib.suppress(subprocess.TimeoutExpired):
                    command.wait(PATIENCE)
            finally:
                command.kill()
                command.wait()
        self._reset()
        return seconds, had_rules, faults

    def _kubectl(self, *arguments: str) -> str:
        return self._cluster.kubectl("--namespace", self._namespace, *arguments)

    def _pods(self, selector: str) -> list[dict]:
        return self._cluster.get("pods", "--namespace", self._namespace, "-l", selector)["items"]

    def _healthy_pods(self) -> list[Pod]:
        pods = [probe_pod(f"probe-{n}", nodeName=f"node{n % 2 + 1}") for n in range(1, 6)]
        self._cluster.apply(self._namespace, *pods)
        self._kubectl("wait", "pods", "-l", "app=probe", "--for=condition=Ready", "--timeout=120s")
        return [Pod.of(body) for body in self._pods("app=probe")]

    def _runner_pid(self) -> int:
        """Return process 1 of the runner's container, whose death kills all others."""
        [runner] = self._pods(f"{COMPONENT_LABEL}=runner")
        container = runner["status"]["containerStatuses"][0]["containerID"]
        return pids_in_cgroup(container.rpartition("/")[2])[0]

    def _reset(self) -> None:
        """Free the namespace without waiting for the Lease to expire, and renew the crashed pod.

        kubelet's back-off would otherwise double with each run, which no run can undo.
        """
        self._kubectl("delete", "lease", LEASE_NAME, "--ignore-not-found", "--cascade=foreground")
        self._kubectl("delete", "pod", "probe-5")
        self._kubectl("delete", "pods", "-l", f"{COMPONENT_LABEL}=runner")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=20)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    try:
        cluster, random, times = require_cluster(), Random(options.seed), []
    except pytest.skip.Exception as reason:
        print(f"skipped: {reason}")
        return 0
    with (
        tempfile.TemporaryDirectory() as folder,
        cluster.namespace({OPT_IN_LABEL: "true"}) as namespace,
        cluster.entered(),
    ):
        experiment = Experiment(cluster, namespace, Path(folder, "project"))
        for number in range(options.runs):
            victim, moment = VICTIMS[number % len(VICTIMS)], random.uniform(0, KILL_WINDOW)
            seconds, had_rules, faults = experiment.run(victim, moment)
            times.append(seconds)
            found = "; ".join(faults) or "no fault"
            print(
                f"run {number + 1}: {victim} killed {moment:.1f} s after the first fault, with "
                f"rules in {had_rules} pods; {found} after {seconds:.1f} s",
                flush=True,
            )
    in_time = sum(seconds <= LIMIT for seconds in times)
    print(
        f"{in_time} of {len(times)} runs were free of faults within {LIMIT:g} s; "
        f"median {statistics.median(times):.1f} s, maximum {max(times):.1f} s"
    )
    return int(in_time < len(times))


if __name__ == "__main__":
    sys.exit(main())
