"""No container of a run survives it, and the containers of other runs are not touched."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.docker import ownership_labels
from planc_runtime.backends.docker.backend import DockerBackend
from planc_runtime.backends.docker.cluster_environment import DockerWorld
from planc_runtime.backends.docker.config import DockerConfig
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.interfaces.backend import Settings
from support.docker import require_engine

pytestmark = pytest.mark.system

VICTIM = Path(__file__).with_name("victim.py")
CONTAINERS = 1 + 2 + 2
"""The netns server, two network holders and two nodes."""
LIMIT = 60.0


@pytest.fixture
def engine() -> Iterator[EngineClient]:
    require_engine()
    engine = EngineClient.connect()
    yield engine
    engine.close()


@pytest.fixture
def victim(engine: EngineClient, tmp_path: Path) -> Iterator[tuple[subprocess.Popen[bytes], Any]]:
    process = subprocess.Popen(
        [sys.executable, str(VICTIM), str(tmp_path / "victim")],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
    )
    assert process.stdout
    with process.stdout:
        yield process, json.loads(process.stdout.readline())
        with contextlib.suppress(ProcessLookupError):
            process.kill()
        process.wait()


def _of(engine: EngineClient, run: str) -> list[str]:
    found = engine.client.api.containers(
        all=True, filters={"label": f"{ownership_labels.RUN}={run}"}
    )
    return [container["Id"] for container in found]


def _none_left(engine: EngineClient, run: str) -> None:
    deadline = time.monotonic() + LIMIT
    while left := _of(engine, run):
        assert time.monotonic() < deadline, f"{len(left)} containers are left"
        time.sleep(0.05)


def test_a_killed_test_process_leaves_no_container(engine: EngineClient, victim: Any) -> None:
    process, report = victim
    assert len(_of(engine, report["run"])) == CONTAINERS
    process.kill()
    _none_left(engine, report["run"])


def test_interrupting_the_whole_terminal_leaves_no_container(
    engine: EngineClient, victim: Any
) -> None:
    process, report = victim
    os.killpg(process.pid, signal.SIGINT)
    assert process.wait(LIMIT) != 0
    assert _of(engine, report["run"]) == [], "the world was closed before the process ended"


def test_a_frozen_test_process_keeps_its_containers(engine: EngineClient, victim: Any) -> None:
    process, report = victim
    process.send_signal(signal.SIGSTOP)
    time.sleep(0.3)
    assert len(_of(engine, report["run"])) == CONTAINERS
    process.send_signal(signal.SIGCONT)


def test_the_next_world_cleans_up_if_the_reaper_dies_too(
    engine: EngineClient, victim: Any, tmp_path: Path
) -> None:
    process, report = victim
    os.kill(report["reaper"], signal.SIGKILL)
    process.kill()
    process.wait()
    assert len(_of(engine, report["run"])) == CONTAINERS

    async def nothing(world: Any) -> None:
        assert isinstance(world, DockerWorld)
        assert _of(engine, report["run"]) == []

    DockerBackend(DockerConfig()).execute(Settings(1, tmp_path / "next"), nothing)


def test_concurrent_worlds_do_not_interfere(
    engine: EngineClient, victim: Any, tmp_path: Path
) -> None:
    _, report = victim

    async def mine(world: Any) -> None:
        world.place("plain", {"port": 2379})
        await world._holders.of("plain")

    DockerBackend(DockerConfig()).execute(Settings(1, tmp_path / "mine"), mine)
    assert len(_of(engine, report["run"])) == CONTAINERS
