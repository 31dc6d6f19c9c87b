"""The plans of the benchmark of replication bugs. No real server is started."""

import sys
from dataclasses import replace
from pathlib import Path

import pytest
from tests.benchmarks.replication import first_plan
from tests.benchmarks.replication.run import AIMED, CASES

from planc.cli.main import main
from planc.hunt.corpus_progress import Progress
from planc.hunt.incidents.episode_queue import EpisodeQueue
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.trial_generator import TrialGenerator
from planc.hunt.trials.trial_executor import local_executor
from planc.project.project import Project


@pytest.mark.parametrize(
    ("name", "aimed"), [*((each, False) for each in CASES), *((each, True) for each in AIMED)]
)
def test_a_case_passes_planc_check(
    name: str, aimed: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    CASES[name].write_project(tmp_path, aimed=aimed)
    monkeypatch.chdir(tmp_path)

    assert main(["check"]) == 0


@pytest.mark.process
@pytest.mark.parametrize("name", first_plan.CASES)
@pytest.mark.sampled(3)
def test_a_filled_in_first_plan_passes_planc_check(
    name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    first_plan.CASES[name].write_project(tmp_path, Path(sys.executable).with_name("planc"))
    monkeypatch.chdir(tmp_path)

    assert main(["check"]) == 0


@pytest.mark.process
@pytest.mark.parametrize(
    ("name", "incident"),
    [
        ("08-compaction-reapplies", "crashes 100ms into compact"),
        pytest.param(
            "09-index-ahead-of-data", "crashes on all nodes under load", marks=pytest.mark.nightly
        ),
    ],
)
@pytest.mark.parametrize("is_healthy", [False, True])
def test_an_incident_shows_the_damage_of_a_node_that_would_only_follow(
    name: str, incident: str, is_healthy: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    case = replace(first_plan.CASES[name], bug=None) if is_healthy else first_plan.CASES[name]
    case.write_project(tmp_path, Path(sys.executable).with_name("planc"))
    monkeypatch.chdir(tmp_path)
    project, generator = Project.find(), TrialGenerator(None, (), lambda _: None, True)
    bases = load_base_scenarios(project, ["plans/cluster.plan"])
    cells = EpisodeQueue(bases, generator, 1, "sim", Progress()).matrix.cells
    [trial] = (each.trial for each in cells if each.episode.incident.name == incident)

    with local_executor(project) as executor:
        result = executor.run(trial)

    assert result.verdict == ("passed" if is_healthy else "failed"), result.reason
