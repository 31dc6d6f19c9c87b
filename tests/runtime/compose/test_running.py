"""Tests that run a small stack through the command line."""

import subprocess
import sys
import time
from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc
from tests.support.base_image import import_image
from tests.support.compose_oracle import write_files
from tests.support.docker import require_engine

from planc.exit_status import CLEAN, FINDINGS, INCONCLUSIVE
from support.running_scenarios import running_files

SECRETS = ("env-file-canary", "dot-env-canary", "secret-file-canary")
FILES = {
    "planc.yaml": "backend: sim\n",
    "compose.yaml": """
x-base: &base {image: planc-test-compose, stop_grace_period: 1s}
services:
  the-cache:
    <<: *base
    command: redis-server --protected-mode no --port 7000
    healthcheck: {test: [CMD, redis-cli, -p, "7000", ping]}
  seed:
    <<: *base
    env_file: seed.env
    environment: [TOKEN, "NAME=$NOT_SET"]
    secrets: [key]
    depends_on: {the-cache: {condition: service_healthy}}
    command:
      - sh
      - -c
      - V="$$A $$TOKEN $$(cat /run/secrets/key) $$BUG"; echo $$V;
        redis-cli -h the-cache -p 7000 set k "$$V"
  idle:
    <<: *base
    command: sleep 600
    depends_on: {seed: {condition: service_completed_successfully}}
secrets: {key: {file: key.txt}}
""",
    "seed.env": f"A={SECRETS[0]}\n",
    ".env": f"TOKEN={SECRETS[1]}\n",
    "key.txt": f"{SECRETS[2]}\n",
    "plans/other.plan": 'plan "Other"\nscenario "time passes" { wait 1ms }\n',
    "plans/stack.plan": """plan "Stack"
use "compose.yaml"
extend seed { plant wrong "seeds a wrong value" { env BUG = "planted" } }
client kv over redis on port 7000 { read(k) command ["GET", k] returns reply }
scenario "the job seeds the cache" {
  catches wrong
  let value = call kv.read("k") on the_cache
  expect value matches "^env-\\\\S+ dot-\\\\S+ secret-\\\\S+ "
  expect not (value contains "planted")
}
""",
}


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_files(tmp_path, FILES)
    monkeypatch.chdir(tmp_path)


@pytest.mark.system
def test_a_stack_runs_on_docker_and_its_secrets_reach_no_report(planc: Planc) -> None:
    require_engine()
    import_image("planc-test-compose", programs=["redis-server", "redis-cli"])

    done = planc("run", "plans/stack.plan", "--plant", "wrong")

    assert done.status == FINDINGS, done.out + done.err
    assert "on docker" in done.out
    assert "stack.plan:9" in done.out
    assert "stack.plan:8" not in done.out
    assert "empty: NOT_SET" in " ".join(done.out.split())
    (log,) = Path("reports").rglob("logs/seed.log")
    assert " ".join("*" * len(each) for each in SECRETS) + " planted" in log.read_text()
    assert "canary" not in done.out + done.err
    for folder in ("reports", "generated", ".planc"):
        for file in (each for each in Path(folder).rglob("*") if each.is_file()):
            assert b"-canary" not in file.read_bytes(), file


@pytest.mark.system
def test_a_service_shares_the_network_of_another(planc: Planc, tmp_path: Path) -> None:
    require_engine()
    import_image("planc-test-shared", programs=["redis-server", "redis-cli", "timeout"])
    compose = """
x-base: &base {image: planc-test-shared, stop_grace_period: 1s}
services:
  guest:
    <<: *base
    network_mode: service:owner
    command: redis-server --protected-mode no --port 7000
    healthcheck: {test: [CMD, redis-cli, -p, "7000", ping]}
  owner: {<<: *base, command: redis-server --protected-mode no, expose: [6379]}
  other: {<<: *base, command: sleep 600}
"""
    plan = """plan "Shared"
use "compose.yaml"
scenario "one address" {
  exec "redis-cli -h 127.0.0.1 ping" on guest
  exec "redis-cli -h owner -p 7000 ping" on other
  restart owner
  exec "redis-cli -h 127.0.0.1 -p 7000 ping" on owner
  crash guest
  exec "redis-cli -h owner ping" on other
  partition guest | other
  exec "sh -c '! timeout 1 redis-cli -h owner ping'" on other
  heal
  expect ready(owner)
}
"""
    write_files(tmp_path, {"compose.yaml": compose, "plans/stack.plan": plan})
    done = planc("run", "plans/stack.plan")
    assert done.status == CLEAN, done.out + done.err


