"""Runs of planc against the test cluster of tests/runtime/kubernetes/cluster."""

import hashlib
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.results.summary import ScenarioSummary
from support.kubernetes import CONTEXT, KubernetesCluster

ROOT = Path(__file__).parents[2]
PLANC = (sys.executable, "-m", "planc")


def load_runner_image(cluster: KubernetesCluster, folder: Path) -> str:
    """Return the name of a new runner image. Each checkout has its own."""
    name = f"planc.invalid/planc:{hashlib.sha256(bytes(ROOT)).hexdigest()[:8]}"
    options = ("--image", name, "--minimal", "--output", folder / "runner.tar")
    subprocess.run(cluster.command(*PLANC, "kubernetes", "image", *options), check=True)
    cluster.load(folder / "runner.tar")
    return name


@dataclass(frozen=True, slots=True)
class CommandOutcome:
    status: int
    output: str
    reports: Path

    @property
    def scenarios(self) -> dict[str, tuple[ScenarioSummary, Path]]:
        """The summary and the folder of each scenario, by its title."""
        folders = [path.parent for path in self.reports.rglob("scenarios/*/events.jsonl")]
        summaries = [(ScenarioSummary.read(each), each) for each in folders]
        return {summary.title: (summary, folder) for summary, folder in summaries}

    @property
    def verdicts(self) -> dict[str, str]:
        return {title: summary.verdict.value for title, (summary, _) in self.scenarios.items()}


def run_planc(
    cluster: KubernetesCluster, image: str, namespace: str, project: Path, *arguments: str
) -> CommandOutcome:
    """Run a verb of planc in a project, on the test cluster."""
    target = ("--on=kubernetes", "--context", CONTEXT, "--namespace", namespace, "--image", image)
    ended = subprocess.run(
        cluster.command(*PLANC, *arguments, *target),
        cwd=project,
        capture_output=True,
        text=True,
        timeout=1500,
        check=False,
    )
    return CommandOutcome(ended.returncode, ended.stdout + ended.stderr, project / "reports")
