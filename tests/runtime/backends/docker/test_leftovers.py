"""No container or volume of a run survives it, and those of other runs are not touched."""

import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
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
from support.docker import require_engine, server_image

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
    with _victim(tmp_path) as started:
        yield started


@contextlib.contextmanager
def _victim(folder: Path, **user: Any) -> Iterator[tuple[subprocess.Popen[bytes], Any]]:
    (folder / "bound").mkdir(exist_ok=True)
    process = subprocess.Popen(
        [sys.executable, VICTIM, folder / "victim", server_image(), folder / "bound"],
        **user,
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


def _storage_of(engine: EngineClient, report: Any) -> list[str]:
    volumes = engine.client.api.volumes({"label": f"{ownership_labels.RUN}={report['run']}"})
    names = [volume["Name"] for volume in volumes["Volumes"] or ()]
    return names + [report["scratch"]] * os.path.exists(report["scratch"])


def _none_left(engine: EngineClient, report: Any) -> None:
    deadline = time.monotonic() + LIMIT
    while left := [*_of(engine, report["run"]), *_storage_of(engine, report)]:
        assert time.monotonic() < deadline, f"these are left: {left}"
        time.sleep(0.05)


def test_a_killed_test_process_leaves_no_container_or_volume(
    engine: EngineClient, victim: Any
) -> None:
    process, report = victim
    assert len(_of(engine, report["run"])) == CONTAINERS
    assert len(_storage_of(engine, report)) == 3, "two volumes and the scratch directory"
    process.kill()
    _none_left(engine, report)


@pytest.mark.nightly
@pytest.mark.skipif(os.geteuid() != 0, reason="only root can start a process as another user")
@pytest.mark.parametrize("ending", [signal.SIGKILL, signal.SIGINT])
def test_an_ordinary_user_is_left_with_no_file_of_root(engine: EngineClient, ending: int) -> None:
    nobody = 65534
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        os.chown(folder, nobody, nobody)
        # The user cannot read this, like the data that `docker compose up` leaves.
        (folder / "bound/private").mkdir(parents=True, mode=0o700)
        (folder / "bound/private/file").write_text("kept")
        user = {"user": nobody, "group": nobody, "extra_groups": [os.stat(engine.socket).st_gid]}
        with _victim(folder, **user, cwd=folder, env={**os.environ, "HOME": name}) as (
            process,
            report,
        ):
            assert [
                file.read_text() for file in Path(report["scratch"]).glob("*/private/file")
            ] == ["kept"]
            process.send_signal(ending)
            _none_left(engine, report)
        written = list((folder / "victim/data").rglob("*"))
        assert folder / "victim/data/plain/own/file" in written
        assert {path.lstat().st_uid for path in written} == {nobody}
        assert sorted(os.listdir(folder / "bound")) == ["private"]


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
        assert _storage_of(engine, report) == []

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