@pytest.mark.process
@pytest.mark.nightly
def test_a_stack_that_cannot_run_is_not_a_pass(
    planc: Planc, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/no-engine")
    done = planc("run")
    assert done.status == INCONCLUSIVE, done.out + done.err
    assert "1 inconclusive (1 could not run), 1 passed" in done.out
    assert "no container engine" in done.out


@pytest.mark.process
@pytest.mark.nightly
def test_a_chosen_backend_that_cannot_run_a_stack_is_not_replaced(planc: Planc) -> None:
    done = planc("run", "--on", "sim")
    assert done.status == INCONCLUSIVE, done.out + done.err
    assert "cannot run a Compose stack" in done.out


@pytest.mark.system
@pytest.mark.nightly
def test_a_late_server_a_silent_worker_and_a_stuck_check_become_ready(
    planc: Planc, tmp_path: Path
) -> None:
    require_engine()
    import_image("planc-test-compose", programs=["redis-server", "redis-cli"])
    compose = """
services:
  late:
    image: planc-test-compose
    command: sh -c "sleep 5; exec redis-server --protected-mode no"
    expose: [6379]
  silent: {image: planc-test-compose, command: sleep 6001, expose: [6001], depends_on: [late]}
  stuck:
    image: planc-test-compose
    command: sleep 600
    healthcheck: {test: "test -e /tmp/ran || { touch /tmp/ran; sleep 600; }", timeout: 1s}
"""
    plan = """plan "Late"
use "compose.yaml"
extend late { replicas 2 }
client kv over redis { ping() command ["PING"] returns reply }
scenario "all are ready" {
  let answer = call kv.ping() on late2
  expect answer == "PONG"
  expect ready(silent)
}
"""
    write_files(tmp_path, {"compose.yaml": compose, "plans/stack.plan": plan})
    done = planc("run", "plans/stack.plan")
    assert done.status == CLEAN, done.out + done.err


@pytest.mark.system
@pytest.mark.nightly
def test_a_node_is_not_ready_before_its_real_server_listens(planc: Planc, tmp_path: Path) -> None:
    """The official database images initialize their data with a server that opens no port."""
    require_engine()
    import_image("planc-test-compose", programs=["redis-server", "redis-cli"])
    compose = """
services:
  db:
    image: planc-test-compose
    command: sh -c "sleep 8; exec redis-server --protected-mode no"
    healthcheck: {test: ": pg_isready -U shop"}
  seed:
    image: planc-test-compose
    command: redis-cli -h db ping
    depends_on: {db: {condition: service_healthy}}
  once:
    image: planc-test-compose
    command: sh -c "test -e /tmp/ran && exec sleep 600; touch /tmp/ran; exec redis-server"
    depends_on: {seed: {condition: service_completed_successfully}}
"""
    plan = """plan "Ports"
use "compose.yaml"
scenario "a server hangs in its second start" {
  wait 5s
  expect ready(once)
  restart once for 1s
  wait 1s
  expect not ready(once)
}
"""
    write_files(tmp_path, {"compose.yaml": compose, "plans/stack.plan": plan})
    done = planc("run", "plans/stack.plan")
    assert done.status == CLEAN, done.out + done.err


@pytest.mark.system
@pytest.mark.nightly
def test_logs_are_redacted_if_only_the_runner_is_killed() -> None:
    require_engine()
    import_image("planc-test-compose", programs=["redis-server", "redis-cli"])
    Path("plans/stack.plan").write_text(
        'plan "Stack"\nuse "compose.yaml"\nscenario "waits" { wait 4min\n expect ready(idle) }\n'
    )

    def wait_for(text: str, find=Path.rglob) -> None:
        deadline = time.monotonic() + 120
        while not any(text in log.read_text() for log in find(Path("reports"), "logs/seed.log")):
            assert time.monotonic() < deadline, f"the log never contained {text}"
            time.sleep(0.2)

    with subprocess.Popen([sys.executable, "-m", "planc", "run", "plans/stack.plan"]) as runner:
        try:
            wait_for(SECRETS[0], running_files)
        finally:
            runner.kill()
    wait_for(" ".join("*" * len(each) for each in SECRETS))
