"""A sample of each real system's scenarios runs through `planc run`, healthy and with a bug.

`planc mutate plans/SUITE --on local` runs a whole suite with all its planted bugs.
"""

import json
from pathlib import Path
from typing import Any

import pytest
from tests.acceptance.auditor import require_no_contradiction

from support import launch
from support.docker import require_engine
from support.rechecks import require_same_on_recheck

pytestmark = pytest.mark.system

ROOT = Path(__file__).parents[3]
DEBIAN = ROOT / "plans/track_record/systems/versions/etcd-3.4.23/etcd"
NIGHTLY = pytest.mark.nightly
HEALTHY = [
    pytest.param("etcd/quota.plan", "writes_are_refused", marks=pytest.mark.smoke),
    pytest.param("etcd/metrics.plan", "metrics_keep_increasing", marks=NIGHTLY),
    pytest.param("track_record/etcd_watch.plan", "etcd_3_5_1_drops_the_delete", marks=NIGHTLY),
    pytest.param(
        "track_record/etcd_watch.plan",
        "etcd_3_4_23_drops_the_delete",
        # Another Debian release has a different version, and cannot install this one.
        marks=pytest.mark.skipif(
            not DEBIAN.exists(), reason="plans/track_record/install 3.4.23 brings it"
        ),
    ),
    pytest.param("track_record/etcd_watch.plan", "control_etcd_3_5_1", marks=NIGHTLY),
    pytest.param("track_record/etcd_single_member.plan", "etcd_3_5_1_loses", marks=NIGHTLY),
    pytest.param("track_record/postgres_commit.plan", "a_crash_loses", marks=NIGHTLY),
    pytest.param("track_record/mariadb_flush.plan", "a_crash_loses", marks=NIGHTLY),
    pytest.param("track_record/redis_cluster.plan", "outlasts", marks=NIGHTLY),
    pytest.param("mariadb/failover.plan", "a_semi_synchronous", marks=NIGHTLY),
    pytest.param("track_record/redis_journal.plan", "since_the_last_sync", marks=NIGHTLY),
    pytest.param("redis/durability.plan", "synced_before", marks=NIGHTLY),
    pytest.param("saq/jobs.plan", "crashed_worker", marks=NIGHTLY),
    ("redis/failover.plan", "without_a_majority"),
    pytest.param("nats/nats.plan", "all_servers", marks=NIGHTLY),
    pytest.param("beanstalkd/jobs.plan", "with_a_full_disk", marks=NIGHTLY),
    pytest.param("mosquitto/retained.plan", "survive_a_reload", marks=NIGHTLY),
    pytest.param("postgres/isolation.plan", "allows_write_skew", marks=NIGHTLY),
    pytest.param("postgres/outbox.plan", "shipped_once", marks=NIGHTLY),
    pytest.param("postgres/standby.plan", "disagree", marks=NIGHTLY),
    pytest.param("mariadb/durability.plan", "survive_a_crash", marks=NIGHTLY),
    ("anomalies/postgres.plan", "repeatable"),
    ("sqlite/sqlite.plan", "anomalies"),
    pytest.param("portal/portal.plan", "sockets_resume", marks=NIGHTLY),
    ("mesh/tasks.plan", "accepted_processed"),
    pytest.param("haproxy/agents.plan", "no_capacity_left", marks=NIGHTLY),
    ("haproxy/health.plan", "fails_its_health_check"),
    pytest.param("serf/broadcast.plan", "an_event_reaches_all", marks=NIGHTLY),
    pytest.param("kademlia/kademlia.plan", "30_of_the_nodes_are_dead", marks=NIGHTLY),
    pytest.param("gateway/tls.plan", "the_certificate_changes", marks=NIGHTLY),
    pytest.param("models/api.plan", "on_its_web_page", marks=NIGHTLY),
    pytest.param("machines/migration.plan", "little_guest_downtime and live", marks=NIGHTLY),
]
PLANTED = [
    pytest.param("beanstalkd/jobs.plan", "jobs_survive", "syncs_once_a_minute", marks=NIGHTLY),
    pytest.param("etcd/quota.plan", "writes_are_refused", "no_quota", marks=NIGHTLY),
    ("gateway/tls.plan", "with_a_valid_certificate", "certificate_optional"),
    ("haproxy/balancing.plan", "with_weights_shares", "ignores_weights"),
    ("models/api.plan", "a_v1_client", "breaks_old_clients"),
    pytest.param("mosquitto/retained.plan", "survive_a_reload", "saves_seldom", marks=NIGHTLY),
    pytest.param("nats/power.plan", "lose_power", "lazy_sync", marks=NIGHTLY),
    pytest.param("postgres/outbox.plan", "shipped_once", "async_commit", marks=NIGHTLY),
    pytest.param("postgres/failover.plan", "a_synchronous_standby", "local_commit", marks=NIGHTLY),
]
ON_SIM = [
    ("storage/volumes.plan", "majority_side", None, "passed"),
    ("peers/peers.plan", "links_that_flap", None, "passed"),
    # This uses the mesh's Python implementation of Redis.
    ("mesh/tasks.plan", "accepted_processed", None, "passed"),
    ("redis/durability.plan", "synced_before", None, "passed"),
    pytest.param("redis/durability.plan", "never_synced", None, "passed", marks=NIGHTLY),
    pytest.param("redis/durability.plan", "exits_on_a_full", None, "passed", marks=NIGHTLY),
    pytest.param("saq/jobs.plan", "crashed_worker", None, "passed", marks=NIGHTLY),
    pytest.param("saq/jobs.plan", "crashed_worker", "rare_sweeps", "failed", marks=NIGHTLY),
    pytest.param("saq/jobs.plan", "power_cut", "fsync_every_second", "failed", marks=NIGHTLY),
    ("pbft/liars.plan", "two_equivocating_replicas", None, "passed"),
    ("pbft/views.plan", "old_primary", "drops_prepared_requests", "failed"),
]
IN_CONTAINERS = [
    ("haproxy/balancing.plan", "round_robin"),
    pytest.param("portal/portal.plan", "event_streams", marks=NIGHTLY),
    pytest.param("redis/durability.plan", "full_disk_refuses", marks=NIGHTLY),
]


