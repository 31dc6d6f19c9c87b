"""The installer of Kafka's jars, with scripts in place of Maven and Java."""

import subprocess
from pathlib import Path

import pytest

from planc_libraries.kafka_install import VERSION, InstallError, install

pytestmark = pytest.mark.process


@pytest.fixture
def tools(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    folder = tmp_path / "tools"
    folder.mkdir()
    monkeypatch.setenv("PATH", str(folder))
    return folder


def write_script(path: Path, body: str) -> None:
    path.write_text(f"#!/bin/sh\n{body}\n")
    path.chmod(0o755)


def test_the_launcher_passes_the_jars_to_java(tools: Path, tmp_path: Path) -> None:
    write_script(tools / "mvn", "/bin/mkdir jars")
    write_script(tools / "java", "printf '%s\\n' \"$@\"")
    prefix = tmp_path / "it's here"
    output = subprocess.check_output([install(prefix, VERSION), "kafka.Kafka", "a b"], text=True)
    assert output.endswith(f"-cp\n{prefix}/share/kafka-{VERSION}/*\nkafka.Kafka\na b\n")


@pytest.mark.parametrize(
    ("maven", "version", "message"),
    [
        (None, VERSION, "apt install maven"),
        ("/bin/mkdir jars; exit 1", "9.9.9", "could not fetch Kafka 9.9.9"),
        ("/bin/mkdir jars", "../4", "not a version"),
    ],
)
def test_a_failure_installs_nothing(
    maven: str | None, version: str, message: str, tools: Path, tmp_path: Path
) -> None:
    if maven:
        write_script(tools / "mvn", maven)
    with pytest.raises(InstallError, match=message):
        install(tmp_path / "prefix", version)
    assert list(tmp_path.glob("prefix/*/*")) == []
