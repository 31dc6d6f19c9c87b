"""A Kafka broker that syncs each record starts after a power cut, and has all of them."""

from pathlib import Path

import pytest

from planc_host.program_lookup import on_path
from support import launch

pytestmark = [pytest.mark.system, pytest.mark.nightly]

PLAN = """plan "Kafka with fsync"
use "planc/kafka"
extend kafka_nodes {
  replicas 1
  param fsync = true
}
scenario "records survive a power cut" {
  timeout 6min
  run kafka_load for 4s {
    at 3s  lose unsynced writes of n1
  }
  wait until ready(n1) within 3min
  run kafka_load for 3s
  expect no acknowledged write is lost
  expect history is exactly-once
  expect history is ordered-per-sender
}
"""


@pytest.mark.skipif(on_path("kafka-run-class.sh") is None, reason="Kafka is not installed")
def test_records_survive_a_power_cut(tmp_path: Path) -> None:
    (tmp_path / "planc.yaml").write_text("backend: local\n")
    (tmp_path / "power.plan").write_text(PLAN)
    done = launch.planc("run", "power.plan", cwd=tmp_path, timeout=900)
    assert done.returncode == 0, done.stdout + done.stderr