@pytest.mark.parametrize(("plan", "scenario"), HEALTHY)
@pytest.mark.sampled(2)
def test_a_healthy_real_system_passes(plan: str, scenario: str, tmp_path: Path) -> None:
    summary = run(plan, scenario, tmp_path)
    assert summary["verdict"] == "passed", summary["because"]


@pytest.mark.parametrize(("plan", "scenario", "bug", "verdict"), ON_SIM)
@pytest.mark.deterministic
@pytest.mark.sampled(3)
def test_a_simulated_system_gets_its_verdict(
    plan: str, scenario: str, bug: str | None, verdict: str, tmp_path: Path
) -> None:
    planted = ["--plant", bug] if bug else []
    summary = run(plan, scenario, tmp_path, *planted, on="sim")
    assert summary["verdict"] == verdict, summary["because"]


@pytest.mark.parametrize(("plan", "scenario"), IN_CONTAINERS)
def test_a_healthy_system_passes_in_containers(plan: str, scenario: str, tmp_path: Path) -> None:
    require_engine()
    summary = run(plan, scenario, tmp_path, on="docker")
    assert summary["verdict"] == "passed", summary["because"]


@pytest.mark.parametrize(("plan", "scenario", "bug"), PLANTED)
@pytest.mark.sampled(1)
def test_a_planted_bug_is_found(plan: str, scenario: str, bug: str, tmp_path: Path) -> None:
    summary = run(plan, scenario, tmp_path, "--plant", bug)
    assert summary["verdict"] == "failed", summary["because"]


def run(plan: str, scenario: str, reports: Path, *more: str, on: str = "local") -> dict[str, Any]:
    """Run one scenario and return its summary. Skip the test if the system is not installed."""
    command = ["run", f"plans/{plan}", "--on", on, *more]
    command += ["-k", scenario, "--no-coverage", "--reports", str(reports)]
    done = launch.planc(*command, cwd=ROOT, timeout=300)
    found = [json.loads(path.read_text()) for path in reports.glob("**/scenarios/*/summary.json")]
    assert len(found) == 1, done.stdout + done.stderr
    if found[0]["skip"]:
        pytest.skip(found[0]["because"])
    require_no_contradiction(reports)
    require_same_on_recheck(reports)
    summary: dict[str, Any] = found[0]
    return summary
