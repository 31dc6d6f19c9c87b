"""A missing container engine is reported with a fix before anything starts."""

import builtins
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.docker import engine_probe
from planc_runtime.backends.docker.backend import DockerBackend
from planc_runtime.backends.docker.config import DockerConfig
from planc_runtime.backends.docker.engine_client import VARIABLE, EngineClient
from planc_runtime.doctor import linux_report as doctor
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings
from support.docker import require_engine


async def _nothing(world: Any) -> None:
    raise AssertionError("there is no world")


def test_a_missing_engine_is_reported_with_a_fix(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(VARIABLE, f"unix://{tmp_path}/none.sock")
    with pytest.raises(CannotRun, match="No such file or directory") as fault:
        DockerBackend(DockerConfig()).execute(Settings(1, tmp_path / "run"), _nothing)
    assert "systemctl start docker" in fault.value.help
    assert not (tmp_path / "run").exists()


def test_a_remote_engine_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(VARIABLE, "tcp://192.0.2.1:2375")
    with pytest.raises(CannotRun, match="is not on this host"):
        EngineClient.connect()


def test_without_the_sdk_the_command_that_installs_it_is_named(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    found = builtins.__import__

    def without(name: str, *arguments: Any, **named: Any) -> Any:
        # The top-level name can be imported, if the project has a folder docker/.
        if name.startswith("docker."):
            raise ImportError(name)
        return found(name, *arguments, **named)

    monkeypatch.setattr(builtins, "__import__", without)
    with pytest.raises(CannotRun, match="SDK is not installed") as fault:
        EngineClient.connect()
    assert "pip install 'planc[docker]'" in fault.value.help


@pytest.mark.system
def test_the_doctor_reports_why_docker_is_not_available(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv(VARIABLE, f"unix://{tmp_path}/none.sock")
    found = doctor.examine()["docker"]
    assert not found["carries"]
    assert found["remedy"]
    doctor.main([])
    said = capsys.readouterr().out
    assert "not available: no container engine responds" in said
    assert f"fix: {found['remedy']}" in said


def test_the_doctor_names_the_engine() -> None:
    require_engine()
    found = engine_probe.probe()
    assert found["carries"]
    assert found["version"]
