"""The stalls of own replicas in the opening, against locks, leaders and jobs with leases."""

import shutil
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from planc.hunt.incidents.opening import episodes
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_executor import local_executor
from planc.project.project import Project
from planc.vocabulary.incident_definition import Victim

pytestmark = pytest.mark.process
PLAN = """plan "Leases"
service store {{
  python "leases:store"
  ports  http 7000
  param  lease = {lease}
  plant  no_fencing "takes a write from the former holder of a lease"
}}
service front {{
  python "leases:{front}"
  ports  http 7000
}}
cluster stores {{ nodes 1 of store as db }}
cluster fronts {{
  nodes {replicas} of front as api
  depends on stores
}}
{workers}client site over http on port http {{
  add(value item) GET "/add/{{item}}"
  items()         GET "/items" returns json
  timeout 2s
}}
workload users on fronts {{
  client  site
  clients 8
  rate    5/s
  mix     add 100%
}}
scenario "items are kept" {{
  wait until ready({last}) within 5s
  run users for 2s
  expect every acknowledged site.add appears exactly once in call site.items() on fronts within 1s
}}
"""
WORKERS = """service worker { python "leases:worker" }
cluster workers {
  nodes 2 of worker as w
  depends on stores
}
"""


def replica_episodes(front: str, lease: str, folder: Path) -> Iterator[Trial]:
    has_workers = front == "producer"
    workers, last, replicas = (WORKERS, "workers", 1) if has_workers else ("", "fronts", 2)
    plan = PLAN.format(front=front, lease=lease, replicas=replicas, workers=workers, last=last)
    (folder / "plans").mkdir()
    (folder / "planc.yaml").touch()
    (folder / "plans/p.plan").write_text(plan)
    shutil.copy(Path(__file__).with_name("leases.py"), folder / "plans")
    [base] = load_base_scenarios(Project.find(), ["plans/p.plan"], "sim")
    for trial in episodes(base, (), "sim"):
        assert trial.episode is not None
        if trial.episode.incident.victim is Victim.REPLICA and not trial.episode.is_late:
            yield replace(trial, invariants=base.invariants)


@pytest.mark.parametrize(
    ("front", "lease"), [("locker", "1s"), ("leader", "5s"), ("producer", "10s")]
)
@pytest.mark.sampled(1)
def test_a_stall_outlasts_a_lease_that_the_replica_holds(
    front: str, lease: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    trials = list(replica_episodes(front, lease, tmp_path))

    with local_executor(Project.find()) as executor:
        buggy = (replace(each, planted_bug="no_fencing") for each in trials)
        failed = next(each for each in buggy if executor.run(each).violations)

        assert executor.run(replace(failed, planted_bug=None)).verdict == "passed"
